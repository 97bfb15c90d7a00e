import type { AnswerTo } from "../../client/requests.ts";
import { MAY_BE_LEFTOVERS } from "../../core/plan/dataDisks.ts";
import { listed } from "../../core/plan/messages.ts";
import { type Target, toolCommand } from "../../core/toolCommand.ts";

// The one rule for whether a run may replace the members' data. `restoreFrom` alone is not consent, because it may have
// been set weeks ago and forgotten. Neither is an outage, which is when someone runs `pulumi up` as a repair.

type Answer = AnswerTo<"restore-state">;

/** What a run knows about the restore that its settings ask for, before any VM has changed. */
export interface RestoreRequest {
  readonly backup: string;
  /** The backup that the operator has confirmed to the `restore` command, if that command has started this run. */
  readonly confirmedBackup: string | undefined;
  /** False for a new stack, after the loss of all disks, and for a retry of either that can read its disks. */
  readonly mayLoseData: boolean;
  /** Whether the outputs record a successful run with these disks. */
  readonly isFounded: boolean;
  /** The names of the controllers whose data disk exists. */
  readonly withDisk: readonly string[];
  /** By controller name. Those that did not answer are left out. */
  readonly answers: ReadonlyMap<string, Answer>;
}

/** Says why the run has no consent to replace the data. The list is empty if it has consent, or needs none. */
export function missingConsent(request: RestoreRequest): string[] {
  const { backup, answers } = request;
  if (!request.mayLoseData || request.confirmedBackup === backup) return [];

  // The command has disabled etcd for its own run only. The members may have been started by hand since.
  const marked = [...answers].filter(([, answer]) => hasCommandsMarker(answer));
  if (marked.length > 0)
    return marked.map(
      ([name, { inProgress }]) =>
        `RESTORE_IN_PROGRESS: ${name} records an unfinished \`restore\` command for ${inProgress?.backup}`,
    );

  // No crash, reboot or partition disables etcd's unit, so a disabled unit shows that someone wants the restore.
  const deciding = decidingMembers(request);
  if (!deciding.some(([, { hasData }]) => hasData !== null))
    return ["the data disks may have data, and no member that has data has answered over SSH"];
  return deciding
    .filter(([, { isEtcdDisabled, unstarted }]) => !isEtcdDisabled && unstarted !== backup)
    .map(([name]) => `etcd is not disabled on ${name}`);
}

/** Restored data that is waiting to start is reported as a restore in progress too, but without a time. */
function hasCommandsMarker({ inProgress, unstarted }: Answer): boolean {
  return inProgress !== null && (inProgress.beganMs !== null || inProgress.backup !== unstarted);
}

/**
 * The members that may have data, or all of them if every disk is empty. A VM that a failed attempt has recreated has no
 * unit to disable, so it says no more about the operator's wishes than it did while it was missing.
 */
function decidingMembers({ backup, withDisk, answers }: RestoreRequest): [string, Answer][] {
  const mayHaveData = withDisk.filter((name) => answers.get(name)?.hasData !== false);
  const names = mayHaveData.length > 0 ? mayHaveData : withDisk;
  return [...answers].filter(
    ([name, { hasEtcdUnit, unstarted }]) => names.includes(name) && (hasEtcdUnit || unstarted === backup),
  );
}

/** The error for a run without consent, with the way to keep the data first, because people follow it from the top. */
export function consentRefusal(
  { backup, isFounded, withDisk, answers }: RestoreRequest,
  reasons: readonly string[],
  target: Target,
): string {
  const command = (words: string) => `\`${toolCommand(words, target)}\``;
  const silent = withDisk.filter((name) => !answers.has(name));
  const advice = [
    [...answers.values()].some(({ inProgress }) => inProgress)
      ? `Someone may still be running a restore, so see ${command("status")} first.`
      : "",
    isFounded ? "" : MAY_BE_LEFTOVERS,
    `To keep the data, run ${command("restore --abort")}, and repeat this run. If the abort does not reset restoreFrom, remove that setting yourself.`,
    `To restore this backup, which discards every write that is not in it, run ${command(`restore ${backup}`)}: docs/operate/restore.md#consent`,
    silent.length > 0
      ? `${silent.join(", ")} did not answer, so that command may ask you to start a VM, or to add --ignore-survivors.`
      : "",
  ];
  return listed(
    `restoreFrom: ${backup} would replace the data of all members, but this run has no consent to do that, so no VM was touched:`,
    reasons,
    ...advice.filter(Boolean),
  );
}

/** The error for a `restoreFrom` that a finished restore has left set, in a cluster that has since lost every disk. */
export function leftoverSettingRefusal(backup: string, target: Target): string {
  return [
    `restoreFrom: ${backup} is left over from an earlier restore, and there is probably a newer backup, so no VM was touched.`,
    `To restore the newest backup, run \`${toolCommand("restore latest", target)}\`: docs/operate/restore.md#a-majority-of-the-disks-is-lost`,
    `To restore this one again, which discards every write that is not in it, run \`${toolCommand(`restore ${backup} --again`, target)}\`.`,
  ].join("\n");
}
