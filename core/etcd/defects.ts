import { recommendedRelease } from "./upgrades.ts";
import { isOlderThan, parseVersion, type Version } from "./version.ts";

/** A known defect in some etcd releases. */
interface Defect {
  readonly problem: string;
  /** The first fixed release of each minor version. A minor version that is not listed never had the defect. */
  readonly fixedIn: Readonly<Record<number, string>>;
  /** True if it affects only single-member clusters. */
  readonly singleMemberOnly?: boolean;
  /** True if it makes defragmentation too risky to do at every start. */
  readonly breaksDefrag?: boolean;
}

/** The oldest release of 3.4 on which a single member keeps every write that it has acknowledged. */
export const SINGLE_MEMBER_OLDEST = "3.4.21";

const RBAC_BYPASS = "etcd's role-based access control can be bypassed";

/**
 * Taken from etcd's source and its CHANGELOG-3.4.md to CHANGELOG-3.7.md, with data loss and corruption first. If 3.4 has
 * no fix, its entry names the 3.5 release that has one.
 */
export const DEFECTS: readonly Defect[] = [
  {
    problem: "a single member can lose acknowledged writes when it crashes",
    fixedIn: { 4: SINGLE_MEMBER_OLDEST, 5: "3.5.5" },
    singleMemberOnly: true,
  },
  {
    problem: "a crash during defragmentation can leave a member's data inconsistent",
    fixedIn: { 5: "3.5.6" },
    breaksDefrag: true,
  },
  {
    problem: "defragmentation can corrupt the data of a member that is catching up",
    fixedIn: { 4: "3.4.38", 5: "3.5.23", 6: "3.6.5" },
    breaksDefrag: true,
  },
  {
    problem: "a power loss soon after a defragmentation can bring back a member's old database file",
    fixedIn: { 4: "3.5.37", 5: "3.5.37", 6: "3.6.18", 7: "3.7.5" },
    breaksDefrag: true,
  },
  {
    problem: "a request with an explicitly empty range_end reads or deletes all later keys too",
    fixedIn: { 4: "3.5.37", 5: "3.5.37", 6: "3.6.18", 7: "3.7.5" },
  },
  {
    problem: "the revision can decrease after a crash during compaction",
    fixedIn: { 4: "3.4.32", 5: "3.5.14" },
  },
  {
    problem: "a learner that never started can be promoted",
    fixedIn: { 4: "3.4.24", 5: "3.5.7" },
  },
  {
    problem: "a member can fail to restart after another member was replaced",
    fixedIn: { 6: "3.6.4" },
  },
  {
    problem: "leases can expire too early, and watches can miss events",
    fixedIn: { 4: "3.4.31", 5: "3.5.13" },
  },
  {
    problem: "a read can be stale after a member's process was paused",
    fixedIn: { 4: "3.4.42", 5: "3.5.28", 6: "3.6.9" },
  },
  {
    problem: "anyone who can reach port 2379 or 2380 can exhaust a member's memory without a certificate",
    fixedIn: { 4: "3.5.33", 5: "3.5.33", 6: "3.6.14", 7: "3.7.1" },
  },
  // These three matter only if you have turned on etcd's authentication.
  {
    problem: `${RBAC_BYPASS} in several APIs and in nested transactions (CVE-2026-33413, CVE-2026-33343)`,
    fixedIn: { 4: "3.4.42", 5: "3.5.28", 6: "3.6.9" },
  },
  {
    problem: `${RBAC_BYPASS} by a Put in a transaction (CVE-2026-44283)`,
    fixedIn: { 4: "3.4.44", 5: "3.5.30", 6: "3.6.11" },
  },
  {
    problem: `${RBAC_BYPASS} by an open-ended watch (GHSA-xg4h-6gfc-h4m8)`,
    fixedIn: { 4: "3.5.33", 5: "3.5.33", 6: "3.6.14", 7: "3.7.1" },
  },
  { problem: "CVE-2021-28235, and no TLS 1.3", fixedIn: { 4: "3.4.25", 5: "3.5.8" } },
  { problem: "no snapshot restore with --bump-revision", fixedIn: { 4: "3.4.27", 5: "3.5.10" } },
  { problem: "no /livez and /readyz", fixedIn: { 4: "3.4.29", 5: "3.5.11" } },
  {
    problem: "a member can fail to start after a power loss just after it caught up from a snapshot",
    fixedIn: { 4: "3.5.35", 5: "3.5.35", 6: "3.6.15", 7: "3.7.2" },
  },
  {
    problem: "a member takes minutes to notice that a connection it opened to a peer is dead",
    fixedIn: { 5: "3.5.37", 6: "3.6.18", 7: "3.7.5" },
  },
  {
    problem: "denial of service through gRPC and Go's TLS (CVE-2026-84304, CVE-2026-56862)",
    fixedIn: { 4: "3.5.34", 5: "3.5.34", 6: "3.6.15", 7: "3.7.2" },
  },
  {
    problem: `${RBAC_BYPASS} by a delete after the NOSPACE alarm is raised`,
    fixedIn: { 4: "3.5.36", 5: "3.5.36" },
  },
];

function hasDefect(version: Version, { fixedIn }: Defect): boolean {
  const release = fixedIn[version.minor];
  return release !== undefined && isOlderThan(version, release);
}

/** Returns the known defects of a release in a cluster of this size, each with the release that fixes it. */
export function defectsOf(version: Version, members: number): string[] {
  return DEFECTS.filter(
    (defect) => hasDefect(version, defect) && (!defect.singleMemberOnly || members === 1),
  ).map(({ problem, fixedIn }) => `${problem} (fixed in ${fixedIn[version.minor]})`);
}

/** If a release has known defects, names the worst one and the release to upgrade to. */
export function releaseAdvice(release: string, members: number): string | undefined {
  const version = parseVersion(release);
  const [worst, ...others] = version ? defectsOf(version, members) : [];
  if (!version || !worst) return undefined;
  const more = others.length > 0 ? `, and ${others.length} more in docs/operate/upgrade.md` : "";
  return `etcdVersion ${release} has known defects: ${worst}${more}. Plan the upgrade to ${recommendedRelease(version.minor)}.`;
}

/** Whether this release has a defect that makes defragmentation too risky to do at every start. */
export function breaksDefrag(version: Version): boolean {
  return DEFECTS.some((defect) => defect.breaksDefrag && hasDefect(version, defect));
}

/** If this release can lose a single member's writes, returns the first fixed release of the same minor version. */
export function singleMemberNeeds(version: Version): string | undefined {
  return DEFECTS.flatMap(({ fixedIn, singleMemberOnly }) =>
    singleMemberOnly ? (fixedIn[version.minor] ?? []) : [],
  ).find((release) => isOlderThan(version, release));
}
