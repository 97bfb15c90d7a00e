import { runWithMocks } from "../../../components/index.ts";
import { CONTRACT_OUTPUTS } from "../../../core/contract/outputs.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";

test("the example runs the recommended release, is warned only that it has no backups or alerts, and exports what its next run reads", async () => {
  const warn = jest.spyOn(console, "warn").mockImplementation(() => undefined);
  const { outputs } = await runWithMocks(() => import("../../../examples/own-program/index.ts"), {
    config: { team: "platform" },
  });
  expect(outputs.etcdVersion).toBe(recommendedRelease());
  expect(Object.keys(outputs)).toEqual([
    ...CONTRACT_OUTPUTS,
    "settings",
    "vmFingerprints",
    "convergedMembers",
    "appliedVms",
    "clusterUrn",
    "generation",
    "restoredBackups",
    "dataDisks",
    "programRelease",
    "replacedCertificateExpiry",
    "replacedExpiryByCa",
    "externalAddresses",
  ]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("but has no backups and no alerts")]]);
});
