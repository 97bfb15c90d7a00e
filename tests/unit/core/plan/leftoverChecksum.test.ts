import { knownSha256 } from "../../../../core/etcd/releases.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, type Raw, runningCluster, settingsOf } from "./cases.ts";

const OWN_BUILD = { etcdVersion: "3.5.32", etcdSha256: "a".repeat(64) };
const OFFICIAL = { etcdVersion: "3.5.32", etcdSha256: knownSha256("3.5.32", "amd64") ?? "" };

const warnings = (last: Raw | undefined, raw: Raw) =>
  planOf(last ? runningCluster(last) : NOTHING, settingsOf(raw)).warnings.filter((text) =>
    text.includes("etcdSha256"),
  );

test.each<[string, Raw | undefined, Raw, RegExp]>([
  [
    "the last run's build",
    OWN_BUILD,
    { ...OWN_BUILD, etcdVersion: "3.5.33" },
    /of etcd 3.5.32 .*of 3.5.33 .*Remove it/,
  ],
  [
    "another official release",
    undefined,
    { ...OFFICIAL, etcdVersion: "3.5.9999" },
    /of etcd 3.5.32 .*of 3.5.9999 .*Set it/,
  ],
  [
    "another architecture",
    OWN_BUILD,
    {
      ...OWN_BUILD,
      machineType: "t2a-standard-2",
      image: "projects/debian-cloud/global/images/family/debian-12-arm64",
    },
    /for amd64.*for arm64/,
  ],
])("the checksum of %s gets a warning", (_what, last, raw, text) => {
  expect(warnings(last, raw)).toEqual([expect.stringMatching(text)]);
});

test.each<[string, Raw | undefined, Raw]>([
  ["the build that is running", OWN_BUILD, OWN_BUILD],
  ["a new build", OWN_BUILD, { etcdVersion: "3.5.33", etcdSha256: "b".repeat(64) }],
  ["the declared official release", undefined, OFFICIAL],
])("the checksum of %s gets no warning", (_what, last, raw) => {
  expect(warnings(last, raw)).toEqual([]);
});
