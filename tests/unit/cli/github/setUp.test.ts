import { testKills } from "../../../cannedGitHub/kills.ts";
import { testGitHubSetUp } from "../../../cannedGitHub/setUp.ts";

describe("the whole path", () => testGitHubSetUp("quick"));
describe("a run that ends early", () => testKills());
