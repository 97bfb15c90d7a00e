import { execaSync } from "execa";
import { testGitHubSetUp } from "../cannedGitHub/setUp.ts";
import { BackupWorld, testBackupBucket } from "../cannedGoogle/backupBucket.ts";
import { testLogins } from "../cannedGoogle/logins.ts";
import { needs } from "../needs.ts";
import { testInOwnNetwork } from "./harness/ownNetwork.ts";

// The cases of logins.test.ts, github/setUp.test.ts and some of initBackups.test.ts in tests/unit/cli, with the real
// gcloud and gh. They need no lab. They run with no route out, so that neither program can reach a metadata server,
// Google or GitHub.

const real = (program: string) => ({
  what: `the real ${program} on the PATH`,
  isMet: () => execaSync("sh", ["-c", `command -v ${program}`], { reject: false }).exitCode === 0,
});

needs("Linux", "root", real("gcloud")).describe("with the real gcloud", () => {
  testInOwnNetwork("init", () => testLogins("real"));
  testInOwnNetwork("init --backup-bucket", () => testBackupBucket(new BackupWorld("real")));
});

needs("Linux", "root", real("gcloud"), real("gh")).describe("with the real gcloud and gh", () =>
  testInOwnNetwork("init --github", () => testGitHubSetUp("real")),
);
