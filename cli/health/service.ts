// Whether the cluster as a whole is serving, and how to bring it back if it is not.

import { basename } from "node:path";
import { toolCommand } from "../../core/toolCommand.ts";
import { formatTime } from "../format.ts";
import { isDiskGone, vmsInTheWay } from "../members/machines.ts";
import { countMembers, isMajority } from "../members/membership.ts";
import { namesOf, newestFirst, reached, type Surveyed, serving } from "../members/survey.ts";
import { backToServiceAdvice } from "../restore/advice.ts";
import { describeProgress, hasKnownRecords, STAGES, safestAction } from "../restore/stage.ts";
import { expiredOn } from "./certificates.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";

type Members = Pick<Evidence, "members" | "machines" | "joins" | "now">;

/** The alarms that any member reports, or null if none could list them. */
export function alarmsOf(members: readonly Surveyed[]): string[] | null {
  const lists = reached(members).flatMap(({ status }) => (status.alarms ? [status.alarms] : []));
  return lists.length > 0 ? [...new Set(lists.flat())] : null;
}

/** Who holds the stop lock. An empty string means that it is free, and null that no member could read it. */
export function lockHolderOf(members: readonly Surveyed[]): string | null {
  const holders = reached(members).flatMap(({ status }) => status.lockHolder ?? []);
  return holders.find(Boolean) ?? holders[0] ?? null;
}

/** Null if there is no telling: members that cannot be asked may still have a quorum among themselves. */
export function hasQuorum(evidence: Members): boolean | null {
  const { members, machines } = evidence;
  // Listing the alarms needs a quorum. It still works while a CORRUPT alarm makes every member unhealthy.
  if (serving(members).length > 0 || alarmsOf(members)) return true;
  if (reached(members).some(({ status }) => status.state === "no-quorum")) return false;
  const mayBeRunning = members.filter(({ controller, status }) => {
    const machine = machines.get(controller.name);
    // A member whose certificate has expired cannot be asked, but keeps its connections to the others.
    if (status) return status.state === "unhealthy" && expiredOn(status, evidence.now).length > 0;
    return !machine || machine.vmStatus === "RUNNING";
  });
  return isMajority(mayBeRunning, evidence) ? null : false;
}

/** True only on evidence. The cluster then cannot regain its quorum, and has to be restored. */
export function isMajorityDataLost(evidence: Members): boolean {
  const mayStart = mayHaveData(evidence).filter(({ status }) => !status?.isRolledBack);
  return hasQuorum(evidence) === false && !isMajority(mayStart, evidence);
}

/** Until the first `up` has started etcd, no member has data, and none has lost any. Only a finished `up` records outputs. */
export function isNeverStarted({ members, pendingPhases, recordedExpiry }: Evidence): boolean {
  const hasFinishedOnce = pendingPhases.length === 0 || Object.keys(recordedExpiry).length > 0;
  return (
    !hasFinishedOnce &&
    !reached(members).some(({ status }) => ["readable", "unreadable"].includes(status.data))
  );
}

/** Data that etcd cannot read is no copy, and a disk that could not be examined may be one. */
function mayHaveData({ members, machines }: Members): Surveyed[] {
  return members.filter(
    ({ controller, status }) =>
      ["readable", "unknown"].includes(status?.data ?? "unknown") && !isDiskGone(controller.name, machines),
  );
}

/** A restore in progress explains stopped members, and starting them by hand would interfere with it. */
export function restoreFindings(evidence: Evidence): Finding[] {
  const { restore, target } = evidence;
  if (restore.stage === "none") return [];
  const { onContinue, onAbort, hasStoppedEtcd } = STAGES[restore.stage];
  const safest = safestAction(restore) ?? (needsAbortFirst(evidence) ? "abort" : undefined);
  const toAbort = `abort it with \`${toolCommand("restore --abort", target)}\``;
  const toContinue = `continue it with \`${toolCommand("restore --continue", target)}\``;
  const choices = [
    onAbort !== "refuse" && restore.stage !== "onNewDisks" && `${toAbort} to keep the data`,
    onContinue === "restore" && `${toContinue} to replace the data`,
    onContinue === "finish" && toContinue,
  ].filter(Boolean);
  const action = (safest === "continue" ? choices.reverse() : choices).join(", or ");
  const command = safest && toolCommand(`restore --${safest}`, target);
  const beganMs = restore.marker?.beganMs;
  const caution = restore.mayUpReplaceData
    ? "`pulumi up` from this checkout can replace the data with the backup in restoreFrom if etcd is disabled or every disk is lost, and is refused otherwise. "
    : "";
  const ifItFails =
    safest === "continue" ? backToServiceAdvice(evidence, toolCommand("restore --abort", target)) : [];
  const steps = [`Unless someone is still running the restore, ${action}.`, ...ifItFails].join(" ");
  const finding: Finding = {
    id: "restore-unfinished",
    severity: hasStoppedEtcd !== "no" && hasQuorum(evidence) === false ? "critical" : "warning",
    problem: describeProgress(restore) + (beganMs ? ` It began at ${formatTime(new Date(beganMs))}.` : ""),
    advice: `${caution}${steps} See docs/operate/restore.md#continue-or-abort-a-restore`,
    command,
  };
  return [withConfigFileStep(finding, evidence)];
}

/** The data may have survived the outage, but the `pulumi up` that brings it back is refused while `restoreFrom` is pending. */
function needsAbortFirst(evidence: Evidence): boolean {
  if (!evidence.restore.mayUpReplaceData || isNeverStarted(evidence)) return false;
  return hasQuorum(evidence) === false && mayHaveData(evidence).some((member) => !hasKnownRecords(member));
}

/** `restore` would neither see nor change the `restoreFrom` in a file that `--config-file` names. */
function withConfigFileStep(finding: Finding, { target }: Evidence): Finding {
  if (!target.configFile) return finding;
  const stackFile = `Pulumi.${basename(target.stack ?? "STACK")}.yaml`;
  const step =
    `\`restore\` has no --config-file, so copy ${target.configFile} to ${stackFile} before you run it, and back afterwards. ` +
    `If ${stackFile} exists, save it first.`;
  return { ...finding, advice: `${step} ${finding.advice}` };
}

/** Says why the cluster has no quorum. The members' own findings say how to bring each of them back. */
export function quorumFindings(evidence: Evidence): Finding[] {
  if (hasQuorum(evidence) !== false || evidence.restore.explainsOutage) return [];
  if (isNeverStarted(evidence)) return [];
  if (isMajorityDataLost(evidence)) return [withConfigFileStep(majorityLost(evidence), evidence)];
  const voters = countMembers(evidence);
  const needed = Math.floor(voters / 2) + 1;
  return [
    {
      id: "no-quorum",
      severity: "critical",
      problem: `A quorum needs ${needed} of the ${voters} members. The cluster has no quorum, and accepts no writes. ${whereTheDataIs(evidence)}`,
      advice:
        "Bring the members back, and delete no data disk: docs/operate/member-down.md#a-majority-is-down",
    },
  ];
}

function majorityLost(evidence: Evidence): Finding {
  const { target, bucket } = evidence;
  const finding = {
    id: "majority-data-lost",
    severity: "critical",
    problem: `A majority of the members have lost their data, so the quorum cannot return. ${whereTheDataIs(evidence)}`,
  } as const;
  const holders = mayHaveData(evidence);
  const unexamined = holders.filter(({ status }) => status?.data !== "readable");
  const [newest] = newestFirst(reached(holders));
  if (unexamined.length > 0)
    return {
      ...finding,
      advice: `Bring ${namesOf(unexamined)} back first, then restore from the newest data: docs/operate/restore.md#a-majority-of-the-disks-is-lost`,
    };
  const inTheWay = vmsInTheWay(evidence.machines).map(([name]) => name);
  if (inTheWay.length > 0)
    return {
      ...finding,
      advice: `A restore cannot begin while a VM lacks its data disk. Delete the VM of ${inTheWay.join(", ")}, and check again: docs/operate/restore.md#a-majority-of-the-disks-is-lost`,
    };
  if (newest?.status.isRolledBack && bucket)
    return {
      ...finding,
      advice:
        "That data comes from disk snapshots. Stop the API servers, then restore the newest snapshot or the newest backup, whichever is later: docs/operate/disasters.md#recover-from-disk-snapshots",
      command: toolCommand("backup list", target),
      onlyLooks: true,
    };
  if (newest)
    return {
      ...finding,
      advice: `Stop the API servers, then restore the cluster from ${newest.controller.name}. Writes that it has not received are lost: docs/operate/restore.md#a-majority-of-the-disks-is-lost`,
      command: toolCommand(`restore ${newest.controller.name}`, target),
    };
  const damaged = evidence.members.find(({ status }) => status?.data === "unreadable")?.controller.name;
  if (damaged)
    return {
      ...finding,
      advice:
        `Stop the API servers, then try to restore from ${damaged}, which works if only its write-ahead log is damaged. ` +
        "Otherwise restore a backup with --ignore-survivors: docs/operate/restore.md#a-majority-of-the-disks-is-lost",
      command: toolCommand(`restore ${damaged}`, target),
    };
  return {
    ...finding,
    advice:
      "Stop the API servers, then restore the cluster from a backup. Every write since that backup is lost: docs/operate/restore.md#a-majority-of-the-disks-is-lost",
    command: toolCommand(bucket ? "restore latest" : "restore --help", target),
    onlyLooks: !bucket,
  };
}

function whereTheDataIs(evidence: Members): string {
  const holders = mayHaveData(evidence);
  const damaged = reached(evidence.members).filter(({ status }) => status.data === "unreadable");
  if (holders.length === 0 && damaged.length === 0) return "No member has any data.";
  const confirmed = newestFirst(reached(holders).filter(({ status }) => status.data === "readable"));
  const onDisk = holders.filter(({ controller }) => evidence.machines.get(controller.name)?.hasDisk);
  const withRevisions = confirmed.map(({ controller: { name }, status: { revision } }) =>
    revision === null ? name : `${name} (revision ${revision})`,
  );
  const sentences = [];
  if (confirmed.length > 0)
    sentences.push(`The data still exists on ${new Intl.ListFormat("en-GB").format(withRevisions)}.`);
  if (onDisk.length > 0) sentences.push(`A data disk still exists for ${namesOf(onDisk)}.`);
  if (damaged.length > 0) sentences.push(`etcd cannot read its data on ${namesOf(damaged)}.`);
  return sentences.join(" ");
}
