import { checksumIn, downloadChecksums } from "../../client/http/releaseChecksums";
import { releaseWithoutDefects } from "../../core/etcd/defects";
import { knownSha256, OFFICIAL_DOWNLOAD_BASE_URL, tarballName } from "../../core/etcd/releases";
import { FORMER_DEFAULT_ADVICE } from "../../core/settings/release";
import { type CheckResult, ok, problem, warning } from "../preflight/checkResult";
import { requireValidSettings, STARTER_SETTINGS } from "../preflight/stackFile";
import type { Part } from "./action";
import type { Goal } from "./goal";
import { isSetInFile, type LocalProject } from "./localProject";

const CHECK = "etcd release";

/** Chooses a new cluster's release of etcd, and pins its checksum if the program does not have it. */
export async function inspectRelease(goal: Goal, hasResources: boolean): Promise<Part> {
  const { settings, rawSettings, isReleaseOpen } = goal;
  if (!isReleaseOpen || hasResources) {
    // So far, the settings may have been checked with a stand-in for the checksum, which `init` might have pinned.
    requireValidSettings(rawSettings);
    return { results: missingVersion(goal.local) };
  }
  // The starter release also stands in for a version that is not set.
  const isOurChoice = settings.etcdVersion === STARTER_SETTINGS.etcdVersion;
  const version = isOurChoice ? releaseWithoutDefects() : settings.etcdVersion;
  const chosen: Record<string, string> = isOurChoice ? { etcdVersion: version } : {};
  if (!knownSha256(version, settings.architecture)) {
    try {
      const checksums = await downloadChecksums(version, OFFICIAL_DOWNLOAD_BASE_URL);
      // With the file's name in it, the checksum stops applying when the version or the architecture changes.
      chosen.etcdSha256 = checksumIn(checksums, settings.architecture).line;
    } catch (error) {
      // With --force, a stack that has no version yet gets the starter release.
      const fallback = goal.local.settings.etcdVersion ? {} : { etcdVersion: settings.etcdVersion };
      return { settings: fallback, results: [downloadFailed(version, goal, error as Error)] };
    }
  }
  return { settings: chosen, results: [ok(CHECK, `${version}, whose checksum was found`)] };
}

/** This is only a warning, because a program that reads the stack's file can still give the version in its code. */
function missingVersion(local: LocalProject): CheckResult[] {
  if (!local.readsStackFile || isSetInFile(local, "etcdVersion")) return [];
  const detail = `Pulumi.${local.stack}.yaml has no etcdVersion, and init chooses none for a stack that has resources, etcdSha256, etcdDownloadBaseUrl or restoreFrom`;
  return [warning(CHECK, detail, `set etcdVersion, unless your program does. ${FORMER_DEFAULT_ADVICE}`)];
}

function downloadFailed(version: string, { local, settings }: Goal, error: Error): CheckResult {
  const tarball = tarballName(version, settings.architecture);
  // `init` cannot see a checksum in a program's code, so it would fail again.
  const set = local.readsStackFile ? "set" : "add --force, and in your program set";
  const drawback =
    version === settings.etcdVersion ? "and set etcdSha256 before `pulumi up`" : "which has known defects";
  const ways = [
    "do one of these:",
    "- run init again once that URL works",
    `- ${set} etcdVersion to ${version}, and etcdSha256 to the line for ${tarball} from a copy of that file`,
    `- add --force to go on with etcd ${settings.etcdVersion}, ${drawback}`,
  ];
  return problem(CHECK, `could not get the checksum of ${version}: ${error.message}`, ways.join("\n"));
}
