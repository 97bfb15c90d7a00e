import { defectsOf } from "../../../../core/etcd/defects.ts";
import { KNOWN_VERSIONS } from "../../../../core/etcd/releases.ts";
import { recommendedRelease, refuseVersion } from "../../../../core/etcd/upgrades.ts";
import { isOlderThan, parseVersion, type Version } from "../../../../core/etcd/version.ts";
import { parseSettings } from "./parsed.ts";

const warningsAt = (etcdVersion: string, controllerCount = "3") =>
  parseSettings({ etcdVersion, controllerCount, etcdSha256: "a".repeat(64) }).warnings;

const BYPASS = "etcd's role-based access control can be bypassed";

/** Each defect, with the last release that has it and the first that does not. */
test.each([
  ["defragmentation can corrupt the data of a member that is catching up", "3.4.37", "3.4.38"],
  ["defragmentation can corrupt the data of a member that is catching up", "3.5.22", "3.5.23"],
  ["defragmentation can corrupt the data of a member that is catching up", "3.6.4", "3.6.5"],
  ["a crash during defragmentation can leave a member's data inconsistent", "3.5.5", "3.5.6"],
  ["the revision can decrease after a crash during compaction", "3.4.31", "3.4.32"],
  ["the revision can decrease after a crash during compaction", "3.5.13", "3.5.14"],
  ["a learner that never started can be promoted", "3.5.6", "3.5.7"],
  ["a member can fail to restart after another member was replaced", "3.6.3", "3.6.4"],
  ["a read can be stale after a member's process was paused", "3.5.27", "3.5.28"],
  [
    `${BYPASS} in several APIs and in nested transactions (CVE-2026-33413, CVE-2026-33343)`,
    "3.5.27",
    "3.5.28",
  ],
  [`${BYPASS} by a Put in a transaction (CVE-2026-44283)`, "3.6.10", "3.6.11"],
  [`${BYPASS} by an open-ended watch (GHSA-xg4h-6gfc-h4m8)`, "3.7.0", "3.7.1"],
  [
    "a power loss soon after a defragmentation can bring back a member's old database file",
    "3.5.36",
    "3.5.37",
  ],
  ["a request with an explicitly empty range_end reads or deletes all later keys too", "3.6.17", "3.6.18"],
  [
    "a member can fail to start after a power loss just after it caught up from a snapshot",
    "3.5.34",
    "3.5.35",
  ],
  [
    "a member can fail to start after a power loss just after it caught up from a snapshot",
    "3.6.14",
    "3.6.15",
  ],
  ["a member takes minutes to notice that a connection it opened to a peer is dead", "3.6.17", "3.6.18"],
  ["denial of service through gRPC and Go's TLS (CVE-2026-84304, CVE-2026-56862)", "3.7.1", "3.7.2"],
  [`${BYPASS} by a delete after the NOSPACE alarm is raised`, "3.5.35", "3.5.36"],
])("%s: with %s, not with %s", (problem, last, first) => {
  const known = (version: string) => defectsOf(parseVersion(version) as Version, 3);
  expect(known(last)).toContain(`${problem} (fixed in ${first})`);
  expect(known(first).join()).not.toContain(problem);
});

test("the warning names the worst defect, and the page that lists the others", () => {
  expect(warningsAt("3.4.10")).toEqual([
    "etcdVersion 3.4.10 has known defects: defragmentation can corrupt the data of a member that is catching up " +
      `(fixed in 3.4.38), and 16 more in docs/operate/upgrade.md. Plan the upgrade to ${recommendedRelease(5)}.`,
  ]);
});

test("a single member that can lose writes gets a warning, not an error, because it may already run that release", () => {
  const lost = "a single member can lose acknowledged writes when it crashes (fixed in 3.5.5)";
  expect(warningsAt("3.5.4", "1")).toEqual([expect.stringContaining(lost)]);
  expect(warningsAt("3.5.5", "1").join()).not.toContain(lost);
  expect(warningsAt("3.5.4", "3").join()).not.toContain(lost);
});

test("every supported release before the recommended one gets a warning", () => {
  const older = KNOWN_VERSIONS.filter((text) => {
    const version = parseVersion(text) as Version;
    return !refuseVersion(text) && isOlderThan(version, `${recommendedRelease(version.minor)}`);
  });
  expect(older).toContain("3.6.17");
  expect(older.filter((version) => warningsAt(version).length === 0)).toEqual([]);
});

test.each([
  ["1000", [expect.stringContaining("keeps 1000 hours of history, not 1000 revisions")]],
  ["1000h", []],
  ["0", []],
])("a retention of %s gets a warning only if its unit is missing", (retention, expected) => {
  const etcdFlags = `auto-compaction-retention=${retention}`;
  expect(parseSettings({ etcdVersion: "3.5.37", etcdSha256: "a".repeat(64), etcdFlags }).warnings).toEqual(
    expected,
  );
});

test.each([
  ["2147483648", "10", false],
  ["2415919104", "10", false],
  ["2415919105", "10", true],
  ["8589934592", "32", true],
  ["8589934592", "33", false],
])("a quota of %s on a disk of %s GB gets a warning: %s", (quotaBackendBytes, dataDiskSizeGb, isWarned) => {
  const { warnings } = parseSettings({ etcdVersion: "3.5.33", quotaBackendBytes, dataDiskSizeGb });
  expect(warnings.some((warning) => warning.includes("is too small for upgrades and joins"))).toBe(isWarned);
});
