import { Takeover } from "../e2e/harness/takeover.ts";

// Format 35132126 is the last in which the certificates' keys have no replacement trigger.

const takeover = new Takeover("0.15.0");
const { lab } = takeover;

beforeAll(() => takeover.createWithBackups());
afterAll(() => lab.down());

takeover.testOldRestore();

test("0.15.0 has recorded no creation time for the disks of its members", async () => {
  const members = Object.values((await lab.outputs()).convergedMembers as object);
  expect(members.map((member) => "diskCreatedAt" in member)).toEqual([false, false, false]);
});

takeover.testStatus();
takeover.testUp({ hasTenYearCertificates: true });
takeover.testRestoreAgain();
