import { checksumIn, downloadChecksums } from "../../client/http/releaseChecksums";
import { releaseWithoutDefects } from "../../core/etcd/defects";
import { knownSha256, OFFICIAL_DOWNLOAD_BASE_URL, tarballName } from "../../core/etcd/releases";
import type { Settings } from "../../core/settings";
import { type CheckResult, ok, problem } from "../preflight/checkResult";
import { requireValidSettings, STARTER_SETTINGS } from "../preflight/stackFile";
import type { Part } from "./action";
import type { Goal } from "./goal";
import { isSetInFile } from "./localProject";

const CHECK = "etcd release";

/** Chooses a new cluster's release of etcd, and pins its checksum if the program does not have it. */
export async function inspectRelease(goal: Goal, hasResources: boolean): Promise<Part> {
  const { local, settings, rawSettings, isReleaseOpen } = goal;
  if (!isReleaseOpen) return {};
  if (hasResources) {
    // So far, a missing checksum has been tolerated, because `init` might have added it.
    requireValidSettings(rawSettings);
    return {};
  }
  const isOurChoice =
    !isSetInFile(local, "etcdVersion") || settings.etcdVersion === STARTER_SETTINGS.etcdVersion;
  const version = isOurChoice ? releaseWithoutDefects() : settings.etcdVersion;
  const chosen: Record<string, string> = isOurChoice ? { etcdVersion: version } : {};
  if (!knownSha256(version, settings.architecture)) {
    try {
      const checksums = await downloadChecksums(version, OFFICIAL_DOWNLOAD_BASE_URL);
      // With the file's name in it, the checksum stops applying when the version or the architecture changes.
      chosen.etcdSha256 = checksumIn(checksums, settings.architecture).line;
    } catch (error) {
      return { results: [downloadFailed(version, settings, error as Error)] };
    }
  }
  return { settings: chosen, results: [ok(CHECK, `${version}, whose checksum was found`)] };
}

function downloadFailed(version: string, { etcdVersion, architecture }: Settings, error: Error): CheckResult {
  const tarball = tarballName(version, architecture);
  const drawback =
    version === etcdVersion ? "and set etcdSha256 before `pulumi up`" : "which has known defects";
  const ways = [
    "do one of these:",
    "- run init again once that URL works",
    `- set etcdVersion to ${version}, and etcdSha256 to the line for ${tarball} from a copy of that file`,
    `- add --force to go on with etcd ${etcdVersion}, ${drawback}`,
  ];
  return problem(CHECK, `could not get the checksum of ${version}: ${error.message}`, ways.join("\n"));
}
