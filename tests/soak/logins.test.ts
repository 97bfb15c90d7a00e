import execa from "execa";
import { BackupWorld, testBackupBucket } from "../cannedGoogle/backupBucket";
import { testLogins } from "../cannedGoogle/logins";
import { needs } from "../needs";

// The cases of tests/unit/cli/logins.test.ts and some of initBackups.test.ts, with the real gcloud. They need no lab.

needs({
  what: "the real gcloud on the PATH",
  isMet: () => execa.sync("sh", ["-c", "command -v gcloud"], { reject: false }).exitCode === 0,
}).describe("with the real gcloud", () => {
  describe("init", () => testLogins("real"));
  describe("init --backup-bucket", () => testBackupBucket(new BackupWorld("real")));
});
