import { endRun } from "../../../components/engine/endRun.ts";
import { EtcdCluster } from "../../../components/etcdCluster.ts";
import { REQUIRED } from "../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "./build.ts";
import { graphOf } from "./mocks.ts";

jest.mock("../../../components/engine/endRun", () => ({
  ...jest.requireActual("../../../components/engine/endRun"),
  endRun: jest.fn(),
}));

const DEV = { namePrefix: "dev" };

test("two clusters fit in one program and one project", async () => {
  const graph = await graphOf(() => [
    new EtcdCluster("etcd", REQUIRED),
    new EtcdCluster("second", { ...REQUIRED, ...DEV }),
  ]);
  const urns = graph.resources.map(({ type, name }) => `${type} ${name}`);
  expect(new Set(urns).size).toBe(urns.length);
  const made = graph.resources.filter(({ type }) => type.startsWith("gcp:"));
  const names = made.map(({ type, inputs }) => `${type} ${inputs.name ?? inputs.accountId}`);
  expect(new Set(names).size).toBe(names.length);
  expect(names.filter((name) => name.includes(" dev-"))).toHaveLength(names.length / 2);
  expect(graph.one("dev-controller-0").inputs.tags).toContain("dev-controller");
  expect(endRun).not.toHaveBeenCalled();
});

test("a cluster finds its last outputs under its own name, and keeps its prefix", async () => {
  const exported = { ...outputsOf(), second: outputsOf(DEV) };
  const again = (namePrefix: string) =>
    graphOf(() => new EtcdCluster("second", { ...REQUIRED, namePrefix }), exported, cloudOf(DEV));
  await again("dev");
  expect(endRun).not.toHaveBeenCalled();
  await again("test");
  expect(endRun).toHaveBeenCalledWith(expect.stringContaining('namePrefix: got "test"; set it back to dev'));
});
