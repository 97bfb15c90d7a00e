// Whether the cluster has a recent backup, and whether each member makes its own.

import { isDeepStrictEqual } from "node:util";
import { shellQuote } from "../../core/controller/shell.ts";
import { backupSource, backupTime, WRITER_ROLE } from "../../core/etcd/backup.ts";
import { backupAgeLimitMs, CLOCK_SKEW_MS, memberBackupAgeLimitMs } from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { UNDELETE_DOCS } from "../backups/undelete.ts";
import { formatRelative, formatTime } from "../format.ts";
import { namesOf, type Reached, reached } from "../members/survey.ts";
import type { Bucket, Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";
import { convergeAgain } from "./memberData.ts";

const DOCS = "docs/operate/backup.md#when-a-backup-fails";

/** How remote/host/storage.py records that Cloud Storage has answered with HTTP 403. The text dates from format 9ceef1f. */
const ACCESS_DENIED = /^STORAGE_REFUSED: .*: 403 /;

interface FailureKind {
  readonly code: string;
  /** The service account that Cloud Storage has denied access to, if that is the cause. */
  readonly deniedAccount: string | undefined;
}

export interface Backup {
  readonly address: string;
  readonly time: Date;
}

/** The newest of the cluster's own backups in the bucket. If the bucket was not checked, the members' records stand in. */
export function newestBackup(evidence: Evidence): Backup | undefined {
  // A backup from a clock that was far ahead would look recent for as long as it exists.
  return ownBackups(evidence).find(({ time }) => time.getTime() <= evidence.now.getTime() + CLOCK_SKEW_MS);
}

/** The newest first. */
function ownBackups({ bucket, members }: Evidence): Backup[] {
  if (!bucket || bucket.contents === "missing") return [];
  const addresses =
    bucket.contents === "not checked"
      ? reached(members).map(({ status }) => status.backups?.last ?? "")
      : bucket.contents.map(({ address }) => address);
  // The index is left out, because a controller that has since been removed may have made the newest backup.
  const withoutIndex = (controller = "") => controller.replace(/\d+$/, "");
  // Folders hold what `restore` has uploaded, and a shared bucket holds other clusters' backups.
  const isOwn = (address: string) =>
    address.slice(0, address.lastIndexOf("/")) === `gs://${bucket.name}` &&
    withoutIndex(backupSource(address)) === withoutIndex(members[0]?.controller.name);
  return addresses
    .filter(isOwn)
    .flatMap((address) => {
      const time = backupTime(address);
      return time ? [{ address, time }] : [];
    })
    .sort((a, b) => b.time.getTime() - a.time.getTime());
}

export function backupFindings(evidence: Evidence): Finding[] {
  const { bucket, members } = evidence;
  if (!bucket) return [];
  const ofCluster = clusterFindings(bucket, evidence);
  const ofMembers = reached(members).flatMap((member) => ownBackupFindings(member, bucket, evidence));
  // When all backups have stopped, one line says so. A failure or a stopped timer comes first, because it is the cause.
  return [...ofMembers.filter(({ id }) => id !== "backup-overdue" || ofCluster.length === 0), ...ofCluster];
}

function clusterFindings(bucket: Bucket, evidence: Evidence): Finding[] {
  const { members, now, target } = evidence;
  if (bucket.contents === "missing")
    return [
      {
        id: "backup-bucket-missing",
        problem: `The backup bucket gs://${bucket.name} does not exist.`,
        advice: `If it was deleted recently, recover it with \`gcloud storage restore\`, which a new bucket of that name would prevent. Otherwise create it, or correct backupBucket: ${UNDELETE_DOCS}`,
      },
    ];
  // A member that did not answer may have made the newest backup.
  if (bucket.contents === "not checked" && reached(members).length < members.length) return [];
  const newest = newestBackup(evidence);
  if (newest && now.getTime() - newest.time.getTime() <= backupAgeLimitMs(bucket.intervalMinutes)) return [];
  const [ahead] = newest ? [] : ownBackups(evidence);
  if (ahead)
    return [
      {
        id: "backup-missing",
        problem: `Every backup in gs://${bucket.name} is dated in the future, the newest ${formatTime(ahead.time)}.`,
        advice: `Check this machine's clock. If that is right, a controller's clock was wrong, so make a new backup: ${DOCS}`,
      },
    ];
  const none =
    bucket.contents === "not checked"
      ? `No member has a record of a backup in gs://${bucket.name}.`
      : `There is no backup of this cluster in gs://${bucket.name}.`;
  const undelete =
    newest || bucket.contents === "not checked"
      ? ""
      : `If backups were deleted recently, \`gcloud storage restore\` can recover them (${UNDELETE_DOCS}). `;
  return [
    {
      id: newest ? "backup-too-old" : "backup-missing",
      problem: newest
        ? `The newest backup was made ${formatRelative(newest.time, now)}. One is due every ${bucket.intervalMinutes} minutes.`
        : none,
      advice: `${undelete}If a new backup fails, its error says why: ${DOCS}`,
      command: toolCommand("backup", target),
    },
  ];
}

function ownBackupFindings(member: Reached, bucket: Bucket, evidence: Evidence): Finding[] {
  const { name } = member.controller;
  const { backups } = member.status;
  const { target, members, pendingPhases } = evidence;
  if (!backups) {
    // An unfinished `up` has its own finding, and may not have reached this member yet.
    if (pendingPhases.length > 0) return [];
    return [
      {
        member: name,
        id: "backup-not-scheduled",
        problem: `${name} has no record of a backup schedule.`,
        advice: "Its converge phase sets the schedule up again.",
        command: convergeAgain(name, evidence),
        deploys: true,
      },
    ];
  }

  const findings: Finding[] = [];
  if (backups.failure) findings.push({ member: name, ...diagnoseFailure(member, bucket, evidence) });
  if (!backups.isTimerOn)
    findings.push({
      member: name,
      id: "backup-timer-off",
      problem: `The backup timer on ${name} is off.`,
      advice: "Until the timer is on again, this member misses its turns.",
      command: toolCommand(`ssh ${name} sudo systemctl enable --now etcd-backup.timer`, target),
    });
  const isOverdue =
    backups.ageSeconds * 1000 >= memberBackupAgeLimitMs(bucket.intervalMinutes, members.length);
  if (isOverdue && findings.length === 0)
    findings.push({
      member: name,
      id: "backup-overdue",
      problem: `${name} has missed its turns to make a backup: none for ${Math.floor(backups.ageSeconds / 3600)} hours.`,
      advice: `Its journal says why. Once the cause is fixed, a new backup on that member clears this: ${DOCS}`,
      command: toolCommand(`ssh ${name} sudo journalctl -u etcd-backup -n 30`, target),
      onlyLooks: true,
      finalCommand: toolCommand(`backup --on ${name}`, target),
    });
  return findings;
}

/** Members whose backups have failed in the same way share one text and one command, which the screens show once. */
function diagnoseFailure(member: Reached, bucket: Bucket, { members, now, target }: Evidence): Finding {
  const kind = failureKindOf(member, bucket);
  const alike = reached(members).filter((other) => isDeepStrictEqual(failureKindOf(other, bucket), kind));
  const [latest] = alike
    .flatMap(({ status }) => status.backups ?? [])
    .sort((a, b) => (b.failureTime ?? 0) - (a.failureTime ?? 0));
  const { failure = "", failureTime } = latest ?? {};
  const time = failureTime ? new Date(failureTime * 1000) : undefined;
  const when = time
    ? `${alike.length > 1 ? ", most recently" : ""} ${formatRelative(time, now)}, at ${formatTime(time)}`
    : "";
  const failed = (reason: string) => `The last backup on ${namesOf(alike)} failed${when}: ${reason}`;
  const backups = alike.map(({ controller }) => toolCommand(`backup --on ${controller.name}`, target));
  if (!kind.deniedAccount)
    return {
      id: "backup-failed",
      problem: failed(failure),
      advice: `If the cause has passed or is fixed, a new backup on ${alike.length > 1 ? "each" : "that"} member clears this: ${DOCS}`,
      command: backups.join(" && "),
    };
  const flags = [
    `gs://${bucket.name}`,
    `--role=${WRITER_ROLE}`,
    `--member=serviceAccount:${kind.deniedAccount}`,
  ];
  // Without `--condition`, gcloud refuses to change a policy that has a conditional binding.
  const grant = `gcloud storage buckets add-iam-policy-binding ${flags.map(shellQuote).join(" ")} --condition=None`;
  return {
    id: "backup-failed",
    // The record ends with the controller's own version of the grant.
    problem: failed(failure.replace(/\. To grant access: .*/, "")),
    advice: `The VM's service account needs the role ${WRITER_ROLE} on the bucket, and a new backup then clears this. Skip the grant if someone has made it already. It takes a few minutes to propagate, so repeat a backup that is still denied: ${DOCS}`,
    command: [grant, ...backups].join(" && "),
  };
}

/** A failure's text names its own backup, so two failures are compared by the error code with which they begin. */
function failureKindOf({ controller, status }: Reached, { writers }: Bucket): FailureKind {
  const failure = status.backups?.failure ?? "";
  return {
    code: /^[A-Z_]+:/.exec(failure)?.[0] ?? failure,
    deniedAccount: ACCESS_DENIED.test(failure) ? writers[controller.name] : undefined,
  };
}
