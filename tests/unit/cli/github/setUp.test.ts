import { testKills } from "../../../cannedGitHub/kills";
import { testGitHubSetUp } from "../../../cannedGitHub/setUp";

describe("the whole path", () => testGitHubSetUp("quick"));
describe("a run that ends early", () => testKills());
