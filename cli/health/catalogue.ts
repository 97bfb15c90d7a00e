// What each kind of finding means, and how it relates to the others. order.ts applies these relations.
// Scripts match on the IDs, so they never change. docs/operate/findings.md#finding-ids lists them.

import type { Row, Trait } from "./finding";
import { BOOT_DISK_MIN_FREE_PERCENT, DATA_DISK_MIN_FREE_PERCENT } from "./limits";

/** Another finding's ID. With a trait, the relation holds only if one of the two findings has that trait. */
export type Link<Id> = Id | { readonly id: Id; readonly trait: Trait };

interface Entry<Id> {
  /** Where it goes in the table of `verify`, unless each finding says so. Without a row, `verify` leaves it out. */
  readonly row?: Row;
  /** The findings that explain it, the most direct first. Their fix removes this one too. */
  readonly followsFrom?: readonly Link<Id>[];
  /** The findings that may have caused it. That is not certain, so both are shown, and the suspect comes first. */
  readonly suspects?: readonly Link<Id>[];
  /** While any member has one of these, its fix would be refused, or do harm. */
  readonly forbiddenBy?: readonly Link<Id>[];
  /** Its first step is not a command, and the command of a later finding must not take its place. */
  readonly beginsByHand?: true;
  /** It fails `verify` because something is unknown, and does not show that anything differs. */
  readonly isNoAnswer?: true;
  /** It only sums up the members' findings, and is not one more fault. */
  readonly isSummary?: true;
  /** What `status` says in place of the number of healthy members, which would be misleading. */
  readonly caveat?: string;
}

const when = <const Id extends string>(trait: Trait, ...ids: Id[]) => ids.map((id) => ({ id, trait }));

const NO_QUORUM = ["majority-data-lost", "no-quorum"] as const;
const NO_LOGIN = ["member-unreachable", "login-refused", "host-key-mismatch"] as const;

/** These say why etcd is not running on a controller, or is not ready. */
const ETCD_IS_DOWN = [
  "member-restarting",
  "member-stopped",
  "member-unhealthy",
  "member-isolated",
  "member-no-data",
  "data-rolled-back",
  "data-unreadable",
  "data-disk-unmounted",
  "restore-unfinished",
  ...NO_QUORUM,
] as const;

/** A member is not known to be well, or the members cannot work together. */
const UNWELL = [
  ...ETCD_IS_DOWN,
  ...NO_LOGIN,
  "vm-missing",
  "disk-missing",
  "vm-not-running",
  "path-blocked",
  "data-differs",
] as const;

/** Until every member is well, only a repair comes next. `defrag` and `reboot` would be refused, or do harm. */
const upkeep = (...row: Row) => ({ row, forbiddenBy: UNWELL });

const SSH: Row = ["reached by SSH", "SSH", "reached"];
const MEMBER: Row = ["health", "endpoint health", "healthy"];
const QUORUM: Row = ["health", "quorum", "a majority of the members is healthy"];
const ALARMS: Row = ["health", "alarms", "none"];
const QUOTA = upkeep("database", "quota in use", "enough room");
const NEWEST_BACKUP = upkeep("backups", "newest good backup", "recent");
const BACKUP_TIMER = upkeep("backups", "backup timer", "on");
const CERTIFICATE: Row = ["expiry", "certificate", "not about to expire"];
const CLOUD_CHANGES = ["cloud-resource-deleted", "cloud-property-differs"] as const;
const BLOCKED_PEERS = when("peer-path", ...CLOUD_CHANGES);

/** The phases repair most differences on a controller, and they fail without a quorum. */
const ON_NODE = { followsFrom: when("left-by-run", "up-unfinished"), forbiddenBy: NO_QUORUM } as const;

/** The findings that follow from the evidence that every command gathers. */
const SHARED = {
  "cluster-split": { row: ["one cluster", "membership", "one cluster, with one leader"], beginsByHand: true },
  "no-quorum": { row: QUORUM, isSummary: true },
  "majority-data-lost": { row: QUORUM },
  "restore-unfinished": { row: QUORUM },
  "up-unfinished": {
    row: ["brought up", "the last `pulumi up`", "succeeded"],
    suspects: when(
      "fixed-by-hand",
      "file-changed",
      "unit-state",
      "unit-drop-in",
      "metadata-rule-missing",
      "exited-as-removed",
      "marked-as-removed",
      "member-list-differs",
    ),
    beginsByHand: true,
  },
  "access-denied": upkeep("health", "etcd's authentication", "off, or the members' user has the root role"),
  "vm-missing": { row: SSH },
  "disk-missing": { row: SSH },
  "vm-not-running": { row: SSH },
  "member-unreachable": { row: SSH, suspects: when("ssh-path", ...CLOUD_CHANGES), isNoAnswer: true },
  "login-refused": { row: SSH },
  "host-key-mismatch": { row: SSH },
  "member-restarting": { row: MEMBER },
  "member-stopped": {
    row: MEMBER,
    suspects: [
      ...when("read-at-start", "file-changed"),
      "unit-drop-in",
      "wrong-release",
      "exited-as-removed",
      "certificate-invalid",
    ],
  },
  "member-unhealthy": { row: MEMBER, suspects: ["certificate-invalid"] },
  "member-isolated": { row: MEMBER, suspects: ["certificate-invalid", ...BLOCKED_PEERS] },
  "member-no-data": { row: MEMBER },
  "data-rolled-back": { row: ["data disk", "origin of the data", "not a copy"] },
  "data-unreadable": { row: ["health", "its data", "readable"] },
  "data-disk-unmounted": {
    row: ["data disk", "/var/lib/etcd on the data disk", "mounted"],
    followsFrom: ON_NODE.followsFrom,
    suspects: when("disk-attachment", ...CLOUD_CHANGES),
  },
  "path-blocked": {
    row: ["network paths", "new connections between members", "accepted"],
    suspects: BLOCKED_PEERS,
    caveat: "some connections to its members are blocked",
  },
  "data-differs": {
    row: ["same data", "data", "the same on every member"],
    caveat: "its members do not have the same data",
  },
  "member-crashed": upkeep("crashes", "recent crashes", "none"),
  "boot-disk-full": {
    row: ["boot disk", "space on the boot disk", `${BOOT_DISK_MIN_FREE_PERCENT} % free or more`],
  },
  "data-disk-full": {
    row: ["data disk", "space on the data disk", `${DATA_DISK_MIN_FREE_PERCENT} % free or more`],
  },
  "alarm-nospace": upkeep(...ALARMS),
  // Corrupt data is a cause of unhealthy members. A full database is not.
  "alarm-raised": { row: ALARMS },
  "alarms-unknown": { ...upkeep(...ALARMS), isNoAnswer: true },
  "database-over-quota": QUOTA,
  "database-nearly-full": QUOTA,
  "defrag-due": upkeep("database", "defragmentation", "not due"),
  // It has no row, because no setting declares a disk's speed.
  "slow-disk": { forbiddenBy: UNWELL },
  "backup-bucket-missing": upkeep("backups", "backup bucket", "exists"),
  "backup-missing": NEWEST_BACKUP,
  "backup-too-old": NEWEST_BACKUP,
  "backup-overdue": NEWEST_BACKUP,
  "backup-failed": {
    ...upkeep("backups", "last backup", "succeeded"),
    suspects: ["metadata-rule-missing", ...when("bucket-access", ...CLOUD_CHANGES)],
  },
  "backup-timer-off": BACKUP_TIMER,
  "backup-not-scheduled": BACKUP_TIMER,
  "certificate-expiring": { row: CERTIFICATE, forbiddenBy: when("routine", ...UNWELL) },
  "ca-expiring": upkeep(...CERTIFICATE),
  "reboot-due": upkeep("reboot", "reboot", "not needed"),
} as const;

export const ONLY_VERIFY = {
  "wrong-vm": ON_NODE,
  "file-changed": ON_NODE,
  // A restore also disables the unit.
  "unit-state": {
    ...ON_NODE,
    followsFrom: [...ON_NODE.followsFrom, ...when("run-state", ...ETCD_IS_DOWN), "restore-unfinished"],
  },
  "unit-drop-in": ON_NODE,
  "wrong-release": ON_NODE,
  "wrong-version": ON_NODE,
  "process-outdated": ON_NODE,
  "certificate-invalid": ON_NODE,
  "certificate-not-served": ON_NODE,
  "metadata-rule-missing": ON_NODE,
  "wal-missing": {
    ...ON_NODE,
    followsFrom: [...ON_NODE.followsFrom, "member-no-data", "restore-unfinished"],
  },
  "exited-as-removed": ON_NODE,
  "marked-as-removed": ON_NODE,
  "check-failed": { ...ON_NODE, isNoAnswer: true },
  "member-list-differs": { followsFrom: ["cluster-split", ...ON_NODE.followsFrom] },
  "cluster-id-differs": {
    row: ["one cluster", "cluster ID", "the same on every member"],
    followsFrom: ["cluster-split"],
  },
  "leader-differs": {
    row: ["one cluster", "leader", "the same on every member"],
    followsFrom: ["cluster-split"],
  },
  "expiry-unknown": { row: ["expiry", "certificate expiry", "in the stack's outputs"], isNoAnswer: true },
  "client-certificate-replaced": {},
  "cloud-resource-deleted": { followsFrom: when("whole-vm", "vm-missing") },
  "cloud-property-differs": {},
  "metadata-differs": {},
  "image-missing": {},
  "state-refreshed": { row: ["brought up", "Pulumi's state", "as the last `pulumi up` left it"] },
  "state-key-differs": {},
} as const;

export type SharedId = keyof typeof SHARED;
export type FindingId = SharedId | keyof typeof ONLY_VERIFY;

export const CATALOGUE: Readonly<Record<FindingId, Entry<FindingId>>> = { ...SHARED, ...ONLY_VERIFY };

/** A VM that has lost its data disk has to be deleted, so nothing else about it is worth repairing. */
export const EXPLAINS_EVERYTHING: FindingId = "disk-missing";

/** Most other fixes run `pulumi up`, which would re-encrypt the state. */
export const ALWAYS_FIRST: FindingId = "state-key-differs";
