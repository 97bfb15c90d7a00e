import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { build, cloudOf, outputsOf } from "../build.ts";
import { graphOf } from "../mocks.ts";

const INTERNAL = { sshReach: "internal" };

test("a program that sets only etcdVersion connects through IAP, and gets no warning about it", async () => {
  const graph = await build();
  expect(graph.one("member-0-install").inputs.connection).toMatchObject({ value: { host: "127.0.0.1" } });
  expect(graph.warnings.join()).not.toContain("sshReach");
});

test.each([
  ["recorded internal", outputsOf(INTERNAL), false],
  ["recorded internal, even in a preview", outputsOf(INTERNAL), true],
  ["has format f9972ad, which records no settings", { ...outputsOf(INTERNAL), settings: undefined }, false],
])("without sshReach, nothing is declared if the last run %s", async (_, outputs, isPreview) => {
  const program = () => new EtcdCluster("etcd", { ...REQUIRED, sshReach: undefined });
  const graph = await graphOf(program, outputs, cloudOf(INTERNAL), { isPreview, mayFail: true });
  expect(graph.error).toMatch(/nothing was touched:\nsshReach: .* Set sshReach to "internal" to keep/);
  expect(graph.resources.filter(({ type }) => /^(gcp|tls|command):/.test(type))).toEqual([]);
});

test.each([
  [INTERNAL, INTERNAL, "10.240.0.10"],
  [{ sshReach: "iap" }, INTERNAL, "127.0.0.1"],
  [{}, { sshReach: "iap" }, "127.0.0.1"],
])("%j after a run with %j connects to %s", async (settings, last, host) => {
  const { inputs } = (await build(settings, last)).one("member-0-install");
  expect(inputs.connection).toMatchObject({ value: { host } });
});
