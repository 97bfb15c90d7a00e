/** Scripts match on these IDs, so they never change. docs/operate/findings.md#finding-ids lists them. */
export const FINDING_IDS = [
  "cluster-split",
  "no-quorum",
  "majority-data-lost",
  "restore-unfinished",
  "up-unfinished",
  "access-denied",
  "vm-missing",
  "disk-missing",
  "vm-not-running",
  "member-unreachable",
  "login-refused",
  "host-key-mismatch",
  "member-restarting",
  "member-stopped",
  "member-unhealthy",
  "member-isolated",
  "member-no-data",
  "data-rolled-back",
  "data-unreadable",
  "data-disk-unmounted",
  "path-blocked",
  "data-differs",
  "member-crashed",
  "boot-disk-full",
  "data-disk-full",
  "alarm-nospace",
  "alarm-raised",
  "alarms-unknown",
  "database-over-quota",
  "database-nearly-full",
  "defrag-due",
  "slow-disk",
  "backup-bucket-missing",
  "backup-missing",
  "backup-too-old",
  "backup-failed",
  "backup-timer-off",
  "backup-not-scheduled",
  "backup-overdue",
  "certificate-expiring",
  "ca-expiring",
  "reboot-due",
] as const;

export type FindingId = (typeof FINDING_IDS)[number];

/**
 * From the most to the least urgent:
 *
 * - `critical`: the cluster does not accept writes, or is split.
 * - `warning`: something is wrong, and `verify` fails.
 * - `reminder`: it can wait for a convenient time, and no command fails.
 */
export const SEVERITIES = ["critical", "warning", "reminder"] as const;

/**
 * Something that needs the operator's attention. The advice and the command never contain text from a controller: root
 * on a controller could otherwise trick an operator into running a command.
 */
export interface Finding {
  readonly id: FindingId;
  readonly severity: (typeof SEVERITIES)[number];
  /** The controller's name, unless the finding is about the whole cluster. */
  readonly member?: string;
  /** What it is about, if the ID and the member do not say: a certificate's name. */
  readonly subject?: string;
  readonly problem: string;
  /** What to do. It makes sense with or without the command next to it. */
  readonly advice: string;
  readonly command?: string | undefined;
}

/** Why one member is down. */
export type Diagnosis = Omit<Finding, "severity" | "member">;

/** The advice and the command on one line. */
export function fixOf({ advice, command }: Pick<Finding, "advice" | "command">): string {
  return command ? `Run \`${command}\`. ${advice}` : advice;
}
