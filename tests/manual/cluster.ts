// The production cluster that the manual's examples show.

import { backupAt } from "../unit/cli/health/evidence";

const MIB = 2 ** 20;
export const BUCKET = "my-etcd-backups";

/** Hourly backups, oldest first. The members take turns. */
export const BACKUPS = [2.5, 1.5, 0.5].map((hoursAgo, index) =>
  backupAt(hoursAgo, `controller-${index}`, `gs://${BUCKET}`),
);

/** What every member reports while all is well. */
export const MEMBER = {
  revision: 4_812_907,
  sizeBytes: 212 * MIB,
  inUseBytes: 171 * MIB,
  certificateExpiry: Date.parse("2030-09-14") / 1000,
  backups: { last: "", ageSeconds: 1800, failure: "", isTimerOn: true },
};
