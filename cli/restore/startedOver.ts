// A `pulumi up` after the loss of a cluster creates an empty one, whose backups are then the newest. What they contain
// proves nothing, because a rolling change or an API server writes keys at once. So this goes by where the data came from.

import { backupTime, type Origin, type OriginMarker } from "../../core/etcd/backup.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { bucketOf, type StoredBackup } from "../backups/storage.ts";
import { formatSize, formatTime } from "../format.ts";
import { reached } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import { commandFor } from "./advice.ts";
import type { RestoreContext } from "./context.ts";
import { areOfOneCluster } from "./latest.ts";
import { hasStartedOn } from "./stage.ts";

/** A time at which the cluster started empty, and its last backup from before then. */
interface StartOver {
  readonly time: Date;
  readonly before: StoredBackup;
}

/**
 * Refuses `latest` if it means a cluster that has started over, and has not been restored since. A dry run only warns.
 *
 * @param backups this cluster's backups, oldest first.
 */
export async function refuseIfStartedOver(
  backups: readonly StoredBackup[],
  context: RestoreContext,
): Promise<void> {
  const { options } = context;
  const starts = await emptyStartsBeforeLatest(backups, context);
  const [latest, last] = [backups.at(-1), starts.at(-1)];
  if (!latest || !last) return;
  const offer = (what: string, { address, sizeBytes }: StoredBackup) =>
    `To restore ${what} (${formatSize(sizeBytes)}), run: ${commandFor(address, context)}`;
  const problem = [
    `the newest backup is of a cluster that started empty at ${formatTime(last.time)}, and the bucket has older backups.`,
    ...starts.map(({ time, before }) =>
      offer(`the last backup before the empty start at ${formatTime(time)}`, before),
    ),
    offer("the newest backup anyway", latest),
    `\`${toolCommand(`backup list --bucket ${bucketOf(latest.address)}`, options)}\` shows all backups.`,
  ].join("\n");
  if (!options.dryRun) throw new Error(`nothing was changed: ${problem}`);
  progress(`warning: ${problem}`);
}

/** The empty starts that separate the newest of these backups from older data. */
export async function emptyStartsBeforeLatest(
  backups: readonly StoredBackup[],
  context: RestoreContext,
): Promise<StartOver[]> {
  const latest = backups.at(-1);
  // Someone has already chosen a backup that has been restored.
  if (!latest || hasStartedOn(latest.address, context)) return [];
  const bucket = bucketOf(latest.address);
  const markers = (await context.storage.markers(bucket)).filter(({ backup }) =>
    areOfOneCluster(backup, latest.address),
  );
  const origins = [...markers, ...originInState(bucket, markers, context)].sort(
    (a, b) => a.time.getTime() - b.time.getTime(),
  );
  return startsBefore(latest, backups, origins);
}

/** Oldest first. There are several if the backup before an empty start is itself of a cluster that had started over. */
function startsBefore(
  backup: StoredBackup,
  backups: readonly StoredBackup[],
  origins: readonly Origin[],
): StartOver[] {
  const origin = origins.findLast(({ time }) => time <= backup.time);
  if (origin?.kind !== "started-empty") return [];
  const before = backups.findLast(({ time }) => time < origin.time);
  return before ? [...startsBefore(before, backups, origins), { time: origin.time, before }] : [];
}

/**
 * The bucket has no marker if format 35132126 or an older one has founded the cluster, or if every founder's disk was
 * replaced before the first backup to this bucket. The state still dates that cluster, until it is destroyed.
 */
function originInState(
  bucket: string,
  markers: readonly OriginMarker[],
  { facts, members }: RestoreContext,
): Origin[] {
  const { foundedAt, backupBucket, restoredBackups } = facts;
  if (!foundedAt || bucket !== backupBucket) return [];
  // The state's date comes from another clock than the backups' names, so it must not overrule this cluster's markers.
  const hasMarker = markers.some(({ backup }) => Number(backupTime(`/${backup}`)) >= Number(foundedAt));
  const isRestored =
    restoredBackups.length > 0 || reached(members).some(({ status }) => status.restore.history.length > 0);
  return hasMarker || isRestored ? [] : [{ kind: "started-empty", time: foundedAt }];
}
