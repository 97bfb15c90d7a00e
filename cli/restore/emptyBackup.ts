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
  const earlier = backups.findLast((backup) => backup.time < (facts.disksCreatedAt ?? time));
  if (!earlier || earlier === latest) return;
  const isEmpty = await withTemporaryFile(tmpdir(), async (path) => {
    await storage.copy(address, path);
    return hasNoKeys(path);
  });
  if (!isEmpty) return;
  const list = toolCommand(`backup list --bucket ${bucketOf(address)}`, options);
  const which = facts.disksCreatedAt
    ? "the newest backup from before this cluster's disks were created"
    : "the backup before it";
  const problem =
    `the newest backup, ${address}, has no keys.\n` +
    `To restore ${which}, run: ${commandFor(earlier.address, context)}\n` +
    `To choose any other, even the empty one, give its URL. \`${list}\` shows them.`;
  if (!options.dryRun) throw new Error(`nothing was changed: ${problem}`);
  progress(`warning: ${problem}`);
}
