import * as pulumi from "@pulumi/pulumi";
import { endRun } from "../../../../components/engine/endRun.ts";
import type { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { type Network, requireNetworkKept } from "../../../../components/resources/network.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { oneGone, runningCluster, settingsOf } from "../../core/plan/cases.ts";
import { build } from "../build.ts";
import { CLOUD, type Cloud } from "../mocks.ts";

jest.mock("../../../../components/engine/endRun", () => ({
  ...jest.requireActual("../../../../components/engine/endRun"),
  endRun: jest.fn(),
}));

const IN_SHARED_VPC = {
  subnetwork: "projects/host/regions/us-west1/subnetworks/shared",
  subnetCidr: "10.8.1.0/24",
};
const withRange = (ipCidrRange: string) =>
  build(IN_SHARED_VPC, undefined, ((token, asked) => {
    if (!token.endsWith(":getSubnetwork")) return CLOUD(token, asked);
    // Google's provider rejects the short link that the setting holds.
    if (asked.selfLink) throw new Error(`value ${asked.selfLink} was not a self link`);
    expect(asked).toEqual({ project: "host", region: "us-west1", name: "shared" });
    return { ...asked, ipCidrRange };
  }) satisfies Cloud);

test("with an existing subnet, only firewall rules are created, in the network's project", async () => {
  const graph = await withRange("10.8.0.0/16");
  expect(endRun).not.toHaveBeenCalled();
  for (const made of [":Router", ":RouterNat"]) expect(graph.byType(made)).toEqual([]);
  // The subnet is read, not created.
  expect(graph.options.has("etcd-network-subnet")).toBe(false);
  expect(graph.byType(":Firewall").map(({ inputs }) => inputs.project)).toEqual(["host", "host", "host"]);
  expect(graph.one("controller-0-address").inputs.address).toBe("10.8.1.10");
});

test("the controllers' range must lie inside the subnet's range", async () => {
  await withRange("10.9.0.0/16");
  expect(endRun).toHaveBeenCalledWith(
    expect.stringContaining(
      "its range is 10.9.0.0/16, but subnetCidr is 10.8.1.0/24: set subnetCidr to a range inside it",
    ),
  );
});

test("the preview of a running cluster accepts a subnet whose ID the SDK leaves unknown", async () => {
  // SDK 3.279 does that to every resource that it reads, if the CLI is older.
  const unknownId = { id: pulumi.output(pulumi.unknown) };
  const { exported } = await withRange("10.8.0.0/16");
  jest.mocked(endRun).mockClear();
  const plan = Promise.resolve(planOf(runningCluster(), settingsOf()));
  const read = {
    ...(exported as EtcdCluster).network,
    vpc: unknownId,
    subnet: unknownId,
  } as unknown as Network;
  await requireNetworkKept(read, plan);
  expect(endRun).not.toHaveBeenCalled();
  await requireNetworkKept({ ...read, isOwned: true } as Network, plan);
  expect(endRun).toHaveBeenCalledWith(expect.stringContaining("Pulumi would replace the cluster's network"));
});

test("the network must be kept while any VM is in it, even if another VM is gone", async () => {
  jest.mocked(endRun).mockClear();
  const replaced = { id: pulumi.output(pulumi.unknown) };
  const network = { vpc: replaced, subnet: replaced, isOwned: true } as unknown as Network;
  await requireNetworkKept(network, Promise.resolve(planOf(oneGone(), settingsOf())));
  expect(endRun).toHaveBeenCalledWith(expect.stringContaining("network"));
});
