import { compareVersions, formatVersion, isOlderThan, parseVersion, type Version } from "./version.ts";

/** What this program knows about one minor version of etcd 3. */
interface Minor {
  /** The oldest supported release, if not all are supported. `problem` says what is wrong with the earlier ones. */
  readonly oldest?: string;
  readonly problem?: string;
  /**
   * The release that messages and the manual suggest. It has no known defect, and its checksum ships with the program.
   * 3.4 has none, because unauthenticated TLS handshakes can exhaust a member's memory in all of its releases. To
   * change it, follow docs/develop/add-an-etcd-minor.md.
   */
  readonly recommended?: string;
  /**
   * The oldest release from which a cluster can be upgraded to this minor version. It is also the oldest release that
   * the cluster can be downgraded to with etcd's downgrade support, which was added in 3.6.
   */
  readonly from?: string;
  /**
   * The end of upstream support. etcd maintains the latest two minor versions, and 3.5 for a year after 3.7.0
   * (etcd.io/blog).
   */
  readonly fixedUntil: string;
}

/**
 * The supported minor versions, oldest first. remote/cluster/versions.py checks the live members against the same
 * numbers, which `npm run generate` writes into it.
 */
export const MINORS: Readonly<Record<number, Minor>> = {
  4: { oldest: "3.4.10", fixedUntil: "1 June 2026" },
  5: {
    oldest: "3.5.3",
    problem: "3.5.0 to 3.5.2 corrupt data",
    recommended: "3.5.37",
    fixedUntil: "8 July 2027",
  },
  // Below 3.5.32 a member promoted from learner may come back as a zombie after the upgrade.
  6: { recommended: "3.6.18", from: "3.5.32", fixedUntil: "the release of 3.8.0" },
  // Older 3.6 releases may be incompatible with a 3.7 member: https://etcd.io/docs/v3.7/upgrades/upgrade_3_7/
  7: { recommended: "3.7.5", from: "3.6.11", fixedUntil: "the release of 3.9.0" },
};

/** The minor version that `init` and the shipped stacks start on. */
export const NEW_CLUSTER_MINOR = 6;

/** The recommended release of this minor version, or of the next that has one. Without an argument, of a new cluster. */
export function recommendedRelease(from = NEW_CLUSTER_MINOR): string | undefined {
  return Object.entries(MINORS).find(([minor, { recommended }]) => Number(minor) >= from && recommended)?.[1]
    .recommended;
}

/** The supported minor versions, as text: `3.4, 3.5 or 3.6`. */
export function supportedMinorsText(): string {
  return Object.keys(MINORS)
    .map((minor) => `3.${minor}`)
    .join(", ")
    .replace(/, (\S+)$/, " or $1");
}

/** Returns the fix for an unsupported version, or `undefined` if the version is supported. */
export function refuseVersion(text: string): string | undefined {
  const version = parseVersion(text);
  // The setting must not have a leading `v`, because paths and URLs add their own.
  if (!version || formatVersion(version) !== text)
    return `write MAJOR.MINOR.PATCH, such as ${releaseLike(text)}`;
  const minor = version.major === 3 ? MINORS[version.minor] : undefined;
  if (!minor) return `use a release of ${supportedMinorsText()}`;
  const { oldest, problem, recommended } = minor;
  if (!oldest || !isOlderThan(version, oldest)) return undefined;
  return problem ? `${problem}; use ${recommended}` : `use ${oldest} or later`;
}

/** The release to suggest for an incomplete version such as `3.6`. */
function releaseLike(text: string): string | undefined {
  const [, minor = NEW_CLUSTER_MINOR] = /^v?3\.(\d+)/.exec(text) ?? [];
  return recommendedRelease(Number(minor)) ?? recommendedRelease();
}

/** Why etcd cannot go from one version to another. */
type UpgradeRefusal = "downgrade" | "minor-skipped" | "below-floor";

/** Returns why this version change is not possible, or `undefined` if it can be done as a rolling restart. */
export function refuseUpgrade(from: Version, to: Version): UpgradeRefusal | undefined {
  if (compareVersions(to, from) < 0) return canDowngrade(from, to) ? undefined : "downgrade";
  if (to.major !== from.major || to.minor > from.minor + 1) return "minor-skipped";
  const floor = to.minor > from.minor ? MINORS[to.minor]?.from : undefined;
  return floor && isOlderThan(from, floor) ? "below-floor" : undefined;
}

/**
 * Whether etcd supports this downgrade: by one minor version, and to no release older than the minimum for upgrading.
 */
function canDowngrade(from: Version, to: Version): boolean {
  const oldest = MINORS[from.minor]?.from;
  return to.minor === from.minor - 1 && oldest !== undefined && !isOlderThan(to, oldest);
}

/** Renders the Python table of each minor version's oldest release to upgrade from, and the recommended one. */
export function floorsInPython(): string {
  const floors = Object.entries(MINORS).flatMap(([minor, { from }]) =>
    from ? [`${minor}: ("${from}", "${MINORS[Number(minor) - 1]?.recommended ?? from}")`] : [],
  );
  return `UPGRADE_FROM = {${floors.join(", ")}}`;
}
