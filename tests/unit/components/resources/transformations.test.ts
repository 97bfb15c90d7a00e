import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/index.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { stackGraphOf } from "../mocks.ts";

// A transformation gets a resource's inputs as the program wrote them. Spreading an output into a map silently drops
// what is added beside it, and spreading one into a list throws.

const addToEverything: pulumi.ResourceTransformation = ({ type, props, opts }) => {
  if (/:(Instance|Disk|Address)$/.test(type)) props = { ...props, labels: { ...props.labels, team: "a" } };
  if (type.endsWith(":Instance")) {
    const { initializeParams: boot } = props.bootDisk;
    props.bootDisk = {
      ...props.bootDisk,
      initializeParams: { ...boot, labels: { ...boot.labels, team: "a" } },
    };
    props.tags = [...props.tags, "added"];
    props.metadata = { ...props.metadata, added: "yes" };
  }
  return { props, opts };
};

function graphWith(transformation: pulumi.ResourceTransformation, args: Partial<EtcdClusterArgs>) {
  return stackGraphOf(() => {
    pulumi.runtime.registerStackTransformation(transformation);
    return new EtcdCluster("etcd", { ...REQUIRED, ...args }).outputs();
  });
}

test.each<[string, (value: string) => pulumi.Input<string>]>([
  ["plain values", (value) => value],
  ["outputs in plain maps and lists", (value) => pulumi.output(value)],
])("a transformation can add labels, tags and metadata to %s", async (_, input) => {
  const graph = await graphWith(addToEverything, {
    labels: { env: input("dev") },
    networkTags: [input("egress")],
    vmMetadata: { "enable-osconfig": input("TRUE") },
  });
  const labels = { env: "dev", team: "a" };
  expect(graph.one("controller-0-data").inputs.labels).toEqual(labels);
  expect(graph.one("controller-0-address").inputs.labels).toEqual(labels);
  expect(graph.one("controller-0").inputs).toMatchObject({
    labels: { ...labels, "etcd-stack": expect.any(String) },
    bootDisk: { initializeParams: { labels } },
    tags: expect.arrayContaining(["controller", "egress", "added"]),
    metadata: { "enable-osconfig": "TRUE", added: "yes", "block-project-ssh-keys": "TRUE" },
  });
});

test("with plain settings, the only maps and lists that are outputs are the secret SSH connections", async () => {
  const outputs: [string, pulumi.Output<unknown>][] = [];
  const collect = (path: string, value: unknown) => {
    if (pulumi.Output.isInstance(value) || value instanceof Promise)
      outputs.push([path, pulumi.output(value)]);
    else if (typeof value === "object" && value !== null)
      for (const [key, inner] of Object.entries(value)) collect(`${path}.${key}`, inner);
  };
  const watch: pulumi.ResourceTransformation = ({ type, props }) => {
    if (/^(gcp|tls|command):/.test(type)) collect(type, props);
    return undefined;
  };
  await graphWith(watch, { extraSans: ["api.example"], apiServerSourceRanges: ["10.1.0.0/24"] });
  const collections = new Set<string>();
  for (const [path, output] of outputs) {
    const value = await new Promise((resolve) => output.apply(resolve));
    if (typeof value === "object") collections.add(path);
  }
  expect([...collections]).toEqual(["command:remote:Command.connection"]);
});
