import { bucketName, DEFAULT_BACKUP_INTERVAL_MINUTES, parseBackup } from "../etcd/backup.ts";
import { integer, text } from "./kinds.ts";
import { type Loss, nothing, observedData } from "./losses.ts";
import { MINUTES } from "./units.ts";

/** Backup and restore settings. */
export const BACKUPS = {
  backupBucket: text({
    default: "",
    description: "Name of an existing Cloud Storage bucket for regular backups.",
    effect: "backups",
    takesAway: lostBackups,
    output: "planned",
    normalize: bucketName,
    pattern: [
      /^([a-z0-9][-_.a-z0-9]{1,220}[a-z0-9])?$/,
      "write the name of a bucket, such as my-etcd-backups",
    ],
  }),
  backupIntervalMinutes: integer({
    default: DEFAULT_BACKUP_INTERVAL_MINUTES,
    description: "Minutes between two backups to backupBucket: 15, 30 or 60.",
    effect: "schedule",
    takesAway: nothing,
    unit: MINUTES,
    check: (minutes, report) => {
      if (![15, 30, 60].includes(minutes)) report(minutes, "use 15, 30 or 60");
    },
  }),
  restoreFrom: text({
    default: "",
    description:
      "gs:// URL of a backup to restore. It replaces the data of all members, once. etcd must be stopped and disabled on all of them.",
    effect: "restore",
    takesAway: observedData,
    check: (address, report) => {
      if (address && !parseBackup(address))
        report(address, "write the URL of a backup, gs://BUCKET/TIME-CONTROLLER-VERSION.db");
    },
  }),
};

function lostBackups(was: string, now: string): Loss | undefined {
  if (!was || was === now) return undefined;
  if (!now) return { summary: "stops the backups", detail: `backupBucket was ${was}, and is no longer set` };
  return {
    summary: "stops the backups to their current bucket",
    detail: `${was} gets no more backups; check that ${now} is yours, and that the VMs can write to it`,
  };
}
