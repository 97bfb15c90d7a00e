import type { ReaderStreams } from "../../client/backupReader.ts";
import { SSH_FAILED } from "../../client/ssh/failure.ts";
import { parseBackup } from "../../core/etcd/backup.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import type { StoredBackup } from "../backups/storage.ts";
import { formatSize, formatTime } from "../format.ts";
import { namesOf, type Reached, requireControllers, whyNotServing } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import type { RestoreContext } from "./context.ts";
import { ownBackups, unrecordedBackupRefusal } from "./latest.ts";
import { findStored, missingBackup, ownBucket } from "./source.ts";
import { emptyStartsBeforeLatest } from "./startedOver.ts";
import { onEach, untilInterrupted } from "./steps.ts";
import { controllerForCopy, makeCopy } from "./temporaryCopy.ts";

/** What `etcdctl --backup` was asked to do. */
export interface ReadRequest {
  /** `latest` or a backup's address. */
  readonly source: string;
  /** The controller to use, if the operator has chosen one. */
  readonly on: string | undefined;
  readonly words: readonly string[];
}

export function isReadableSource(source: string): boolean {
  return source === "latest" || parseBackup(source) !== undefined;
}

/** Runs etcdctl on a temporary copy of a backup, and returns its exit code. */
export async function readBackup(
  { source, on, words }: ReadRequest,
  streams: ReaderStreams,
  context: RestoreContext,
): Promise<number> {
  const member = chooseController(on, context);
  const stored = source === "latest" ? await latestBackup(context) : await findStored(source, context);
  if (!stored) throw missingBackup(source, context);
  const { address, sizeBytes, etcdVersion } = stored;
  progress(`Reading ${address} (${formatSize(sizeBytes)}).`);
  const read = { backup: address, sizeBytes, version: etcdVersion, words };
  const start = () => onEach([member], (controller) => controller.readBackup(read, streams));
  const [reader] = await makeCopy(address, member, start, context);
  const exitCode = await untilInterrupted(async () => reader?.exitCode ?? SSH_FAILED, context);
  if (exitCode === SSH_FAILED)
    progress(`error: the connection to ${member.controller.name} was lost, so the output may be incomplete`);
  return exitCode;
}

function chooseController(on: string | undefined, context: RestoreContext): Reached {
  requireControllers(context.facts.controllers);
  const members = context.members.filter(({ controller }) => on === undefined || controller.name === on);
  if (members.length === 0) throw new Error(`--on: got ${on}; the stack has ${namesOf(context.members)}`);
  const member = controllerForCopy({ ...context, members });
  if (member) return member;
  throw new Error(`reading a backup needs a controller that answers. ${whyNotServing(members).join("\n")}`);
}

/** Reading changes nothing, so this only warns where `restore latest` would refuse. */
async function latestBackup(context: RestoreContext): Promise<StoredBackup> {
  const bucket = ownBucket(context);
  if (!bucket)
    throw new Error("the stack has no backupBucket, so give a backup's address instead of `latest`");
  const backups = await ownBackups(bucket, context);
  const latest = backups.at(-1) as StoredBackup;
  for (const { time, before } of await emptyStartsBeforeLatest(backups, context))
    progress(
      `warning: the cluster started empty at ${formatTime(time)}, so the newest backup lacks the data from before then. ` +
        `To read that data, use --backup ${before.address}`,
    );
  if (unrecordedBackupRefusal(latest.address, context))
    progress(
      "warning: no member has a record of the newest backup. It is either a snapshot from before a change, or a backup of " +
        `another cluster with the same names. \`${toolCommand("backup list", context.options)}\` shows all backups.`,
    );
  return latest;
}
