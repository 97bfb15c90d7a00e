import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { build, withSubnet } from "../build.ts";
import { CLOUD, type Cloud, type Graph, graphOf } from "../mocks.ts";

// tests/soak/cases/destroy.ts shows with the real engine that `destroy` keeps what a protected resource depends on.

const ON = { deletionProtection: "true" };
const OFF = { deletionProtection: "false" };
const BASTION = { host: "b.example", user: "ops", hostKey: `ssh-ed25519 ${"A".repeat(68)}` };

const cloud: Cloud = (token, asked) => {
  if (token.endsWith(":getAccount")) return { ...asked, uniqueId: "123" };
  return token.endsWith(":getClientConfig") ? { project: "p" } : withSubnet(CLOUD)(token, asked);
};

function protectedIn({ options }: Graph): string[] {
  return [...options].flatMap(([name, { protect }]) => (protect ? [name] : [])).sort();
}

/** The resources that are not protected, and that no protected resource depends on, even indirectly. */
function deletedByDestroy(graph: Graph): string[] {
  const kept = new Set(protectedIn(graph));
  for (const name of kept)
    for (const dependency of graph.options.get(name)?.dependencies ?? []) kept.add(dependency);
  return graph.resources
    .filter(({ type, name }) => !/^etcd-on-gce:|:StackReference$/.test(type) && !kept.has(name))
    .map(({ name }) => name);
}

test.each<[string, Record<string, string>]>([
  ["every firewall rule", { apiServerSourceRanges: "10.1.0.0/24", metricsSourceRanges: "10.2.0.0/24" }],
  ["a CA rotation", { caTrusted: "[1,2]" }],
  ["public addresses", { sshReach: "external", sshSourceRanges: "203.0.113.0/24" }],
  ["a bastion", { sshReach: "bastion", bastion: JSON.stringify(BASTION) }],
  ["OS Login", { osLoginServiceAccount: "etcd-ssh@p.iam.gserviceaccount.com" }],
  ["an existing subnet", { subnetwork: "projects/host/regions/us-west1/subnetworks/shared" }],
  ["a restore", { restoreFrom: "gs://b/20260131T120000Z-controller-0-3.4.10.db" }],
])("with deletion protection, destroy can delete nothing of a cluster with %s", async (_what, raw) => {
  expect(deletedByDestroy(await build({ ...ON, ...raw }, undefined, cloud))).toEqual([]);
});

describe("the resource that holds the others", () => {
  test("is the only protected one besides the VMs, the data disks and the CA's key, and nothing waits for it", async () => {
    const graph = await build({ ...ON, controllerCount: "1", etcdVersion: "3.5.33" });
    expect(protectedIn(graph)).toEqual([
      "controller-0",
      "controller-0-data",
      "etcd-pki-ca-1-key",
      "etcd-protection",
    ]);
    const dependencies = [...graph.options.values()].flatMap((options) => options.dependencies);
    expect(dependencies).not.toContain("etcd-protection");
  });

  test("stays without the protection, because Pulumi could not delete it in the run that turns that off", async () => {
    const graph = await build(OFF, ON);
    expect(graph.one("etcd-protection").type).toBe("pulumi:index:Stash");
    expect(protectedIn(graph)).toEqual([]);
  });

  test("loses its protection last, so that a run that fails before then leaves it in place", async () => {
    const { resources } = await build(OFF, ON);
    expect(resources.at(-1)?.name).toBe("etcd-protection");
  });

  test("depends on nothing without the protection, so that it is never in the way of a partial run", async () => {
    expect((await build(OFF)).optionsOf("etcd-protection").dependencies).toEqual([]);
  });

  test.each([
    ["an up has left out", "left-out", false],
    ["a preview would create, as the up that follows a saved plan will", "pending", true],
  ] as const)(
    "depends only on what will be in the state, given a rule that %s",
    async (_what, step, isPreview) => {
      const graph = await build(ON, undefined, CLOUD, {
        isPreview,
        step: ({ name }) => (name === "etcd-network-api" ? step : undefined),
      });
      const { dependencies } = graph.optionsOf("etcd-protection");
      expect(dependencies).toContain("etcd-network-ssh");
      expect(dependencies.includes("etcd-network-api")).toBe(isPreview);
    },
  );

  test("does not wait for a resource that the program has put below the cluster, which may wait for it", async () => {
    const graph = await graphOf(() => {
      const cluster = new EtcdCluster("etcd", { ...REQUIRED, deletionProtection: true });
      new pulumi.Stash("own", { input: 1 }, { parent: cluster.network, dependsOn: cluster });
    });
    expect(graph.optionsOf("own").dependencies).toContain("etcd-protection");
  });
});
