import { defectsOf, releaseAdvice, releaseWithoutDefects } from "../../../core/etcd/defects";
import { recommendedRelease } from "../../../core/etcd/upgrades";
import { parseVersion, type Version } from "../../../core/etcd/version";
import { INIT, World } from "../../cannedGoogle/world";
import { parseSettings } from "../core/settings/parsed";
import { stackExport } from "./verify/cluster";
import { verified } from "./verify/verified";

// `up` warns only of the defects that a recommended release has fixed. `init` and `verify` name the others too.

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts").mockRunProgram());
// `init` pauses while a change propagates.
jest.mock("../../../cli/clock", () => require("../../fakeClock"));

const ADVICE = /etcd 3\.6\.17 has known defects: .*set etcdVersion to 3\.6\.18, .*#take-a-new-patch-release/;
const WITHOUT_DEFECTS = "3.6.9999";

describe("init", () => {
  const world = new World("quick");
  beforeEach(() => {
    world.enableApis();
    world.logIn(["roles/owner"]);
  });

  test("names the fixed release if it may not choose it, and the stack is still ready", async () => {
    world.laptop.editStackFile({
      etcdVersion: "3.6.17",
      etcdDownloadBaseUrl: "https://mirror.example.com/etcd",
    });
    const output = await world.laptop.must(INIT);
    expect(output.split("The stack dev is ready.")[1]).toMatch(ADVICE);
  });

  test("says nothing of a release without known defects", async () => {
    world.laptop.editStackFile({ etcdVersion: WITHOUT_DEFECTS, etcdSha256: "a".repeat(64) });
    expect(await world.laptop.must(INIT)).not.toContain("defect");
  });
});

describe("verify", () => {
  test("names the fixed release, which is neither drift nor a finding", () => {
    const { text, notes, hasDrift, findings } = verified({ state: stackExport(3, "", "3.6.17") });
    expect(text).toMatch(ADVICE);
    expect(text).toMatch(/\nEverything is as declared\.\n$/);
    expect([notes, hasDrift, findings]).toEqual([[expect.stringMatching(ADVICE)], false, []]);
  });

  test("says nothing of a release without known defects", () => {
    const { text, notes } = verified({ state: stackExport(3, "", WITHOUT_DEFECTS) });
    expect([notes, text.includes("defect")]).toEqual([[], false]);
  });
});

test("up does not warn of the recommended release", () => {
  expect(parseSettings({ etcdVersion: `${recommendedRelease()}` }).warnings).toEqual([]);
});

test.each([
  ["3.5.33", "3.5.37"],
  ["3.5.36", "3.5.37"],
  ["3.6.0", "3.6.18"],
  ["3.6.17", "3.6.18"],
  ["3.7.1", "3.7.5"],
])("the advice for %s is %s, which has no known defect", (release, fixed) => {
  expect(releaseAdvice(release, 3)).toContain(`to ${fixed}, and etcdSha256 to its checksum`);
  expect(defectsOf(parseVersion(fixed) as Version, 3)).toEqual([]);
});

test("a new cluster gets the first release without a known defect", () => {
  expect([releaseWithoutDefects(), releaseWithoutDefects(5)]).toEqual(["3.6.18", "3.5.37"]);
});

test("the advice for 3.4 is an upgrade to the next minor version, and not a patch release", () => {
  expect(releaseAdvice("3.4.10", 3)).toMatch(/set etcdVersion to 3\.5\.37, .*upgrade\.md#from-34$/);
});
