import {
  type Architecture,
  hasValidCredentials,
  isInBucket,
  knownSha256,
  OFFICIAL_DOWNLOAD_BASE_URL,
  tarballName,
} from "../etcd/releases.ts";
import { recommendedRelease, refuseVersion, supportedMinorsText } from "../etcd/upgrades.ts";
import { parseVersion } from "../etcd/version.ts";
import { ETCD_FLAGS } from "./etcdFlags.ts";
import type { Settings } from "./index.ts";
import { integer, lowerCase, type ReportProblem, text } from "./kinds.ts";
import { type Loss, nothing } from "./losses.ts";
import { BYTES } from "./units.ts";

const GIB = 1024 ** 3;
/** A line of a release's `SHA256SUMS` for one of its Linux tarballs, with the hash and the file's name as groups. */
const OFFICIAL_LINE = /^([0-9a-f]{64}) [ *]?(etcd-v\d+\.\d+\.\d+-linux-[a-z0-9]+\.tar\.gz)$/;

/** Any other version would upgrade such a cluster. */
export const FORMER_DEFAULT_ADVICE =
  "A running cluster that has never had this setting runs 3.4.10, so set it to that.";

/** The etcd release and its options. */
export const RELEASE = {
  etcdVersion: text({
    // A default would either be an old release, or upgrade running clusters whenever this package changes.
    default: "",
    description: `etcd version, as MAJOR.MINOR.PATCH of ${supportedMinorsText()}. Required. For a new cluster, use ${recommendedRelease()} or a later patch release. Upgrade an existing cluster from 3.4 to ${recommendedRelease(5)} first.`,
    effect: "upgrade",
    takesAway: lostMinorVersion,
    // etcd's Git tags have a leading `v`.
    normalize: (version) => version.replace(/^v(?=\d)/i, ""),
    check: checkVersion,
  }),
  etcdDownloadBaseUrl: text({
    default: OFFICIAL_DOWNLOAD_BASE_URL,
    description:
      "Where the controllers download etcd from: an http, https or `gs://` URL with the same layout as the official releases. Credentials in it, as in `https://USER:PASSWORD@…`, are kept secret.",
    effect: "download",
    takesAway: nothing,
    check: checkDownloadUrl,
  }),
  etcdSha256: text({
    default: "",
    description:
      "SHA-256 checksum of the release tarball, or the tarball's whole line of `SHA256SUMS`. Needed only for a version that the program has no checksum for, or for your own build. A line that names the official tarball of another version or architecture counts as not set.",
    effect: "build",
    takesAway: nothing,
    normalize: normalizeChecksum,
    pattern: [/^([0-9a-f]{64})?$/, "write the tarball's sha256 as 64 lower-case hex digits"],
  }),
  quotaBackendBytes: integer({
    default: 2 * GIB,
    description: "Maximum size of etcd's database, 64 MiB to 8 GiB.",
    effect: "restart",
    takesAway: (was, now) =>
      now < was
        ? {
            summary: "lowers the database's quota",
            detail: "etcd rejects writes once the database reaches the new size",
          }
        : undefined,
    range: [64 * 1024 ** 2, 8 * GIB],
    unit: BYTES,
    check: (quota, report, all) => {
      const { dataDiskSizeGb } = all;
      const needed = requiredDiskGb(quota, 2);
      if (dataDiskSizeGb < needed)
        report(
          quota,
          `a database of that size, one snapshot and the log need ${needed} GB; raise dataDiskSizeGb, which is ${dataDiskSizeGb}`,
        );
    },
  }),
  etcdFlags: ETCD_FLAGS,
};

/** The data disk size in GB that fits this many copies of a full database, plus etcd's log. */
export function requiredDiskGb(quotaBackendBytes: number, copies: number): number {
  return Math.ceil((copies * quotaBackendBytes) / GIB) + 1;
}

/** Accepts a whole line of `sha256sum` output. The name of an official tarball is kept for {@link applicableChecksum}. */
function normalizeChecksum(value: string): string {
  const sum = lowerCase(value);
  return OFFICIAL_LINE.test(sum) ? sum : sum.replace(/^sha256:\s*|(?<=^[0-9a-f]{64}) .*$/g, "");
}

/**
 * Returns the hash in `etcdSha256`, or an empty string if its line names the official tarball of another version or
 * architecture. Otherwise a pinned line would make the VMs refuse every later release.
 */
export function applicableChecksum(etcdSha256: string, version: string, architecture: Architecture): string {
  const [, hash, file] = OFFICIAL_LINE.exec(etcdSha256) ?? [];
  if (!hash) return etcdSha256;
  return file === tarballName(version, architecture) ? hash : "";
}

function checkDownloadUrl(url: string, report: ReportProblem): void {
  // Everything before the last @ may be a password, which an error must not show.
  const shown = url.replace(/^.*@/s, "…@");
  if (isInBucket(url)) {
    if (!/^gs:\/\/[a-z0-9][-_.a-z0-9]{1,220}[a-z0-9](\/[-\w.]+)*\/?$/.test(url))
      report(shown, "write gs://BUCKET or gs://BUCKET/FOLDER, using only letters, digits, `-`, `_` and `.`");
  } else if (!/^https?:\/\/[^\s/?#][^\s?#]*$/.test(url)) {
    report(shown, "write an http, https or gs URL without a query");
  } else if (!hasValidCredentials(url)) {
    report(
      shown,
      "write credentials as USER:PASSWORD in printable ASCII, with special characters as %XX, such as %40 for @",
    );
  }
}

function checkVersion(etcdVersion: string, report: ReportProblem, all: Settings): void {
  const fix = refuseVersion(etcdVersion);
  if (etcdVersion === "")
    report(
      undefined,
      `this setting is required. For a new cluster, set it to ${recommendedRelease()}. ${FORMER_DEFAULT_ADVICE}`,
    );
  else if (fix) report(etcdVersion, fix);
  else if (all.etcdSha256 === "" && knownSha256(etcdVersion, all.architecture) === undefined) {
    const tarball = tarballName(etcdVersion, all.architecture);
    const steps = "docs/operate/upgrade.md#take-a-new-patch-release";
    report(etcdVersion, `its checksum is not known; set etcdSha256 to the checksum of ${tarball}: ${steps}`);
  }
}

function lostMinorVersion(was: string, now: string): Loss | undefined {
  const [from, to] = [parseVersion(was), parseVersion(now)];
  if (!from || !to || from.minor === to.minor) return undefined;
  const change = `etcd goes from ${was} to ${now}`;
  if (to.minor < from.minor)
    return { summary: "downgrades etcd", detail: `${change}, an older minor version` };
  if (from.minor > 4) return undefined;
  return {
    summary: "upgrades etcd irreversibly",
    detail: `${change}, and cannot be downgraded to 3.4 afterwards`,
  };
}
