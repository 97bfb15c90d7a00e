// Every limit by which the commands and the alerts judge a cluster.

const MINUTE_MS = 60_000;
export const DAY_MS = 24 * 60 * MINUTE_MS;

/** Clocks that differ by up to this much count as the same. A survey of the controllers takes less time. */
export const CLOCK_SKEW_MS = 10 * MINUTE_MS;

/** A database whose file takes this share of the quota, or more, is nearly full. */
export const NEARLY_FULL_PERCENT = 80;

/** The thresholds at which OpenShift defragments. Below them, etcd soon reuses the space. */
export const DEFRAG_UNUSED_PERCENT = 45;
export const DEFRAG_SIZE_BYTES = 100 * 2 ** 20;

/** A disk is nearly full when less than this share of its space, or of its inodes, is free. */
export const BOOT_DISK_MIN_FREE_PERCENT = 10;
export const DATA_DISK_MIN_FREE_PERCENT = 5;

/** Hashing delays a member's writes, and the delay grows with the data: docs/develop/performance.md#hashing */
export const MAX_HASHED_BYTES = 600 * 2 ** 20;

/** From this many recent crashes on, a member is expected to crash again. */
export const REPEATED_CRASHES = 2;

/** A running member is in a crash loop after this many failures, each within the interval of the one before. */
export const CRASH_LOOP_FAILURES = 3;
/** Less than the ten minutes after which systemd ends a start that is only waiting for a quorum. */
export const CRASH_LOOP_MAX_INTERVAL_S = 300;

/** From this many missed reports on, an alert is about to fire. The earliest one takes six, and two minutes more. */
export const MISSED_REPORTS = 3;

/** A new grant takes up to 7 minutes to propagate, so reports that have failed for less than this may recover by themselves. */
export const REPORTS_FAILING_MS = 15 * MINUTE_MS;

/** etcd's own advice for the 99th percentile of WAL fsync times: https://etcd.io/docs/v3.5/faq/ */
export const SLOW_FSYNC_MS = 10;

/** With fewer samples, a handful of slow writes during etcd's start would decide the 99th percentile. */
export const MIN_FSYNC_SAMPLES = 1000;

/** A reboot that has been due for this long causes an alert. */
export const REBOOT_OVERDUE_DAYS = 30;

/** The same as the default of `certEarlyRenewalHours`, so that `pulumi up` renews a certificate once it is reported. */
export const EXPIRY_NOTICE_DAYS = 30;

/** By default, `verify` fails for a certificate that expires this soon. A weekly run renews it earlier, unless `certEarlyRenewalHours` was lowered. */
export const EXPIRY_DRIFT_DAYS = 21;

/**
 * How long before a replaced certificate expires its reminder begins. Nobody can dismiss the reminder, so without this
 * limit one change of a ten-year certificate would show it for the rest of the cluster's life.
 */
export const REPLACED_NOTICE_DAYS = 365;

/**
 * The age at which the cluster's newest backup is too old. It allows for one member that misses its turn, and for the
 * hour that the next backup may take to finish.
 */
export function backupAgeLimitMs(intervalMinutes: number): number {
  return (2 * intervalMinutes + 60) * MINUTE_MS;
}

/**
 * The age at which one member's own last backup is too old. The members take turns, and the rotation starts again at
 * midnight, so a member can wait up to two rounds for its turn.
 */
export function memberBackupAgeLimitMs(intervalMinutes: number, memberCount: number): number {
  return 2 * memberCount * intervalMinutes * MINUTE_MS + backupAgeLimitMs(intervalMinutes);
}
