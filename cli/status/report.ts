import type { MemberStatus } from "../../client/requests.ts";
import { backupTime } from "../../core/etcd/backup.ts";
import { newestBackup } from "../health/backups.ts";
import type { SharedId } from "../health/catalogue.ts";
import { describeExpiry, expiries } from "../health/certificates.ts";
import { isInCrashLoop } from "../health/crashes.ts";
import { isDefragDue } from "../health/database.ts";
import type { Evidence } from "../health/evidence.ts";
import { fixOf } from "../health/finding.ts";
import { assess } from "../health/health.ts";
import type { Ordered } from "../health/order.ts";
import { alarmsOf, hasQuorum, lockHolderOf } from "../health/service.ts";
import { reached, type Surveyed } from "../members/survey.ts";

const HEALTH = {
  serving: "healthy",
  stopped: "stopped",
  "no-quorum": "no quorum",
  unhealthy: "unhealthy",
} as const;

interface BackupReport {
  readonly address: string;
  readonly time: string;
}

/** One member in `status --format json`. Null means unknown. Times are RFC 3339. */
export interface MemberReport {
  readonly name: string;
  /** etcd's member ID, in hex. */
  readonly id: string | null;
  readonly zone: string | null;
  readonly health: (typeof HEALTH)[keyof typeof HEALTH] | "unreachable";
  /** systemd keeps restarting etcd. `health` is then only its state at this moment. */
  readonly isInCrashLoop: boolean | null;
  /** Google's status of the VM, or `MISSING`. Google is only asked if the member is unreachable or its disk is not mounted. */
  readonly vmStatus: string | null;
  /** Whether the data disk exists. Null whenever `vmStatus` is. */
  readonly hasDisk: boolean | null;
  /** True for unreadable data too. */
  readonly hasData: boolean | null;
  readonly data: MemberStatus["data"];
  readonly role: MemberStatus["role"];
  readonly version: string | null;
  readonly revision: number | null;
  readonly sizeBytes: number | null;
  readonly inUseBytes: number | null;
  readonly quotaBytes: number | null;
  readonly isDefragDue: boolean | null;
  /** The 99th percentile of its WAL fsync times since etcd started, and how many there were. */
  readonly walFsyncP99Ms: number | null;
  readonly walFsyncSamples: number | null;
  /** The member's own record. Only `ok` means that its last backup succeeded and its timer is on. */
  readonly backups: "ok" | "none yet" | "failed" | "timer off" | "not set up" | null;
  readonly lastBackup: BackupReport | null;
  /** When its certificate or that certificate's CA expires, whichever is first. */
  readonly certificateExpiry: string | null;
}

/** A finding in `status --format json`, with its advice and its command joined in `fix`. */
export interface Notice
  extends Pick<
    Ordered,
    | "severity"
    | "member"
    | "subject"
    | "problem"
    | "advice"
    | "command"
    | "finalCommand"
    | "deploys"
    | "isConsequence"
    | "isOnHold"
    | "holdReason"
  > {
  readonly id: SharedId;
  readonly fix: string;
}

/** What `status --format json` prints. Null means that the controllers that answered cannot tell. */
export interface StatusReport {
  readonly acceptsWrites: boolean | null;
  /** Every member is healthy, can be reached and agrees with the others, and the cluster accepts writes. */
  readonly isHealthy: boolean;
  readonly hasQuorum: boolean | null;
  readonly alarms: readonly string[] | null;
  /** Who holds the stop lock. An empty string means that it is free. */
  readonly lockHolder: string | null;
  /** Null if backups are not set up. Unless `isChecked`, `newest` comes from the members' records, not from the bucket. */
  readonly backups: {
    readonly bucket: string;
    readonly isChecked: boolean;
    readonly newest: BackupReport | null;
  } | null;
  /** The certificate or CA that expires first. */
  readonly firstExpiry: { readonly of: string; readonly time: string } | null;
  readonly members: readonly MemberReport[];
  /** In the order in which to deal with them. */
  readonly notices: readonly Notice[];
  /** What could not be checked, each with the reason. */
  readonly unchecked: Evidence["unchecked"];
  readonly nextCommand: string | null;
}

export function statusReport(evidence: Evidence): StatusReport {
  const { members, bucket, unchecked } = evidence;
  const health = assess(evidence);
  const [first] = expiries(evidence);
  return {
    acceptsWrites: health.acceptsWrites,
    isHealthy: health.isHealthy,
    hasQuorum: hasQuorum(evidence),
    alarms: alarmsOf(members),
    lockHolder: lockHolderOf(members),
    backups: bucket
      ? {
          bucket: bucket.name,
          isChecked: bucket.contents !== "not checked",
          newest: backupReport(newestBackup(evidence)?.address),
        }
      : null,
    firstExpiry: first ? { of: describeExpiry(first), time: first.time.toISOString() } : null,
    members: members.map((member) => memberReport(member, evidence)),
    notices: health.findings.map(asNotice),
    unchecked,
    nextCommand: health.nextCommand ?? null,
  };
}

function asNotice(finding: Ordered): Notice {
  const {
    id,
    severity,
    member,
    subject,
    problem,
    advice,
    command,
    finalCommand,
    deploys,
    isConsequence,
    isOnHold,
  } = finding;
  return {
    id: id as SharedId,
    severity,
    member,
    subject,
    problem,
    advice,
    command,
    finalCommand,
    deploys,
    isConsequence,
    isOnHold,
    holdReason: finding.holdReason,
    fix: fixOf(finding),
  };
}

function memberReport({ controller, status }: Surveyed, evidence: Evidence): MemberReport {
  const { name } = controller;
  const machine = evidence.machines.get(name);
  const listedIds = reached(evidence.members).map((other) => other.status.memberIds?.[name]);
  const data = machine?.hasDisk === false ? "absent" : (status?.data ?? "unknown");
  const ends = [status?.certificateExpiry, status?.caExpiry].flatMap((end) => end ?? []);
  return {
    name,
    id: status?.memberIds?.[name] ?? listedIds.find(Boolean) ?? null,
    zone: controller.zone || machine?.zone || null,
    health: status ? HEALTH[status.state] : "unreachable",
    isInCrashLoop: status ? isInCrashLoop(status) : null,
    vmStatus: machine ? (machine.vmStatus ?? "MISSING") : null,
    hasDisk: machine?.hasDisk ?? null,
    hasData: !status || data === "unknown" ? null : data !== "absent",
    data,
    role: status?.role ?? null,
    version: status?.version || null,
    revision: status?.revision ?? null,
    sizeBytes: status?.sizeBytes ?? null,
    inUseBytes: status?.inUseBytes ?? null,
    quotaBytes: status?.quotaBytes || null,
    isDefragDue: status ? isDefragDue(status) : null,
    walFsyncP99Ms: status?.walFsync?.p99Ms ?? null,
    walFsyncSamples: status?.walFsync?.samples ?? null,
    backups: evidence.bucket ? backupsOf(status?.backups) : "not set up",
    lastBackup: backupReport(status?.backups?.last),
    certificateExpiry: ends.length > 0 ? new Date(Math.min(...ends) * 1000).toISOString() : null,
  };
}

function backupReport(address = ""): BackupReport | null {
  const time = backupTime(address);
  return time ? { address, time: time.toISOString() } : null;
}

function backupsOf(backups: MemberStatus["backups"] | undefined): MemberReport["backups"] {
  if (!backups) return null;
  if (backups.failure) return "failed";
  if (!backups.isTimerOn) return "timer off";
  return backups.last ? "ok" : "none yet";
}
