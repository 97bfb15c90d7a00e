import { testKills } from "../cannedGitHub/kills";

// Sends `init --github` a real SIGKILL after each change. It needs no lab, and neither gcloud nor gh.

describe("init --github with SIGKILL", () => testKills("process"));
