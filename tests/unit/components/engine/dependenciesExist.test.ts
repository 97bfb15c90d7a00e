import { Network } from "@pulumi/gcp/compute/index.js";
import * as pulumi from "@pulumi/pulumi";
import { dependenciesExist } from "../../../../components/engine/resourceOptions.ts";
import { CLOUD, graphOf } from "../mocks.ts";

type DependsOn = (resources: {
  parent: pulumi.Resource;
  network: pulumi.Resource;
}) => NonNullable<pulumi.ResourceOptions["dependsOn"]>;

/** Previews a cluster whose parent also has a network, which has yet to be created. */
async function existInPreview(dependsOn: DependsOn): Promise<unknown> {
  const program = () => {
    const parent = new pulumi.ComponentResource("a:b:Platform", "platform");
    const network = new Network("network", {}, { parent });
    const cluster = new pulumi.ComponentResource("a:b:Cluster", "etcd", {}, { parent });
    return dependenciesExist(cluster, { parent, dependsOn: dependsOn({ parent, network }) });
  };
  return (await graphOf(program, {}, CLOUD, { isPreview: true, step: () => "pending" })).exported;
}

test.each<[string, DependsOn]>([
  ["by itself", ({ parent }) => parent],
  ["in a list", ({ parent }) => [parent]],
  ["as a promise", ({ parent }) => Promise.resolve([parent])],
])(
  "the parent in dependsOn, %s, is not waited for, because its children include the cluster",
  async (_, dependsOn) => {
    expect(await existInPreview(dependsOn)).toBe(true);
  },
);

test("a resource that dependsOn lists beside the parent is still waited for", async () => {
  expect(await existInPreview(({ parent, network }) => [parent, network])).toBe(false);
});
