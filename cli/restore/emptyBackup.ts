import { tmpdir } from "node:os";
import { toolCommand } from "../../core/toolCommand";
import { withTemporaryFile } from "../backups/download";
import { hasNoKeys } from "../backups/snapshotFile";
import { bucketOf, type StoredBackup } from "../backups/storage";
import { progress } from "../terminal";
import { commandFor } from "./advice";
import type { RestoreContext } from "./context";

/** An empty database has about 20 KiB, so a larger backup need not be downloaded. */
const MAX_EMPTY_BYTES = 2 ** 20;
/** The most small backups to download in search of one with keys. */
const MAX_SEARCHED = 24;

/**
 * A `pulumi up` after the loss of a cluster creates an empty one, whose first backup is then the newest. Nobody who asks for
 * `latest` means that one. A dry run only warns.
 *
 * @param backups this cluster's backups, oldest first.
 */
export async function refuseEmptyLatest(
  backups: readonly StoredBackup[],
  context: RestoreContext,
): Promise<void> {
  const { facts, options, storage } = context;
  const latest = backups.at(-1);
  if (!latest || latest.sizeBytes > MAX_EMPTY_BYTES) return;
  const { address, time } = latest;
  const isEmpty = (backup: StoredBackup) =>
    withTemporaryFile(tmpdir(), async (path) => {
      await storage.copy(backup.address, path);
      return hasNoKeys(path);
    });
  const older = backups.filter((backup) => backup !== latest && backup.time < (facts.disksCreatedAt ?? time));
  if (older.length === 0 || !(await isEmpty(latest))) return;
  const earlier = await newestWithKeys(older, isEmpty);
  if (!earlier) return;
  const list = toolCommand(`backup list --bucket ${bucketOf(address)}`, options);
  const which = facts.disksCreatedAt
    ? "the newest backup with keys from before this cluster's disks were created"
    : "the newest backup with keys";
  const problem =
    `the newest backup, ${address}, has no keys.\n` +
    `To restore ${which}, run: ${commandFor(earlier.address, context)}\n` +
    `To restore a different backup, or the empty one, give its URL. \`${list}\` shows them.`;
  if (!options.dryRun) throw new Error(`nothing was changed: ${problem}`);
  progress(`warning: ${problem}`);
}

async function newestWithKeys(
  backups: readonly StoredBackup[],
  isEmpty: (backup: StoredBackup) => Promise<boolean>,
): Promise<StoredBackup | undefined> {
  for (const [age, backup] of backups.toReversed().entries())
    if (backup.sizeBytes > MAX_EMPTY_BYTES || (age < MAX_SEARCHED && !(await isEmpty(backup)))) return backup;
  return undefined;
}
