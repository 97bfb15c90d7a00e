// Where a restore stands. Its records are on the data disks, in the stack file and in Pulumi's state, and this is the only
// file of the tool that interprets them. It is pure.

import type { RestoreState } from "../../client/requests.ts";
import { includesBackup } from "../../core/etcd/backup.ts";
import type { Machines } from "../members/machines.ts";
import { isAddedByFailedRun, isMajority } from "../members/membership.ts";
import { type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import { isPartOfRestore, type StateRecords } from "./stateRecords.ts";

export interface StageRules {
  /** Completes the sentence "The restore of BACKUP ...". */
  readonly summary: string;
  /** `restore` runs the checks, stops etcd and replaces the data. `finish` begins at `pulumi up`, and stops nothing. */
  readonly onContinue: "restore" | "finish" | "refuse";
  /** `undo` puts back whatever the restore has changed so far. */
  readonly onAbort: "undo" | "nothing" | "refuse";
  /** Whether the restore has stopped etcd. From then on, only a deletion is worth refusing and prolonging the outage for. */
  readonly hasStoppedEtcd: "no" | "maybe" | "yes";
  /** Where `--continue` still looks for data that may be newer than the source, and that nobody has agreed to lose. */
  readonly protects: "all data" | "unchecked disks" | "nothing";
}

/** What `--continue` and `--abort` do at each stage. `status` offers the commands that are not refused. */
export const STAGES = {
  none: {
    summary: "is not in progress",
    onContinue: "refuse",
    onAbort: "nothing",
    hasStoppedEtcd: "no",
    protects: "all data",
  },
  requested: {
    summary: "is requested in this checkout's stack file, but no controller reports it",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "no",
    protects: "all data",
  },
  begun: {
    summary: "has begun, and the cluster is serving its old data",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "no",
    protects: "nothing",
  },
  calledOff: {
    summary: "is recorded on only some controllers, and the cluster is serving its old data",
    onContinue: "refuse",
    onAbort: "undo",
    hasStoppedEtcd: "no",
    protects: "all data",
  },
  // The marker may be weeks old, and the members may have taken writes that nobody has agreed to lose.
  downAnyway: {
    summary: "is unfinished, but does not appear to have caused this outage",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "no",
    protects: "all data",
  },
  // Its `pulumi up` has begun, but may have left the data untouched. No controller records the restore.
  maybeStopped: {
    summary:
      "is unfinished: it may have stopped etcd, but a disk that could not be checked may still have its data",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "maybe",
    protects: "unchecked disks",
  },
  // Its `pulumi up` has found no data disk, and created new ones. Their controllers may be unable to answer yet.
  onNewDisks: {
    summary: "is unfinished: it has created new data disks, and no member has started on them",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "yes",
    protects: "nothing",
  },
  stopped: {
    summary: "is unfinished: it has stopped etcd, and no member has started on the restored data",
    onContinue: "restore",
    onAbort: "undo",
    hasStoppedEtcd: "yes",
    protects: "nothing",
  },
  started: {
    summary: "is unfinished, and it is too late to abort it: members have started on the restored data",
    onContinue: "finish",
    onAbort: "refuse",
    hasStoppedEtcd: "yes",
    protects: "nothing",
  },
  // It is either `stopped` with the backup on every disk, or `started`. Only finishing is safe in both.
  unknown: {
    summary:
      "is unfinished, and a controller that could not be checked may have started on the restored data",
    onContinue: "finish",
    onAbort: "refuse",
    hasStoppedEtcd: "yes",
    protects: "nothing",
  },
} as const satisfies Record<string, StageRules>;

export type Stage = keyof typeof STAGES;

/** What the `restore` command has recorded on a data disk. Restored data that is waiting to start counts as one too. */
export type Marker = NonNullable<RestoreState["inProgress"]>;

export interface RestoreEvidence {
  readonly members: readonly Surveyed[];
  readonly facts: StateRecords;
  /** What Google says about the controllers that did not answer, or have not mounted their data disk. */
  readonly machines: Machines;
  /** `restoreFrom` in this checkout's stack file. */
  readonly configured: string;
}

export interface RestoreProgress {
  readonly stage: Stage;
  /** The address of the backup. It is empty at the stage `none`. */
  readonly backup: string;
  /** The argument that continues the restore: a survivor's name, or the address. */
  readonly source: string;
  readonly marker: Marker | undefined;
  /** Whether the restore has to revoke the controllers' read access to the backup's bucket when it ends. */
  readonly ownsAccess: boolean;
  /** Whether members are down because of this restore, so that they need no diagnosis of their own. */
  readonly explainsOutage: boolean;
  /** Whether a `pulumi up` from this checkout would try to restore over data that the restore has not touched yet. */
  readonly mayUpReplaceData: boolean;
}

export function restoreProgress(evidence: RestoreEvidence): RestoreProgress {
  const marker = newestMarker(evidence.members);
  const backup = marker?.backup ?? (isSettingPending(evidence) ? evidence.configured : "");
  const stage = stageOf(backup, marker, evidence);
  const { hasStoppedEtcd } = STAGES[stage];
  // Nothing records who granted the access if a restore had no controller to write to, or is of a format before 8b7490b2.
  const mayBeRecordedElsewhere = marker !== undefined && !evidence.members.every(hasKnownRecords);
  const ownsAccess = marker?.grant ?? (hasStoppedEtcd !== "no" && !mayBeRecordedElsewhere);
  // Once its `pulumi up` has succeeded, the restore has started every member again.
  const explainsOutage =
    stage === "onNewDisks" ||
    (marker !== undefined && hasStoppedEtcd === "yes" && evidence.facts.lastRestoreFrom !== backup);
  const mayUpReplaceData = isSettingPending(evidence) && hasStoppedEtcd !== "yes";
  const source = marker?.source ?? backup;
  return { stage, backup, source, marker, ownsAccess, explainsOutage, mayUpReplaceData };
}

/** What `status` advises as the next command, if anything. */
export function safestAction({ stage, marker }: RestoreProgress): "continue" | "abort" | undefined {
  // A stack file can be out of date, so it takes a data disk's record to make a restore the next command, unless
  // continuing has no data to replace.
  if (!marker && stage !== "started" && stage !== "onNewDisks") return undefined;
  // Before the stop, the operator may have cancelled the restore on purpose, and only aborting loses nothing.
  return STAGES[stage].hasStoppedEtcd === "yes" ? "continue" : "abort";
}

/**
 * The time to record for a restore of this backup. One that is continued keeps its time, so that the data that the
 * controllers have built stays valid. One that replaces another has to be the newer, even if this machine's clock is behind.
 */
export function beganMsFor(backup: string, earlier: RestoreProgress, now: Date): number {
  const earlierMs = earlier.marker?.beganMs ?? 0;
  return (earlier.backup === backup && earlierMs) || Math.max(now.getTime(), earlierMs + 1);
}

/** Whether this backup's restore is unfinished, and every controller already has its data. */
export function needsOnlyFinishing(backup: string, restore: RestoreProgress): boolean {
  return backup === restore.backup && STAGES[restore.stage].onContinue === "finish";
}

export function describeProgress({ source, stage }: RestoreProgress): string {
  return `The restore of ${source} ${STAGES[stage].summary}.`;
}

function stageOf(backup: string, marker: Marker | undefined, evidence: RestoreEvidence): Stage {
  const { members } = evidence;
  if (!backup) return "none";
  if (hasStartedOn(backup, evidence)) return "started";
  if (mayHaveStartedOn(backup, evidence)) return "unknown";
  if (hasBegunOnNewDisks(backup, evidence)) return "onNewDisks";
  if (!marker) return stageWithoutMarker(backup, evidence);
  if (serving(members).length === 0) return hasStoppedCluster(evidence) ? "stopped" : "downAnyway";
  return serving(members).every(({ status }) => status.restore.inProgress) ? "begun" : "calledOff";
}

/**
 * One stopped member proves nothing, because an abort may have missed it while the others went on serving. The restore
 * must have stopped a majority, or else every member with data that it could reach.
 */
function hasStoppedCluster({ members, facts: { joins } }: RestoreEvidence): boolean {
  const stopped = reached(members).filter(isStoppedForRestore);
  if (stopped.length === 0) return false;
  if (isMajority(stopped, { members, joins })) return true;
  const records = stopped.map(({ status }) => status.restore.silentAtStart);
  return members
    .filter((member) => !isStoppedForRestore(member))
    .every(({ controller, status }) => {
      if (status?.data === "readable" || status?.data === "unreadable") return false;
      if (records.some((names) => names?.includes(controller.name))) return true;
      // An empty disk without a marker may have lost its data after an abort.
      // Formats before a18383a4 have no record to tell.
      return status?.data === "absent" && (status.restore.inProgress !== null || !records.some(Boolean));
    });
}

/** No crash, reboot or partition disables etcd's unit. It stays disabled if someone starts the member by hand. */
function isStoppedForRestore(member: Surveyed): boolean {
  const { status } = member;
  if (isWaitingToStart(member)) return true;
  return (
    status?.state === "stopped" && status.restore.isEtcdDisabled === true && !status.restore.mayHaveNewWrites
  );
}

/**
 * A restore has no marker if a pull request began it, if the VMs were lost, or in formats before 8b7490b2. Silence alone
 * does not show a stop.
 */
function stageWithoutMarker(backup: string, { facts, members }: RestoreEvidence): Stage {
  if (reached(members).some((member) => member.status.data !== "absent" && !isStoppedForRestore(member)))
    return "requested";
  const haveAllAnswered = members.length > 0 && members.every(({ status }) => status);
  if (!haveAllAnswered && !hasBegunUp(backup, facts)) return "requested";
  return members.every(hasKnownRecords) ? "stopped" : "maybeStopped";
}

/** Whether a `pulumi up` has begun to restore this backup. */
export function hasBegunUp(backup: string, { resources }: StateRecords): boolean {
  return resources.some(({ name }) => isPartOfRestore(name, backup, "limits", "began", "command"));
}

/**
 * Whether that `pulumi up` has left only disks without data of their own. The members and Google overrule the state,
 * because someone may have recreated a disk from a snapshot since.
 */
export function hasBegunOnNewDisks(backup: string, { facts, members, machines }: RestoreEvidence): boolean {
  const hasData =
    withOwnData(members).length > 0 || [...machines.values()].some(({ isDiskCopy }) => isDiskCopy);
  return facts.hasOnlyNewDisks && hasBegunUp(backup, facts) && !hasData;
}

/** The newest marker wins, because a controller may have missed a later restore. */
export function newestMarker(members: readonly Surveyed[]): Marker | undefined {
  return reached(members)
    .flatMap(({ status }) => status.restore.inProgress ?? [])
    .sort((a, b) => (a.beganMs ?? 0) - (b.beganMs ?? 0))
    .at(-1);
}

/** Whether the stack file asks for a restore. `restoreFrom` normally stays set after one has finished. */
export function isSettingPending(evidence: RestoreEvidence): boolean {
  const { configured, facts } = evidence;
  if (configured === "" || includesBackup(facts.restoredBackups, configured)) return false;
  return restoredAfter(configured, evidence) === undefined;
}

/** Whether members have started on this backup. From then on, stopping them or restoring it again would lose writes. */
export function hasStartedOn(backup: string, { facts, members }: RestoreEvidence): boolean {
  const known = [
    facts.lastRestoreFrom,
    ...reached(members).flatMap(({ status }) => status.restore.history),
    // The outputs outlive the disks, and an earlier backup may be restored again once all of those are lost.
    ...(reached(members).some(({ status }) => status.data !== "absent") ? facts.restoredBackups : []),
  ];
  return includesBackup(known, backup);
}

/**
 * No member starts until the restore Command of every controller in that run has replaced its old data. The run has
 * left out the controllers that a failed run has added if that change was reverted. They have the highest indexes.
 */
function mayHaveStartedOn(backup: string, { facts, members }: RestoreEvidence): boolean {
  if (withOwnData(members).length > 0) return false;
  const finished = facts.resources.filter(({ name }) => isPartOfRestore(name, backup, "command")).length;
  const mayBeLeftOut = ({ controller }: Surveyed) =>
    isAddedByFailedRun(controller.name, { members, joins: facts.joins });
  return members.slice(finished).every(mayBeLeftOut) && !members.slice(0, finished).every(hasKnownRecords);
}

/** Whether some members may have started on the unfinished restore's data while others are still waiting to. */
export function mayBePartlyStarted(
  { stage, backup }: RestoreProgress,
  { facts, members }: RestoreEvidence,
): boolean {
  if (stage === "unknown") return members.some(isWaitingToStart);
  if (stage !== "started" || facts.lastRestoreFrom === backup) return false;
  return members.some((member) => !hasKnownRecords(member) || isWaitingToStart(member));
}

/** Whether `pulumi up` has nothing left to do for the restore of this backup. */
export function isApplied(backup: string, { facts, members }: RestoreEvidence): boolean {
  return facts.lastRestoreFrom === backup && serving(members).length === members.length;
}

/** The last backup that was restored, if that has replaced this one. */
export function restoredAfter(backup: string, { facts, members }: RestoreEvidence): string | undefined {
  // The outputs lack a restore whose `pulumi up` has not finished, so the members are asked first.
  const histories = [...reached(members).map(({ status }) => status.restore.history), facts.restoredBackups];
  const newest = histories.find((history) => includesBackup(history, backup))?.at(-1);
  return newest && !includesBackup([newest], backup) ? newest : undefined;
}

/** The backup that this member last started on, or an empty string. */
export function lastRestoredOn({ status }: Reached): string {
  return status.restore.history.at(-1) ?? "";
}

/** Whether a restore has replaced this member's data, and etcd has not started on it yet. */
export function isWaitingToStart({ status }: Surveyed): boolean {
  return Boolean(status?.restore.unstarted);
}

/** The records are on the data disk, so a controller that has not mounted it tells no more than one that is silent. */
export function hasKnownRecords({ status }: Surveyed): boolean {
  return status !== undefined && status.data !== "unknown";
}

/** The members that have data on which etcd has run, even if it can no longer read that data. */
export function withOwnData(members: readonly Surveyed[]): Reached[] {
  return reached(members).filter(
    (member) => ["readable", "unreadable"].includes(member.status.data) && !isWaitingToStart(member),
  );
}
