import { defectsOf, releaseAdvice } from "../../../core/etcd/defects.ts";
import { knownSha256, releaseOf } from "../../../core/etcd/releases.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";
import { parseVersion, type Version } from "../../../core/etcd/version.ts";
import { INIT, World } from "../../cannedGoogle/world.ts";
import { parseSettings } from "../core/settings/parsed.ts";
import { stackExport } from "./verify/cluster.ts";
import { verified } from "./verify/verified.ts";

// `up`, `init` and `verify` all name the known defects of a release.

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());
// `init` pauses while a change propagates.
jest.mock("../../../cli/clock", () => require("../../fakeClock.ts"));

const ADVICE = /etcdVersion 3\.6\.17 has known defects: a power loss .* Plan the upgrade to 3\.6\.\d+\./;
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

test("up names the fixed release", () => {
  expect(parseSettings({ etcdVersion: "3.6.17" }).warnings).toEqual([expect.stringMatching(ADVICE)]);
});

test.each([5, 6, 7])(
  "the recommended release of 3.%i has no known defect, and needs no etcdSha256",
  (minor) => {
    const release = `${recommendedRelease(minor)}`;
    const version = parseVersion(release) as Version;
    expect([version.minor, defectsOf(version, 1)]).toEqual([minor, []]);
    expect(knownSha256(release, "arm64")).toBeDefined();
    expect(parseSettings({ etcdVersion: release }).warnings).toEqual([]);
  },
);

test.each([
  ["3.4.10", 5],
  ["3.5.36", 5],
  ["3.6.0", 6],
  ["3.7.4", 7],
])("the advice for %s is the recommended release of 3.%i", (release, minor) => {
  expect(releaseAdvice(release, 3)).toContain(`Plan the upgrade to ${recommendedRelease(minor)}.`);
});

test("the checksum that the init of 0.15.0 pinned for 3.6.18 changes nothing", () => {
  const etcdSha256 =
    "3482439e0971c6f538b477356fc86825c3a792d2a8d5e67b15550b552e35f3cb  etcd-v3.6.18-linux-amd64.tar.gz";
  const pinned = parseSettings({ etcdVersion: "3.6.18", etcdSha256 });
  expect(pinned.warnings).toEqual([]);
  expect(releaseOf(pinned.settings)).toEqual(releaseOf(parseSettings({ etcdVersion: "3.6.18" }).settings));
});
