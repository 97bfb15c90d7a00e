import { BACKUP_RECORDS, Takeover } from "../e2e/harness/takeover.ts";

// Format f8d4cd7d records the account of the last good backup. It is the last whose startup script contains the private
// host key.

const takeover = new Takeover("0.12.0");
const { lab } = takeover;

beforeAll(() => takeover.createWithBackups());
afterAll(() => lab.down());

takeover.testOldRestore();

test("0.12.0 has recorded the account of its backup", async () => {
  const accounts = await takeover.onEachHost(`${BACKUP_RECORDS}/backup-account`);
  expect(accounts).toContain("etcd-controller@etcd-lab.iam.gserviceaccount.com");
});

takeover.testStatus();
takeover.testUp();
takeover.testRestoreAgain();
