import { BACKUP_RECORDS, HOSTS, Takeover } from "../e2e/harness/takeover.ts";

// Format b4a7ead has the first backups, which only the journal records, and resources that put VM changes in order.

const takeover = new Takeover("0.1.0b");
const { lab, backups } = takeover;

beforeAll(async () => {
  await takeover.createWithBackups();
  // After a VM change, the state has the most resources that the checkout no longer declares.
  await takeover.oldUp({ machineType: "e2-standard-4" });
});
afterAll(() => lab.down());

takeover.testOldRestore(async (backup) => {
  backups.grant("objectCreator", "objectViewer");
  await backups.turnOff(HOSTS);
  await takeover.oldUp({ restoreFrom: backup });
});
takeover.testStatus();

test("verify finds the last good backup in the journal", async () => {
  expect(await takeover.onEachHost(`${BACKUP_RECORDS}/last-good-backup`)).toEqual(HOSTS.map(() => undefined));
  expect((await lab.run("verify")).stdout).toMatch(/^backups +ok +ok +ok$/m);
});

takeover.testUp();

test("the takeover has deleted the resources that put VM changes in order", () => {
  expect(takeover.upOutput).toContain("etcd-vm-gate deleted");
});

takeover.testRestoreAgain();
