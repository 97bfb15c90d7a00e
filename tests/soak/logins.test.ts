import execa from "execa";
import { testGitHubSetUp } from "../cannedGitHub/setUp";
import { BackupWorld, testBackupBucket } from "../cannedGoogle/backupBucket";
import { testLogins } from "../cannedGoogle/logins";
import { needs } from "../needs";

// The cases of logins.test.ts, github/setUp.test.ts and some of initBackups.test.ts in tests/unit/cli, with the real
// gcloud and gh. They need no lab.

const real = (program: string) => ({
  what: `the real ${program} on the PATH`,
  isMet: () => execa.sync("sh", ["-c", `command -v ${program}`], { reject: false }).exitCode === 0,
});

needs(real("gcloud")).describe("with the real gcloud", () => {
  describe("init", () => testLogins("real"));
  describe("init --backup-bucket", () => testBackupBucket(new BackupWorld("real")));
});

needs(real("gcloud"), real("gh")).describe("init --github with the real gcloud and gh", () =>
  testGitHubSetUp("real"),
);
