import { Takeover } from "../e2e/harness/takeover.ts";

// Format 8b7490b2 has a backup interval, a history of restores, and a restore's marker without the two files beside it.

const takeover = new Takeover("0.2.0");

beforeAll(() => takeover.createWithBackups({ backupIntervalMinutes: "30" }));
afterAll(() => takeover.lab.down());

takeover.testOldRestore();
takeover.testAbortOfOldRestore(["restore-in-progress"]);
takeover.testStatus();
takeover.testUp();
takeover.testRestoreAgain();

test("the history has both restores", () => takeover.expectBothRestoresInHistory());
