import * as pulumi from "@pulumi/pulumi";
import { CONTRACT_OUTPUTS } from "../../../core/contract/outputs";
import { graphOf } from "../components/mocks";

jest.mock("../../../components/resources/iapTunnel", () => ({
  requireGcloud: () => undefined,
  throughIap: (slot: number) => ({ host: "127.0.0.1", port: 20_000 + slot }),
}));

test("the example creates a cluster from its own settings, and exports what its next run reads", async () => {
  const graph = await graphOf(() => {
    pulumi.runtime.setAllConfig({ "etcd-on-gce:team": "platform" });
    return require("../../../examples/own-program/index");
  });
  expect(graph.byType(":Instance")).toHaveLength(3);
  expect(graph.one("controller-2").inputs.labels).toMatchObject({ team: "platform" });
  expect(graph.one("member-0-converge").inputs.create).toContain('"version": "3.5.33"');
  expect(Object.keys(graph.exported as object)).toEqual([
    ...CONTRACT_OUTPUTS,
    "settings",
    "vmFingerprints",
    "convergedMembers",
    "appliedVms",
    "clusterUrn",
    "generation",
    "restoredBackups",
    "dataDisks",
    "replacedCertificateExpiry",
    "externalAddresses",
  ]);
  expect(graph.warnings).toEqual([]);
});
