import type { RestoreLimits } from "../../core/controller/phases.ts";
import { backupTime, isUpload, revisionWarning } from "../../core/etcd/backup.ts";
import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { lacksChecksum } from "../backups/snapshotFile.ts";
import { bucketOf } from "../backups/storage.ts";
import { formatRelative, formatTime } from "../format.ts";
import { isDiskGone } from "../members/machines.ts";
import { namesOf, type Reached, reached, serving } from "../members/survey.ts";
import { isVmGone, VM_GUIDE } from "../members/vmAdvice.ts";
import { quotaWarning } from "./checks.ts";
import type { RestoreContext } from "./context.ts";
import type { PendingChanges } from "./pendingChanges.ts";
import { isResumed, passedOverBy, replacesOnlyNewDisks, type Source } from "./source.ts";
import { canRegainQuorum } from "./survivors.ts";

/** What the operator reads before confirming: the source, what will be lost, what else changes, and the steps. */
export function describeRestore(source: Source, pending: PendingChanges, context: RestoreContext): string {
  const { address, survivor, copyFrom } = source;
  const steps = [
    copyFrom && `Copy the source to ${address}.`,
    context.options.grant && `Let the controllers read gs://${bucketOf(address)} until the restore is done.`,
    survivor
      ? "Check that the data fits the quota and the disks."
      : "Check that the backup is whole, and fits the version, the quota and the disks.",
    reached(context.members).length > 0 &&
      `If all is well and the stack is not locked, stop etcd on ${namesOf(reached(context.members))}.`,
    survivor && `Copy the database of ${survivor.controller.name} through this machine to ${address}.`,
    `Run \`pulumi up --refresh\`, with ${context.options.configKey} set in the stack's configuration.`,
    "Read and write a key.",
  ].filter(Boolean);
  return `${[
    `Source: ${survivor ? `the data of ${survivor.controller.name}` : (copyFrom ?? address)}`,
    "",
    ...describeLosses(source, pending.limits, context),
    "",
    pending.description,
    "",
    "Steps:",
    ...steps.map((step, index) => `  ${index + 1}. ${step}`),
    "",
    "Stop every API server and every other client before you continue.",
  ].join("\n")}\n`;
}

export function describeLosses(source: Source, limits: RestoreLimits, context: RestoreContext): string[] {
  const { survivor, file } = source;
  const { members, machines, now, restore } = context;
  const silent = members.filter(
    ({ controller, status }) => !status && !isDiskGone(controller.name, machines),
  );
  const damaged = reached(members).filter(({ status }) => status.data === "unreadable");
  // A survivor's data is compared with that of the others after the stop.
  const passedOver = survivor
    ? []
    : passedOverBy(source, context).filter(({ status }) => status.data === "readable");
  const warnings = [
    restore.backup &&
      !isResumed(source, context) &&
      // A stack that starts over may still name the last backup that its earlier cluster restored.
      (restore.stage === "requested"
        ? `The stack's file requests a restore of ${restore.source}. This takes its place.`
        : `This takes the place of the unfinished restore of ${restore.source}.`),
    serving(members).length > 0 && "The cluster is serving now, and will be down until the restore is done.",
    ...outageWarnings(context),
    survivor &&
      canRegainQuorum(context) &&
      "A majority of the members still has data. Starting them again loses nothing, and needs no restore.",
    passedOver.length > 0 &&
      `The cluster's data still exists on ${namesOf(passedOver)}, and may be newer than this source.`,
    silent.length > 0 &&
      !replacesOnlyNewDisks(source, context) &&
      `${namesOf(silent)} did not answer. A data disk that still exists there may have newer data.`,
    damaged.length > 0 &&
      `etcd cannot read its data on ${namesOf(damaged)}. That data may be newer, and is kept in /mnt/disks/etcd/archive-*.`,
    source.sizeBytes &&
      lacksChecksum(source.sizeBytes) &&
      "The source has no checksum, so only its structure and length can be checked. That is normal for a copy of a member's database file.",
    revisionWarning(limits.etcdVersion),
    quotaWarning(file?.databaseBytes ?? source.sizeBytes ?? survivor?.status.sizeBytes ?? 0, limits),
  ].filter(Boolean);
  return [
    members.length === 0
      ? "The stack has no cluster yet, so one is created with this data."
      : `This replaces the data of all members. ${describeLostWrites(source, now)}`,
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
}

function describeLostWrites({ address, survivor }: Source, now: Date): string {
  if (survivor) return `Writes that never reached ${survivor.controller.name} will be lost.`;
  const time = backupTime(address) ?? now;
  const when = `${formatTime(time)} (${formatRelative(time, now)})`;
  return isUpload(address)
    ? `Every write that is not in this source will be lost. It is dated ${when}, but that may only be when it was copied, so its data may be older.`
    : `Every write since ${when} will be lost.`;
}

/** The restore needs every controller, but finds out whether one comes back only after it has stopped etcd. */
function outageWarnings({ members, machines, options, restore }: RestoreContext): string[] {
  if (serving(members).length === 0) return [];
  const run = restore.stage === "none" ? "Run" : "Abort the unfinished restore, and run";
  return members
    .filter(({ status }) => !status)
    .map((member) =>
      isVmGone(member, machines)
        ? `The VM of ${member.controller.name} is gone. If the restore cannot recreate it, etcd stays stopped until you abort. ` +
          `${run} \`${pulumiCommand("up --refresh", options)}\` first, while the cluster is serving: ${VM_GUIDE}`
        : `${member.controller.name} did not answer, so the restore may refuse to begin, or leave etcd stopped until you abort. ` +
          `Run \`${toolCommand("status", options)}\` and follow its advice first, while the cluster is serving: ${VM_GUIDE}`,
    );
}

export function describeNextSteps(
  address: string,
  members: readonly Reached[],
  { options }: RestoreContext,
): string {
  const cannotBumpRevisions = members.some(({ status }) => revisionWarning(status.version));
  const steps = [
    `Look at the data: ${toolCommand("etcdctl get --prefix --keys-only --limit 20 /registry", options)}`,
    cannotBumpRevisions
      ? "Start the API servers, and restart every other client that watches, because revisions have moved backwards."
      : "Start the API servers.",
    ...(members.some(({ status }) => status.backups)
      ? [`Check that a backup of the restored data has been made: ${toolCommand("backup list", options)}`]
      : []),
    `Commit the stack's configuration file, which now has ${options.configKey}.`,
    "A controller that had data keeps it in /mnt/disks/etcd/archive-*. That may be the only copy of some writes, so remove it only when you are sure that nothing is missing.",
  ];
  return `\nRestored ${address}\n\nNext:\n${steps.map((step, index) => `  ${index + 1}. ${step}\n`).join("")}`;
}
