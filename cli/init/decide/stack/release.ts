import { knownSha256, tarballName } from "../../../../core/etcd/releases.ts";
import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { FORMER_DEFAULT_ADVICE } from "../../../../core/settings/release.ts";
import { type CheckResult, ok, problem, warning } from "../../../preflight/checkResult.ts";
import { observed } from "../../../preflight/fact.ts";
import { requireValidSettings } from "../../../preflight/stackFile.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee, isSetInFile, type LocalProject } from "../../goal/localProject.ts";
import type { Situation } from "../answers/situation.ts";
import type { StackStatus } from "../answers/stackStatus.ts";
import type { Part } from "../part.ts";

const CHECK = "etcd release";
/** The release in the stack files that 0.15.0 shipped, which an upgrade never changes. It can lose data. */
const FORMERLY_SHIPPED = "3.6.17";

/** Gives a new cluster the recommended release of etcd, or pins the checksum of its own if the program lacks it. */
export function planRelease(situation: Situation): Part {
  const { local, settings, rawSettings, isReleaseOpen, hasResources, facts } = situation;
  if (!isReleaseOpen || hasResources) {
    // So far, the settings may have been checked with a stand-in for the checksum, which `init` might have pinned.
    requireValidSettings(rawSettings);
    return { results: missingVersion(local) };
  }
  const isOurChoice = !local.settings.etcdVersion || settings.etcdVersion === FORMERLY_SHIPPED;
  const version = isOurChoice ? `${recommendedRelease()}` : settings.etcdVersion;
  const chosen: Record<string, string> = isOurChoice ? { etcdVersion: version } : {};
  if (needsChecksum(situation, situation)) {
    const checksum = observed(facts.checksum, "The release's checksum");
    if (checksum.state !== "known") return { results: [downloadFailed(situation, checksum.reason)] };
    chosen.etcdSha256 = checksum.value;
  }
  return { settings: chosen, results: [ok(CHECK, `${version}, whose checksum was found`)] };
}

export function needsChecksum({ settings, isReleaseOpen }: Goal, { hasResources }: StackStatus): boolean {
  return isReleaseOpen && !hasResources && !knownSha256(settings.etcdVersion, settings.architecture);
}

/** This is only a warning, because a program that reads the stack's file can still give the version in its code. */
function missingVersion(local: LocalProject): CheckResult[] {
  if (!canSee(local) || isSetInFile(local, "etcdVersion")) return [];
  const detail = `Pulumi.${local.stack}.yaml has no etcdVersion, and init chooses none for a stack that has resources, etcdSha256, etcdDownloadBaseUrl or restoreFrom`;
  return [warning(CHECK, detail, `set etcdVersion, unless your program does. ${FORMER_DEFAULT_ADVICE}`)];
}

function downloadFailed({ settings }: Goal, reason: string): CheckResult {
  const { etcdVersion: version, architecture } = settings;
  const ways = [
    "do one of these:",
    "- run init again once that URL works",
    `- set etcdSha256 to the line for ${tarballName(version, architecture)} from a copy of that file`,
  ];
  return problem(CHECK, `could not get the checksum of ${version}: ${reason}`, ways.join("\n"));
}
