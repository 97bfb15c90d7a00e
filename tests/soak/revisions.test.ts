import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram.ts";

const HOSTS = controllers(3);
/** The last release that bumped the revision by a fixed amount. */
const RELEASED = commitOf("0.1.0b");

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let oldBackup: string;
let served: number;

beforeAll(async () => {
  await backups.boot();
  backups.grant("objectCreator", "objectViewer");
  const program = programOf(RELEASED, lab);
  const settings = { etcdVersion: "3.5.37", backupBucket: backups.bucket, sshDialErrorLimit: "5" };
  await lab.set({ ...sumOf("3.5.37"), ...settings });
  await lab.must(...UP, "-C", program);
  await backups.put("before", "the backup");
  oldBackup = await backups.save("controller-1");
  await backups.turnOff(HOSTS);
  await lab.set({ restoreFrom: oldBackup });
  await lab.must(...UP, "-C", program);
  await backups.put("after", "the restore");
  served = await backups.revision(HOSTS);
});
afterAll(() => lab.down());

async function expectNoChanges(): Promise<void> {
  await lab.must("pulumi", "preview", "--non-interactive", "--expect-no-changes");
}

/** Expects the old backup's data at a higher revision than any so far, and then writes to advance the revision. */
async function expectRestoredAbove(): Promise<void> {
  expect(await backups.revision(HOSTS)).toBeGreaterThan(served);
  expect([await backups.valueOf("before"), await backups.valueOf("after")]).toEqual(["the backup", ""]);
  await backups.put("after", "the restore");
  served = await backups.revision(HOSTS);
}

test("taking over a restored cluster neither restarts nor restores it, and verify still accepts its backup", async () => {
  expect((await lab.run("verify")).stdout).toMatch(/^backups +ok +ok +ok$/m);
  const pids = await cluster.pids(HOSTS);
  await lab.mustUp();
  expect([await cluster.pids(HOSTS), await backups.revision(HOSTS)]).toEqual([pids, served]);
  await expectNoChanges();
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});

test("a saved plan restores the backup of format b4a7ead again, at a higher revision", async () => {
  await lab.set({ restoreFrom: await backups.copy(oldBackup, "second") });
  await backups.turnOff(HOSTS);
  const plan = join(lab.dir, "plan.json");
  await lab.must("pulumi", "preview", "--non-interactive", `--save-plan=${plan}`);
  await lab.mustUp({}, `--plan=${plan}`);
  await expectRestoredAbove();
  await expectNoChanges();
});

test("a restore that a later run finishes gives every member the same revision", async () => {
  await backups.turnOff(HOSTS);
  await lab.onHost("controller-2", "systemctl", "stop", "ssh");
  await lab.upRefused({ restoreFrom: await backups.copy(oldBackup, "third") });
  await lab.onHost("controller-0", "test", "-e", "/var/lib/etcd/member/restored-for");
  await lab.onHost("controller-2", "systemctl", "start", "ssh");
  await lab.mustUp();
  await expectRestoredAbove();
});

test("the revision moves forward when every disk is lost", async () => {
  for (const host of HOSTS) await cluster.loseVm(host, true);
  await lab.mustUp({ restoreFrom: await backups.copy(oldBackup, "fourth") }, "--refresh");
  await expectRestoredAbove();
});

test("the revision moves forward even when every disk and the state are lost", async () => {
  await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
  await lab.mustUp({ restoreFrom: oldBackup });
  await expectRestoredAbove();
});
