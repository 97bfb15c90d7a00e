// What each kind of finding means, and how it relates to the others. order.ts applies these relations.
// Scripts match on the IDs, so they never change. docs/operate/command-line.md#finding-ids lists them.

import { BOOT_DISK_MIN_FREE_PERCENT, DATA_DISK_MIN_FREE_PERCENT } from "../../core/limits.ts";
import type { Row, Trait } from "./finding.ts";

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
  /** The advice that replaces each fix that this finding forbids. Without it, such a fix keeps its advice. */
  readonly meanwhile?: string;
  /** Its advice names the commit to deploy, which is not the deployed one. */
  readonly hasOwnCommit?: true;
  /** A person has to decide something first, and the command of a later finding must not take the place of that step. */
  readonly beginsByHand?: true;
  /** It reports what has happened, and gives way to every fault that lasts. */
  readonly hasEnded?: true;
  /** It fails `verify` because something is unknown, and does not show that anything differs. */
  readonly isNoAnswer?: true;
  /** It only sums up the members' findings, and is not one more fault. */
  readonly isSummary?: true;
  /** The first line of `status` while this finding is critical. */
  readonly verdict?: string;
  /** What `status` says in place of the number of healthy members, which would be misleading. */
  readonly caveat?: string;
}

const when = <const Id extends string>(trait: Trait, ...ids: Id[]) => ids.map((id) => ({ id, trait }));

const NO_QUORUM = ["majority-data-lost", "no-quorum"] as const;
export const NO_LOGIN = ["member-unreachable", "login-refused", "host-key-mismatch"] as const;

const CRASH_LOOP = ["member-crash-loop", "data-disk-read-only"] as const;

/** These say why etcd is not running on a controller, or is not ready. */
const ETCD_IS_DOWN = [
  ...CRASH_LOOP,
  "member-joining",
  "member-restarting",
  "member-stopped",
  "member-unhealthy",
  "member-isolated",
  "member-no-data",
  "data-rolled-back",
  "data-unreadable",
  "data-disk-unmounted",
  "data-disk-stalled",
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
  "wal-missing",
  "cluster-split",
] as const;

/** Each part of a split cluster may have the only copy of some writes, and any change can lose them. */
const NOT_IN_SPLIT = { forbiddenBy: ["cluster-split"] } as const;

/** A member can only join while all the others are healthy and reachable, and it is known whose data is right. */
const REJOIN = {
  forbiddenBy: [
    "cluster-split",
    "vm-missing",
    "vm-not-running",
    ...CRASH_LOOP,
    "member-joining",
    "member-restarting",
    "member-stopped",
    "member-unhealthy",
    "member-isolated",
    "data-unreadable",
    "data-disk-unmounted",
    "data-disk-stalled",
    "path-blocked",
    ...when("no-majority", "data-differs"),
  ],
} as const;

/** A member that has run out of space or trust looks stopped, hung or cut off, depending on the moment. */
const EXPIRED = [...when("ca-expired", "ca-expiring"), ...when("leaf-expired", "certificate-expiring")];
const DISK_FULL = when("no-room", "data-disk-full");

/** These can keep etcd from starting. */
const FAILS_AT_START = [
  "data-disk-full",
  ...EXPIRED,
  ...when("read-at-start", "file-changed"),
  "unit-drop-in",
  "wrong-release",
  "exited-as-removed",
  "certificate-invalid",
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
const CERTIFICATE = {
  row: ["expiry", "certificate", "not about to expire"],
  forbiddenBy: ["cluster-split", ...when("routine", ...UNWELL)],
  verdict: "The cluster accepts NO new connections: its certificates have expired.",
} as const;
const CLOUD_CHANGES = ["cloud-resource-deleted", "cloud-property-differs"] as const;
const BLOCKED_PEERS = when("peer-path", ...CLOUD_CHANGES);

const LEFT_BY_RUN = when("left-by-run", "up-unfinished");

/** The phases repair most differences on a controller, and they fail without a quorum. */
const ON_NODE = {
  followsFrom: LEFT_BY_RUN,
  forbiddenBy: ["cluster-split", ...NO_QUORUM],
} as const;

/** The findings that follow from the evidence that every command gathers. */
const SHARED = {
  "cluster-split": {
    row: ["one cluster", "membership", "one cluster, with one leader"],
    beginsByHand: true,
    verdict: "The cluster is split: clients see different data, depending on the member that they ask.",
    meanwhile: "Leave this as it is until you have saved the data of every part of the split cluster.",
  },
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
    hasOwnCommit: true,
    ...NOT_IN_SPLIT,
  },
  "access-denied": upkeep("health", "etcd's authentication", "off, or the members' user has the root role"),
  "vm-missing": { row: SSH, ...NOT_IN_SPLIT },
  "disk-missing": { row: SSH, ...NOT_IN_SPLIT },
  "vm-not-running": { row: SSH, followsFrom: LEFT_BY_RUN },
  "member-unreachable": { row: SSH, suspects: when("ssh-path", ...CLOUD_CHANGES), isNoAnswer: true },
  "login-refused": { row: SSH, ...NOT_IN_SPLIT },
  "host-key-mismatch": { row: SSH, ...NOT_IN_SPLIT },
  "member-restarting": { row: MEMBER },
  "member-stopped": {
    row: MEMBER,
    followsFrom: DISK_FULL,
    suspects: FAILS_AT_START,
    // The manual has people stop etcd for these, and starting it would undo that step.
    forbiddenBy: [
      "cluster-split",
      ...when(
        "clean-stop",
        "restore-unfinished",
        "majority-data-lost",
        "path-blocked",
        "member-isolated",
        "alarm-raised",
      ),
      ...when("ca-expired", "ca-expiring"),
    ],
  },
  "member-crash-loop": { row: MEMBER, followsFrom: DISK_FULL, suspects: FAILS_AT_START, beginsByHand: true },
  "data-disk-read-only": { row: ["data disk", "the data disk", "writable"], ...NOT_IN_SPLIT },
  "data-disk-stalled": { row: ["data disk", "the data disk", "answers"], ...NOT_IN_SPLIT },
  "member-joining": { row: MEMBER, forbiddenBy: ["cluster-split", "path-blocked", ...NO_QUORUM] },
  "member-unhealthy": {
    row: MEMBER,
    followsFrom: [...EXPIRED, ...DISK_FULL],
    suspects: ["data-disk-full", "certificate-invalid"],
  },
  "member-isolated": {
    row: MEMBER,
    followsFrom: EXPIRED,
    suspects: ["certificate-invalid", ...BLOCKED_PEERS],
    ...NOT_IN_SPLIT,
  },
  "member-no-data": { row: MEMBER, ...REJOIN },
  "wal-missing": {
    row: ["data disk", "write-ahead log", "present"],
    followsFrom: [...LEFT_BY_RUN, "member-no-data", "restore-unfinished"],
    forbiddenBy: [
      "cluster-split",
      "data-differs",
      "data-disk-unmounted",
      "data-disk-stalled",
      "member-joining",
    ],
    caveat: "at least one member has lost its write-ahead log",
  },
  "data-rolled-back": { row: ["data disk", "origin of the data", "not a copy"], ...REJOIN },
  "data-unreadable": {
    row: ["health", "its data", "readable"],
    forbiddenBy: ["cluster-split", "data-differs", "member-joining"],
  },
  "data-disk-unmounted": {
    row: ["data disk", "/var/lib/etcd on the data disk", "mounted"],
    followsFrom: LEFT_BY_RUN,
    suspects: when("disk-attachment", ...CLOUD_CHANGES),
  },
  "path-blocked": {
    row: ["network paths", "new connections between members", "accepted"],
    suspects: BLOCKED_PEERS,
    ...NOT_IN_SPLIT,
    caveat: "some connections to its members are blocked",
  },
  "data-differs": {
    row: ["same data", "data", "the same on every member"],
    caveat: "its members do not have the same data",
    meanwhile:
      "The members' data differs, so do not let this one rejoin yet. It could copy the wrong data: docs/operate/repairs.md#the-members-data-differs",
  },
  "member-crashed": {
    row: ["crashes", "recent crashes", "none"],
    followsFrom: CRASH_LOOP,
    suspects: ["data-disk-full"],
    hasEnded: true,
  },
  "boot-disk-full": {
    row: ["boot disk", "space on the boot disk", `${BOOT_DISK_MIN_FREE_PERCENT} % free or more`],
    beginsByHand: true,
  },
  "data-disk-full": {
    row: ["data disk", "space on the data disk", `${DATA_DISK_MIN_FREE_PERCENT} % free or more`],
    beginsByHand: true,
    ...NOT_IN_SPLIT,
  },
  "alarm-nospace": upkeep(...ALARMS),
  // Corrupt data is a cause of unhealthy members. A full database is not.
  "alarm-raised": { row: ALARMS, beginsByHand: true },
  "alarms-unknown": { ...upkeep(...ALARMS), isNoAnswer: true },
  "database-over-quota": QUOTA,
  "database-nearly-full": QUOTA,
  "defrag-due": upkeep("database", "defragmentation", "not due"),
  // It has no row, because no setting declares a disk's speed.
  "slow-disk": { forbiddenBy: UNWELL },
  "backup-bucket-missing": { ...upkeep("backups", "backup bucket", "exists"), beginsByHand: true },
  "backup-missing": NEWEST_BACKUP,
  "backup-too-old": NEWEST_BACKUP,
  "backup-overdue": NEWEST_BACKUP,
  "backup-failed": {
    ...upkeep("backups", "last backup", "succeeded"),
    suspects: ["backup-bucket-missing", "metadata-rule-missing", ...when("bucket-access", ...CLOUD_CHANGES)],
  },
  "backup-timer-off": BACKUP_TIMER,
  "backup-not-scheduled": BACKUP_TIMER,
  "reports-stopped": {
    ...upkeep("reports", "reports to Cloud Monitoring", "accepted"),
    suspects: ["metadata-rule-missing"],
  },
  "certificate-expiring": { ...CERTIFICATE, followsFrom: when("ca-expired", "ca-expiring") },
  "ca-expiring": CERTIFICATE,
  "client-certificate-replaced": {},
  "clock-differs": { row: ["expiry", "this machine's clock", "the same as the controllers'"] },
  "reboot-due": upkeep("reboot", "reboot", "not needed"),
} as const;

export const ONLY_VERIFY = {
  "wrong-vm": ON_NODE,
  "file-changed": ON_NODE,
  // A restore also disables the unit.
  "unit-state": {
    ...ON_NODE,
    followsFrom: [...LEFT_BY_RUN, ...when("run-state", ...ETCD_IS_DOWN), "restore-unfinished"],
  },
  "unit-drop-in": ON_NODE,
  "wrong-release": ON_NODE,
  "wrong-version": ON_NODE,
  "process-outdated": ON_NODE,
  "certificate-invalid": { ...ON_NODE, followsFrom: [...EXPIRED, ...LEFT_BY_RUN] },
  "certificate-not-served": ON_NODE,
  "metadata-rule-missing": ON_NODE,
  "exited-as-removed": ON_NODE,
  "marked-as-removed": ON_NODE,
  "check-failed": { ...ON_NODE, isNoAnswer: true },
  "member-list-differs": { followsFrom: ["cluster-split", "member-joining", ...LEFT_BY_RUN] },
  "cluster-id-differs": {
    row: ["one cluster", "cluster ID", "the same on every member"],
    followsFrom: ["cluster-split"],
  },
  "leader-differs": {
    row: ["one cluster", "leader", "the same on every member"],
    followsFrom: ["cluster-split"],
  },
  "expiry-unknown": { row: ["expiry", "certificate expiry", "in the stack's outputs"], isNoAnswer: true },
  "cloud-resource-deleted": { followsFrom: when("whole-vm", "vm-missing"), ...NOT_IN_SPLIT },
  "cloud-property-differs": { followsFrom: LEFT_BY_RUN, ...NOT_IN_SPLIT },
  "metadata-differs": { followsFrom: LEFT_BY_RUN, ...NOT_IN_SPLIT },
  "image-missing": {},
  "alert-policy-broken": upkeep("alert policies", "alert policy", "notifies someone about this cluster"),
  "alert-policy-outdated": upkeep("alert policies", "alert policies", "have this release's queries"),
  "alert-channel-broken": upkeep("alert policies", "notification channel", "enabled and verified"),
  "console-forbidden": { row: ["VM properties", "reading the VMs' consoles", "allowed"] },
  "state-refreshed": {
    row: ["brought up", "Pulumi's state", "as the last `pulumi up` left it"],
    ...NOT_IN_SPLIT,
  },
  "state-key-differs": {},
} as const;

export type SharedId = keyof typeof SHARED;
export type FindingId = SharedId | keyof typeof ONLY_VERIFY;

export const CATALOGUE: Readonly<Record<FindingId, Entry<FindingId>>> = { ...SHARED, ...ONLY_VERIFY };

/** The findings that `preview` shows, unless they are only reminders: the outages, and what leads to one. */
export const OUTAGES: readonly FindingId[] = [
  ...UNWELL,
  "data-disk-full",
  "alarm-nospace",
  "alarm-raised",
  "alarms-unknown",
  "database-over-quota",
  "database-nearly-full",
  "certificate-expiring",
  "ca-expiring",
];

/** A VM that has lost its data disk has to be deleted, so nothing else about it is worth repairing. */
export const EXPLAINS_EVERYTHING: FindingId = "disk-missing";

/** Most other fixes run `pulumi up`, which would re-encrypt the state. */
export const ALWAYS_FIRST: FindingId = "state-key-differs";
