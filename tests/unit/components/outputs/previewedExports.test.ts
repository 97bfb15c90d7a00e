import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { previewOf } from "../preview.ts";

const outputs = (name = "main", namePrefix = "") =>
  new EtcdCluster(name, { controllerCount: 1, etcdVersion: "3.5.33", namePrefix }).outputs();

test.each<[string, () => object]>([
  ["under another name than the cluster's", () => ({ etcd: outputs() })],
  ["for each of two clusters", () => ({ a: outputs(), b: outputs("second", "second") })],
])("the first preview accepts outputs that are exported %s", async (_, program) => {
  expect((await previewOf(program)).error).toBeUndefined();
});

test.each<[string, () => object, string]>([
  ["only some outputs", () => ({ caCertPem: outputs().caCertPem }), "vmFingerprints of the cluster main"],
  ["all but the settings", () => ({ ...outputs(), settings: undefined }), "settings of the cluster main"],
  ["the outputs nested twice", () => ({ a: { b: outputs() } }), "vmFingerprints of the cluster main"],
  [
    "only one of two clusters",
    () => ({ main: outputs(), second: outputs("second", "second").caCertPem }),
    "vmFingerprints of the cluster second",
  ],
])("the first preview refuses a program that exports %s", async (_, program, missing) => {
  expect((await previewOf(program)).error).toContain(`does not export the output ${missing}`);
});

test("an existing cluster whose exports a preview cannot see gets only a warning", async () => {
  const program = () => ({ etcd: pulumi.secret(new EtcdCluster("etcd", REQUIRED).outputs()) });
  const isNew = (name: string) => name === "etcd-membership";
  const { warnings, error } = await previewOf(program, isNew, { etcd: outputsOf() }, cloudOf());
  expect(warnings).toContainEqual(expect.stringContaining("does not export the output vmFingerprints"));
  expect(error).toBeUndefined();
});

test("a second cluster with the same names is told to set namePrefix", async () => {
  await previewOf(() => {
    const first = outputs("blue");
    expect(() => outputs("green")).toThrow(/for both clusters blue and green.*Set `namePrefix`/);
    return first;
  });
  expect.assertions(1);
});
