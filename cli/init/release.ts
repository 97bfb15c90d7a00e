import { checksumIn, downloadChecksums } from "../../client/http/releaseChecksums.ts";
import { knownSha256, OFFICIAL_DOWNLOAD_BASE_URL, tarballName } from "../../core/etcd/releases.ts";
import { FORMER_DEFAULT_ADVICE } from "../../core/settings/release.ts";
import { type CheckResult, ok, problem, warning } from "../preflight/checkResult.ts";
import { requireValidSettings } from "../preflight/stackFile.ts";
import type { Part } from "./action.ts";
import type { Goal } from "./goal.ts";
import { isSetInFile, type LocalProject } from "./localProject.ts";

const CHECK = "etcd release";

/** Gives a new cluster the recommended release of etcd, or pins the checksum of its own if the program lacks it. */
export async function inspectRelease(goal: Goal, hasResources: boolean): Promise<Part> {
  const { local, settings, rawSettings, isReleaseOpen } = goal;
  if (!isReleaseOpen || hasResources) {
    // So far, the settings may have been checked with a stand-in for the checksum, which `init` might have pinned.
    requireValidSettings(rawSettings);
    return { results: missingVersion(local) };
  }
  const { etcdVersion: version, architecture } = settings;
  const chosen: Record<string, string> = local.settings.etcdVersion ? {} : { etcdVersion: version };
  if (!knownSha256(version, architecture)) {
    try {
      const checksums = await downloadChecksums(version, OFFICIAL_DOWNLOAD_BASE_URL);
      // With the file's name in it, the checksum stops applying when the version or the architecture changes.
      chosen.etcdSha256 = checksumIn(checksums, architecture).line;
    } catch (error) {
      return { results: [downloadFailed(goal, error as Error)] };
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

function downloadFailed({ settings }: Goal, error: Error): CheckResult {
  const { etcdVersion: version, architecture } = settings;
  const ways = [
    "do one of these:",
    "- run init again once that URL works",
    `- set etcdSha256 to the line for ${tarballName(version, architecture)} from a copy of that file`,
  ];
  return problem(CHECK, `could not get the checksum of ${version}: ${error.message}`, ways.join("\n"));
}
