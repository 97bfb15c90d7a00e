// The production cluster that the manual's examples show.

import { backupName } from "../../core/etcd/backup.ts";
import { recommendedRelease } from "../../core/etcd/upgrades.ts";
import { HOUR_MS, NOW } from "../unit/cli/health/evidence.ts";

const MIB = 2 ** 20;
export const BUCKET = "my-etcd-backups";
export const VERSION = `${recommendedRelease()}`;

/** Hourly backups, oldest first. The members take turns. */
export const BACKUPS = [2.5, 1.5, 0.5].map((hoursAgo, index) => {
  const time = new Date(NOW.getTime() - hoursAgo * HOUR_MS);
  return `gs://${BUCKET}/${backupName(time, `controller-${index}`, VERSION)}`;
});

/** What every member reports while all is well. */
export const MEMBER = {
  version: VERSION,
  revision: 4_812_907,
  sizeBytes: 212 * MIB,
  inUseBytes: 171 * MIB,
  certificateExpiry: Date.parse("2030-09-14") / 1000,
  backups: { last: "", ageSeconds: 1800, failure: "", isTimerOn: true },
};
