import { Takeover } from "../e2e/harness/takeover.ts";

// Format a18383a4 has two more files beside a restore's marker, and is the last without the resource etcd-protection.

const takeover = new Takeover("0.4.0");

beforeAll(() => takeover.createWithBackups({ deletionProtection: "true" }));
afterAll(() => takeover.lab.down());

takeover.testOldRestore();
takeover.testAbortOfOldRestore(["restore-in-progress", "restore-began-without", "restore-stopped-at"]);
takeover.testStatus();
takeover.testUp();

test("the takeover has added etcd-protection", () => {
  expect(takeover.upOutput).toContain("etcd-protection created");
});

takeover.testRestoreAgain();

test("the history has both restores", () => takeover.expectBothRestoresInHistory());
