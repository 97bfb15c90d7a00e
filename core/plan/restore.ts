import { includesBackup, isUpload, parseBackup } from "../etcd/backup.ts";
import { parseVersion } from "../etcd/version.ts";
import type { Settings } from "../settings/index.ts";
import { isFounded } from "./generation.ts";
import { listed } from "./messages.ts";
import type { Observed } from "./observed.ts";

/** The end of the line in which a run announces its restore. The preview guard finds the line by it. */
export const WRITES_LOST = "every write since then is lost";

/**
 * The environment variable in which the `restore` command tells its own `pulumi up` which backup the operator has
 * confirmed. Unlike a setting, it is not stored, so no later run can inherit it.
 */
export const CONFIRMED_BACKUP_VARIABLE = "ETCD_ON_GCE_CONFIRMED_BACKUP";

/** The backups that the stack's outputs list as restored onto the disks that exist now, oldest first. */
export function restoredBackups(observed: Observed): readonly string[] {
  return observed.last && isFounded(observed) ? observed.last.restoredBackups : [];
}

/**
 * Returns the backup that this run restores. Empty if there is none, or if it was already restored onto these disks.
 */
export function pendingBackup(observed: Observed, { restoreFrom }: Settings): string {
  return includesBackup(restoredBackups(observed), restoreFrom) ? "" : restoreFrom;
}

/** Warns of a `restoreFrom` from before a later restore, as in a branch that is out of date. */
export function oldSettingWarnings(observed: Observed, { restoreFrom }: Settings): string[] {
  const restored = restoredBackups(observed);
  const newest = restored.at(-1);
  if (!includesBackup(restored, restoreFrom) || restoreFrom === newest) return [];
  return [
    `restoreFrom: ${restoreFrom} is an old setting. It has been restored before, so this run does not restore it. ` +
      `Remove it, or set it to the last backup that was restored: ${newest}`,
  ];
}

/** Refuses a backup from a different minor version, because a release only reads the data of its own. */
export function restoreProblem(backup: string, { etcdVersion }: Pick<Settings, "etcdVersion">): string {
  const minor = parseBackup(backup)?.version.minor;
  if (minor === undefined || minor === parseVersion(etcdVersion)?.minor) return "";
  return (
    `restoreFrom: got ${JSON.stringify(backup)}, a backup from etcd 3.${minor}, but etcdVersion is ${etcdVersion}; ` +
    `set etcdVersion to a release of 3.${minor}, and change it after the restore`
  );
}

/** Refuses to replace data disks during a restore, which changes all VMs at once before it has read the backup. */
export function restoreOverDisksProblem(replaced: readonly string[]): string {
  return listed(
    "restoreFrom: this run would delete data disks before it has read the backup. Nothing was touched:",
    replaced,
    "Set zones, dataDiskType, diskKmsKey and dataDiskSizeGb to match the existing disks, and change them after the restore. Or restore to a new stack.",
  );
}

export function restoreLine(backup: string): string {
  const when = isUpload(backup)
    ? "the last write in the uploaded copy, however old that is"
    : parseBackup(backup)?.time;
  return `all data is rolled back to ${when}: ${WRITES_LOST}`;
}

/** A new stack has no data to lose, but may have copied `restoreFrom` from another stack by accident. */
export function firstRestoreLine(backup: string): string {
  return `restoreFrom is set, so the new cluster starts with the data of the backup ${backup}`;
}
