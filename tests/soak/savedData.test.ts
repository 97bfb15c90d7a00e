import { Backups } from "../e2e/harness/backups.ts";
import { controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { savedDataCases } from "./cases/savedData.ts";

// The data of a member that does not serve can be saved and restored. The suite `newAccount` repeats this on etcd 3.4.

const lab = new Lab();
const backups = new Backups(lab);

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
});
afterAll(() => lab.down());

savedDataCases(lab, backups);

test("a survivor that has restarted without a quorum can be the source of a restore", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  await backups.put("key", "only on the survivor");
  await backups.revision(controllers(3));
  for (const host of ["controller-1", "controller-2"]) await lab.must("wipe", host);
  await lab.onHost("controller-0", "systemctl", "restart", "--no-block", "etcd");
  await lab.must("tool", "restore", "controller-0", "--yes");
  expect(await backups.valueOf("key")).toBe("only on the survivor");
});
