import { KNOWN_VERSIONS, knownSha256 } from "../etcd/releases.ts";
import type { Settings } from "../settings/index.ts";
import { seriesOf } from "../settings/machineSeries.ts";
import type { LastRun } from "./lastRun.ts";

/** Warns about an `etcdSha256` that belongs to another release. It overrides the known checksum, so the download would be refused. */
export function leftoverChecksumWarning(last: LastRun | undefined, settings: Settings): string {
  const { etcdSha256, etcdVersion, architecture } = settings;
  const known = knownSha256(etcdVersion, architecture);
  if (!etcdSha256 || etcdSha256 === known) return "";
  const release = releaseWith(etcdSha256, last?.settings ?? {});
  const wanted = `${etcdVersion} for ${architecture}`;
  if (!release || release === wanted) return "";
  const fix = known ? "Remove it to use the official release" : "Set it to that release's checksum";
  return `etcdSha256 is the checksum of etcd ${release}, so the controllers will refuse the download of ${wanted} with WRONG_RELEASE. ${fix}.`;
}

/** The official release with this checksum, or else the build that the last run installed with it. */
function releaseWith(sha256: string, last: Partial<Settings>): string | undefined {
  for (const version of KNOWN_VERSIONS)
    for (const architecture of ["amd64", "arm64"] as const)
      if (knownSha256(version, architecture) === sha256) return `${version} for ${architecture}`;
  if (last.etcdSha256 !== sha256) return undefined;
  return `${last.etcdVersion} for ${seriesOf(last.machineType ?? "")?.architecture ?? "amd64"}`;
}
