import { testKills } from "../../../cannedGitHub/kills";
import { testGitHubSetUp } from "../../../cannedGitHub/setUp";
import { IS_SAMPLE } from "../../../sample";

describe("the whole path", () => testGitHubSetUp("quick"));
if (!IS_SAMPLE) describe("a run that ends early", () => testKills("simulated"));
