import execa from "execa";
import { testLogins } from "../cannedGoogle/logins";
import { needs } from "../needs";

// The cases of tests/unit/cli/logins.test.ts, with the real gcloud. They need no lab.

needs({
  what: "the real gcloud on the PATH",
  isMet: () => execa.sync("sh", ["-c", "command -v gcloud"], { reject: false }).exitCode === 0,
}).describe("with the real gcloud", () => testLogins("real"));
