import { hardwareHash, hardwareOf } from "../../../../core/plan/vmHardware.ts";
import { HARDWARE, type Raw, runningCluster } from "./cases.ts";

// VMs and stack outputs store these hashes, so with other values a takeover would find every VM changed. The expected
// values are those of format 9ceef1f.

test.each<[Raw, string]>([
  [{}, "22731c77f3ff9435"],
  [{ sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' }, "947203c1d811d24a"],
  [{ diskKmsKey: "projects/p/locations/us-west1/keyRings/r/cryptoKeys/k" }, "a02713d5459ea0f9"],
  [{ serviceAccountEmail: "etcd-vms@my-project.iam.gserviceaccount.com" }, "532817fc60c659e7"],
  [{ backupBucket: "my-backups" }, "4154ea96f07acf33"],
  [{ etcdDownloadBaseUrl: "gs://my-releases/etcd" }, "6d6ca0752a41962c"],
  [{ machineType: "n4-standard-2", dataDiskType: "hyperdisk-balanced" }, "db507c01222563eb"],
])("a VM with %j has the fingerprint of format 9ceef1f", (raw, fingerprint) => {
  expect(runningCluster(raw).controllers["controller-0"]?.vm?.fingerprint).toBe(fingerprint);
});

test("a VM's properties have the hash of format 9ceef1f", () => {
  const shieldedInstanceConfig = { enableVtpm: true, enableSecureBoot: true };
  expect(hardwareHash(hardwareOf({ ...HARDWARE, shieldedInstanceConfig }))).toBe("6933ed8dc8492e0b");
});
