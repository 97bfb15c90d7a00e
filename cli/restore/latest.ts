import { basename } from "node:path";
import { backupSource, backupTime } from "../../core/etcd/backup.ts";
import { bucketOf, type StoredBackup } from "../backups/storage.ts";
import { reached } from "../members/survey.ts";
import type { RestoreContext } from "./context.ts";

// Several clusters may share a bucket. A backup's name, TIME-CONTROLLER-VERSION.db, is the only record of where it came
// from, and the controller's name starts with the cluster's `namePrefix`.

/** Returns this cluster's backups, oldest first. @throws Error if there is none, or the cluster is ambiguous. */
export async function ownBackups(bucket: string, context: RestoreContext): Promise<StoredBackup[]> {
  const backups = (await context.storage.list(bucket)).filter(
    ({ address }) => address === `gs://${bucket}/${basename(address)}`,
  );
  if (backups.length === 0)
    throw new Error(
      `gs://${bucket} has no backups. If they were deleted, see docs/operate/backup.md#recover-deleted-backups`,
    );
  // The list is sorted oldest first, so the map keeps the newest backup of each cluster.
  const newest = new Map(backups.map((backup) => [prefixOf(backupSource(backup.address)), backup]));
  const own = ownPrefix(context);
  const candidates = [...newest].filter(([prefix]) => own === undefined || prefix === own);
  if (candidates.length === 1)
    return backups.filter(({ address }) => prefixOf(backupSource(address)) === candidates[0]?.[0]);
  const problem =
    candidates.length === 0
      ? "has no backups of this cluster, only of clusters with a different namePrefix"
      : "has backups of several clusters, and the stack has no controllers to tell which one is yours";
  throw new Error(
    `nothing was changed: gs://${bucket} ${problem}. Give an address instead of \`latest\`. ` +
      `These are the newest backups of each cluster:\n  ${[...newest.values()].map(({ address }) => address).join("\n  ")}`,
  );
}

/**
 * Clusters in different projects can have the same controller names. Each member records its last good backup, so a
 * newer one with its name is either another cluster's or a snapshot, which members do not record.
 *
 * @returns why `latest` must not stand for this backup, if there is a reason.
 */
export function unrecordedBackupRefusal(
  address: string,
  { members, facts }: RestoreContext,
): string | undefined {
  const name = backupSource(address);
  const recorded = reached(members)
    .flatMap(({ status }) => status.backups?.last || [])
    .filter((last) => bucketOf(last) === bucketOf(address))
    .sort((a, b) => timeOf(a) - timeOf(b));
  // A controller that is not in this cluster has no record of its own, so compare with the records of all members.
  const isMember = facts.controllers.some((controller) => controller.name === name);
  const own = recorded.findLast((last) => !isMember || backupSource(last) === name);
  if (own === undefined || timeOf(address) <= timeOf(own)) return undefined;
  return (
    `nothing was changed: the newest backup is ${address}, but no member of this cluster has a record of it. ` +
    "It is either a snapshot from before an upgrade or a membership change, or a backup of another cluster with the same names.\n" +
    "If no other cluster uses this bucket, give that address instead of `latest`. " +
    `Otherwise give the newest backup that this cluster has recorded: ${recorded.at(-1)}`
  );
}

export function areOfOneCluster(backup: string, other: string): boolean {
  return prefixOf(backupSource(backup)) === prefixOf(backupSource(other));
}

/** Undefined if it is not known: a program that has no controllers yet may set `namePrefix` in its code. */
function ownPrefix({ facts, stack }: RestoreContext): string | undefined {
  const [controller] = facts.controllers;
  if (controller) return prefixOf(controller.name);
  return stack.config("namePrefix").toLowerCase().replace(/-$/, "") || undefined;
}

function prefixOf(controller: string): string {
  return controller.replace(/-?controller-\d+$/, "");
}

function timeOf(address: string): number {
  return backupTime(address)?.getTime() ?? 0;
}
