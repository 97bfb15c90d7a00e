import { existsSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import {
  backupName,
  backupTime,
  bucketName,
  COPIES_FOLDER,
  FILE_SOURCE,
  isCopyOf,
  isSurvivorsData,
  parseBackup,
  SURVIVORS_FOLDER,
} from "../../core/etcd/backup.ts";
import { formatVersion } from "../../core/etcd/version.ts";
import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { inspectSnapshotFile, type SnapshotFile } from "../backups/snapshotFile.ts";
import { bucketOf, type StoredBackup } from "../backups/storage.ts";
import { type Reached, type Surveyed, serving } from "../members/survey.ts";
import { withProgress } from "../terminal.ts";
import { abortFirstAdvice, bringBackAdvice, commandFor, commandTo, unmountedAdvice } from "./advice.ts";
import type { RestoreContext } from "./context.ts";
import { ownBackups, unrecordedBackupRefusal } from "./latest.ts";
import {
  hasBegunOnNewDisks,
  hasStartedOn,
  isWaitingToStart,
  lastRestoredOn,
  needsOnlyFinishing,
  STAGES,
  type StageRules,
  safestAction,
  withOwnData,
} from "./stage.ts";
import { refuseIfStartedOver } from "./startedOver.ts";
import { requireKnownData, requireNoSurvivor } from "./survivors.ts";

/** The folder of a bucket to which local files are uploaded. `latest` looks only at the top level. */
const FILES_FOLDER = "imported";

/** Where the data comes from. The controllers download it from `address`. */
export interface Source {
  readonly address: string;
  /** A local file or another backup that has to be copied to `address` first. */
  readonly copyFrom?: string;
  /** The size of the backup or the file, unless the data is a survivor's or has been restored already. */
  readonly sizeBytes?: number | undefined;
  /** What is known about a local file. */
  readonly file?: SnapshotFile;
  /** The member whose data is copied to `address` once etcd is stopped. */
  readonly survivor?: Reached;
  /** The backup that `latest` has found, if that was the argument. */
  readonly latest?: string;
}

/**
 * Resolves the command's argument. The same argument leads to the same address for as long as a restore is unfinished,
 * because the program restores each address only once.
 *
 * @throws Error if there is no such source.
 */
export async function resolveSource(argument: string, context: RestoreContext): Promise<Source> {
  const member = context.members.find(({ controller }) => controller.name === argument);
  if (member) return survivorSource(member, context);
  if (argument === "latest") return orCopy(await latestSource(context), context);
  if (argument.startsWith("gs://")) return orCopy(await addressSource(argument, context), context);
  if (existsSync(argument) && statSync(argument).isFile())
    return orCopy(await fileSource(argument, context), context);
  const names = context.members.map(({ controller }) => controller.name).join(", ");
  throw new Error(
    `SOURCE: got ${JSON.stringify(argument)}, which is not a file. ` +
      `Give \`latest\`, a gs:// address, a snapshot file${names ? `, or one of ${names}` : ""}`,
  );
}

/** Whether this source takes up the unfinished restore. A survivor's data can get a new address in each attempt. */
export function isResumed({ address, survivor }: Source, { restore }: RestoreContext): boolean {
  return address === restore.backup || survivor?.controller.name === restore.source;
}

/** Whether a failed restore has created every disk. Only the checkout that began it knows its backup without being told. */
export function replacesOnlyNewDisks({ address }: Source, context: RestoreContext): boolean {
  return context.restore.stage === "onNewDisks" || hasBegunOnNewDisks(address, context);
}

/** What the operator agreed to lose for an unfinished restore does not carry over to another source. */
function protectedFrom(source: Source, context: RestoreContext): StageRules["protects"] {
  if (replacesOnlyNewDisks(source, context)) return "nothing";
  return isResumed(source, context) ? STAGES[context.restore.stage].protects : "all data";
}

/** The members of a cluster that is down whose data this source would replace. */
export function passedOverBy(source: Source, context: RestoreContext): Reached[] {
  const { members } = context;
  if (protectedFrom(source, context) === "nothing" || serving(members).length > 0) return [];
  return withOwnData(members).filter(({ controller }) => controller !== source.survivor?.controller);
}

/** Refuses a source if better data may exist. */
export function requireBestSource(argument: string, source: Source, context: RestoreContext): void {
  const protects = protectedFrom(source, context);
  if (protects === "nothing") return;
  requireKnownData(context, passedOverBy(source, context));
  // The members that the restore has stopped itself would count as survivors.
  if (protects === "unchecked disks") return;
  if (!source.survivor) requireNoSurvivor(context);
  const refusal =
    argument === "latest" && unrecordedBackupRefusal(source.copyFrom ?? source.address, context);
  if (refusal) throw new Error(refusal);
}

/**
 * Runs steps that can refuse a restore, and adds the command with the backup's URL to their error. A VM that comes back makes
 * the backup that it has missed, so by the next attempt `latest` may mean a backup of the damaged data.
 */
export async function withLatestPinned<T>(
  source: Source,
  context: RestoreContext,
  steps: () => Promise<T>,
): Promise<T> {
  try {
    return await steps();
  } catch (error) {
    const { latest } = source;
    // A URL would get past these two checks.
    if (!latest || movedLatestRefusal(source, context) || unrecordedBackupRefusal(latest, context))
      throw error;
    throw new Error(
      `${(error as Error).message}\n\`latest\` may soon mean a newer backup. To restore the same backup later, run: ${commandFor(latest, context)}`,
    );
  }
}

export function requireSameLatest(source: Source, context: RestoreContext): void {
  const refusal = movedLatestRefusal(source, context);
  if (refusal) throw new Error(refusal);
}

/**
 * The timer may have backed up the damaged data since the unfinished restore began. Anyone who repeats `restore latest` does
 * not mean that backup. The marker does not say whether `latest` was typed, so this covers any backup of that bucket.
 */
function movedLatestRefusal(source: Source, context: RestoreContext): string | undefined {
  const { backup } = context.restore;
  const action = safestAction(context.restore);
  const { latest } = source;
  if (!latest || !action || isResumed(source, context)) return undefined;
  const original = `gs://${bucketOf(latest)}/${basename(backup)}`;
  if (backup !== original && !isCopyOf(original, backup)) return undefined;
  return (
    `nothing was changed: the restore of ${backup} is unfinished, and \`latest\` now means ${latest}, ` +
    "which may be a backup of the data that you want to replace.\n" +
    `Give a URL instead of \`latest\`, or ${action} that restore: ${commandTo(action, context)}`
  );
}

async function latestSource(context: RestoreContext): Promise<Source> {
  // Members that have started on the restored data make backups again, so the latest one is no longer the same.
  const unfinished = context.restore.backup;
  if (needsOnlyFinishing(unfinished, context.restore)) return { address: unfinished };
  const bucket = context.options.bucket ?? ownBucket(context);
  if (!bucket) throw new Error("the stack has no backupBucket; name a bucket with --bucket");
  const backups = await ownBackups(bucket, context);
  const { address, sizeBytes } = backups.at(-1) as StoredBackup;
  const restored = context.options.again ? undefined : restoredInto(address, context);
  if (restored) return { address: restored };
  await refuseIfStartedOver(backups, context);
  return { address, sizeBytes, latest: address };
}

/**
 * A restore ends with a backup of the data that it has restored. While that is the latest one and the cluster is serving,
 * `latest` stands for what was restored, so that repeating the command does not cause a second outage.
 */
function restoredInto(backup: string, { members }: RestoreContext): string | undefined {
  const maker = serving(members).find(({ status }) => status.backups?.afterRestore === backup);
  return maker && lastRestoredOn(maker);
}

async function addressSource(address: string, context: RestoreContext): Promise<Source> {
  if (!parseBackup(address))
    throw new Error(
      `SOURCE: got ${JSON.stringify(address)}; a backup's address is gs://BUCKET/TIME-CONTROLLER-VERSION.db. ` +
        "For a snapshot with another name, download it and restore the file",
    );
  // Finishing a restore must not depend on the bucket, and the backup may have expired since.
  if (needsOnlyFinishing(address, context.restore)) return { address };
  const stored = await findStored(address, context);
  if (stored || hasStartedOn(address, context)) return { address, sizeBytes: stored?.sizeBytes };
  throw missingBackup(address, context);
}

export function missingBackup(address: string, { options }: RestoreContext): Error {
  const list = toolCommand(`backup list --bucket ${bucketOf(address)}`, options);
  return new Error(`${address} does not exist; \`${list}\` shows the backups`);
}

async function fileSource(path: string, context: RestoreContext): Promise<Source> {
  const file = await withProgress(`Checking ${path}`, inspectSnapshotFile(path));
  const named = `gs://bucket/${basename(path)}`;
  const inName = parseBackup(named)?.version;
  const version = context.options.etcdVersion ?? (inName ? formatVersion(inName) : file.clusterVersion);
  if (!version)
    throw new Error(`${path} does not say which etcd release wrote it; add --etcd-version, such as 3.5.21`);
  const bucket = await uploadBucket(context);
  // The folder is named after the content, so a rerun recognizes the file even if it was renamed or copied.
  const folder = `gs://${bucket}/${FILES_FOLDER}/${file.digest.slice(0, 16)}/`;
  const uploaded = (await context.storage.list(bucket)).findLast(
    ({ address, etcdVersion }) => address.startsWith(folder) && etcdVersion === version,
  );
  const { sizeBytes } = file;
  if (uploaded) return { address: uploaded.address, file, sizeBytes };
  // gcloud would take a relative path that starts with a dash for a flag.
  return {
    address: folder + backupName(backupTime(named) ?? file.modified, FILE_SOURCE, version),
    copyFrom: resolve(path),
    file,
    sizeBytes,
  };
}

async function survivorSource(member: Surveyed, context: RestoreContext): Promise<Source> {
  const { configured, options } = context;
  const { name } = member.controller;
  const unfinished = context.restore.backup;
  const last = unfinished || configured;
  const isItsData = isSurvivorsData(last) && basename(last).includes(`Z-${name}-`);
  const hasQuorum = serving(context.members).length > 0;
  if (
    isItsData &&
    unfinished &&
    (isWaitingToStart(member) || needsOnlyFinishing(unfinished, context.restore))
  )
    return addressSource(unfinished, context);
  if (isItsData && !unfinished && hasQuorum && !options.again) return { address: configured };
  if (hasQuorum)
    throw new Error(
      `the cluster has a quorum, so restoring it from ${name} would only cause an outage. ` +
        `If a member is down, \`${toolCommand("status", options)}\` says how to bring it back: docs/operate/incidents.md`,
    );
  const machine = context.machines.get(name);
  if (machine?.hasDisk === false)
    throw new Error(`${name} has no data to restore from: its data disk is gone`);
  if (!member.status) {
    const advice = machine
      ? bringBackAdvice([[name, machine]], context).join("\n")
      : `If its data disk still exists, run \`${pulumiCommand("up --refresh", options)}\` before you restore from it. ` +
        "That starts or recreates the VM, and then fails because there is no quorum";
    throw new Error(`${name} did not answer: ${member.error}.\n${abortFirstAdvice(context)}${advice}`);
  }
  if (isWaitingToStart(member))
    throw new Error(
      `an unfinished restore has replaced the data of ${name}. ` +
        `Finish that restore, or abort it: ${toolCommand("restore --abort", options)}`,
    );
  const [unmounted] = unmountedAdvice([member], context);
  if (unmounted) throw new Error(`nothing was changed. ${abortFirstAdvice(context)}${unmounted}`);
  if (member.status.data === "absent" || !member.status.version)
    throw new Error(`${name} has no data to restore from`);
  // An earlier attempt's copy is not reused, because the member may have taken writes since.
  const file = backupName(context.now, name, member.status.version);
  return { address: `gs://${await uploadBucket(context)}/${SURVIVORS_FOLDER}/${file}`, survivor: member };
}

/** A backup that has been restored before needs a new address. An unfinished restore of such a copy keeps its own. */
async function orCopy(source: Source, context: RestoreContext): Promise<Source> {
  const { address } = source;
  const unfinished = context.restore.backup;
  const copyFrom = source.copyFrom ?? address;
  if (address === unfinished) return source;
  if (isCopyOf(address, unfinished))
    return (await findStored(unfinished, context))
      ? { ...source, address: unfinished }
      : { ...source, address: unfinished, copyFrom };
  if (!context.options.again || !hasStartedOn(address, context)) return source;
  const folder = `gs://${bucketOf(address)}/${COPIES_FOLDER}/${context.now.getTime()}`;
  // Only its folder tells a survivor's data from a regular backup, so the copy keeps that folder.
  const subfolder = isSurvivorsData(address) ? `${SURVIVORS_FOLDER}/` : "";
  return { ...source, address: `${folder}/${subfolder}${basename(address)}`, copyFrom };
}

export async function findStored(
  address: string,
  { storage }: RestoreContext,
): Promise<StoredBackup | undefined> {
  return (await storage.list(bucketOf(address))).find((backup) => backup.address === address);
}

/** After `pulumi destroy`, only the configuration still names the bucket. */
export function ownBucket({ facts, stack }: RestoreContext): string {
  return facts.backupBucket || bucketName(stack.config("backupBucket"));
}

/** Bucket names are global, so a mistyped one could send every secret in etcd to a stranger. */
async function uploadBucket(context: RestoreContext): Promise<string> {
  const own = ownBucket(context);
  const { bucket = own, bucketProject } = context.options;
  if (bucket !== "" && bucket === own) return bucket;
  if (!bucket || !bucketProject)
    throw new Error(
      `the controllers download the data from a bucket, and ${bucket ? `${bucket} is not the stack's` : "the stack has no"} backupBucket. ` +
        "Name one of your buckets and its project with --bucket and --bucket-project",
    );
  if ((await context.storage.bucketsOf(bucketProject)).includes(bucket)) return bucket;
  throw new Error(`--bucket: project ${bucketProject} has no bucket ${bucket}, so nothing was uploaded`);
}
