import { SAME_DATA } from "../health/consistency";
import { type Finding, type FindingId, fixOf } from "../health/finding";
import { BOOT_DISK_MIN_FREE_PERCENT, DATA_DISK_MIN_FREE_PERCENT } from "../health/limits";
import { PATHS } from "../health/paths";
import type { LocatedDifference } from "./checks";
import type { Check } from "./checkTable";

export const CLUSTER = "cluster";

type Row = readonly [check: Check, what: string, declared: string];

const SSH: Row = ["reached by SSH", "SSH", "reached"];
const MEMBER: Row = ["health", "endpoint health", "healthy"];
const QUORUM: Row = ["health", "quorum", "a majority of the members is healthy"];
const ALARMS: Row = ["health", "alarms", "none"];
const QUOTA: Row = ["database", "quota in use", "enough room"];
const NEWEST_BACKUP: Row = ["backups", "newest good backup", "recent"];
const BACKUP_TIMER: Row = ["backups", "backup timer", "on"];
const CERTIFICATE: Row = ["expiry", "certificate", "not about to expire"];

/** Where each finding of the health model goes in the table. */
const ROWS: Readonly<Record<FindingId, Row | undefined>> = {
  "cluster-split": ["one cluster", "membership", "one cluster, with one leader"],
  "no-quorum": QUORUM,
  "majority-data-lost": QUORUM,
  "restore-unfinished": QUORUM,
  "up-unfinished": ["brought up", "the last `pulumi up`", "succeeded"],
  "access-denied": ["health", "etcd's authentication", "off, or the members' user has the root role"],
  "vm-missing": SSH,
  "disk-missing": SSH,
  "vm-not-running": SSH,
  "member-unreachable": SSH,
  "login-refused": SSH,
  "host-key-mismatch": SSH,
  "member-restarting": MEMBER,
  "member-stopped": MEMBER,
  "member-unhealthy": MEMBER,
  "member-isolated": MEMBER,
  "member-no-data": MEMBER,
  "data-rolled-back": ["data disk", "origin of the data", "not a copy"],
  "data-unreadable": ["health", "its data", "readable"],
  "data-disk-unmounted": ["data disk", "/var/lib/etcd on the data disk", "mounted"],
  "path-blocked": [PATHS, "new connections between members", "accepted"],
  "data-differs": [SAME_DATA, "data", "the same on every member"],
  "member-crashed": ["crashes", "recent crashes", "none"],
  "boot-disk-full": ["boot disk", "space on the boot disk", `${BOOT_DISK_MIN_FREE_PERCENT} % free or more`],
  "data-disk-full": ["data disk", "space on the data disk", `${DATA_DISK_MIN_FREE_PERCENT} % free or more`],
  "alarm-nospace": ALARMS,
  "alarm-raised": ALARMS,
  "alarms-unknown": ALARMS,
  "database-over-quota": QUOTA,
  "database-nearly-full": QUOTA,
  "defrag-due": ["database", "defragmentation", "not due"],
  // No setting declares a disk's speed.
  "slow-disk": undefined,
  "backup-bucket-missing": ["backups", "backup bucket", "exists"],
  "backup-missing": NEWEST_BACKUP,
  "backup-too-old": NEWEST_BACKUP,
  "backup-overdue": NEWEST_BACKUP,
  "backup-failed": ["backups", "last backup", "succeeded"],
  "backup-timer-off": BACKUP_TIMER,
  "backup-not-scheduled": BACKUP_TIMER,
  "certificate-expiring": CERTIFICATE,
  "ca-expiring": CERTIFICATE,
  "reboot-due": ["reboot", "reboot", "not needed"],
};

/** Presents a finding of the health model as a difference, with the same ID, words and fix as in `status`. */
export function asDifference(finding: Finding): LocatedDifference[] {
  const { id, member, subject, problem, severity } = finding;
  const row = ROWS[id];
  if (!row) return [];
  const [check, what, declared] = row;
  return [
    {
      id,
      where: member ?? CLUSTER,
      check,
      what: subject ? `${what} ${subject}` : what,
      declared,
      found: problem,
      fix: fixOf(finding),
      isReminder: severity === "reminder",
    },
  ];
}
