import { existsSync, renameSync } from "node:fs";
import { dirname } from "node:path";
import { Argument } from "@commander-js/extra-typings";
import { ControllerError } from "../../client/errors.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { bucketName, parseBackup } from "../../core/etcd/backup.ts";
import { type Target, toolCommand } from "../../core/toolCommand.ts";
import { bucketOption } from "../backups/bucketOption.ts";
import { withDownload } from "../backups/download.ts";
import { lacksChecksum } from "../backups/snapshotFile.ts";
import { gcloudStorage, type Storage, type StoredBackup } from "../backups/storage.ts";
import { clusterIn } from "../clusterState.ts";
import { defineCommand, formatOption, localPath, withRouteOptions } from "../command.ts";
import { formatRelative, formatSize, formatTable, formatTime } from "../format.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import {
  leaderLast,
  namesOf,
  newestFirst,
  requireControllers,
  serving,
  survey,
  whyNotServing,
} from "../members/survey.ts";
import { withOwnData } from "../restore/stage.ts";
import { configValue, openStack } from "../stack/index.ts";
import { requireNotCommitted } from "../stack/repository.ts";
import { printReport, progress, sayIfInterrupted, withProgress } from "../terminal.ts";

const COPY_GUIDE = "docs/operate/restore.md#save-the-data-of-a-member-that-is-not-serving";

interface BackupOptions extends Target {
  readonly format: "text" | "json";
  readonly on?: string | undefined;
  readonly output?: string | undefined;
}

export const backup = defineCommand({
  name: "backup",
  summary: "make a backup now, or list the backups with `backup list`",
  description: `Makes a backup now. A healthy member saves a snapshot, restores it as a test, and uploads it to the stack's backupBucket. With --output, it saves a snapshot on this machine instead, which needs no bucket. With both --on and --output, the member does not have to be healthy.

\`backup list\` shows the backups in the bucket, oldest first. It uses your own gcloud login, and works while the cluster is down.

Exit code: 0 done, 1 failed.`,
  failureCode: 1,
  flags: (line) =>
    withRouteOptions(line)
      .addArgument(new Argument("[list]", "list the backups instead of making one").choices(["list"]))
      .option("--on <controller>", "the member to back up (default: a healthy follower)")
      .option("-o, --output <file>", "save a snapshot to this new file instead of the bucket", localPath)
      .addOption(bucketOption("for `list`: the bucket"))
      .addOption(formatOption()),
  async run(options, [list]) {
    if (list) {
      if (options.on || options.output) throw new Error("--on and --output do not apply to `backup list`");
      const bucket =
        options.bucket ??
        (clusterIn(openStack(options)).backupBucket || configValue(options, "backupBucket"));
      await listBackups(options, bucketName(bucket), gcloudStorage);
      return 0;
    }
    if (options.bucket)
      throw new Error("--bucket only applies to `backup list`; backups go to the stack's backupBucket");
    await makeBackup(options, requireControllers(controllersIn(openStack(options), options)));
    return 0;
  },
});

export async function listBackups(options: BackupOptions, bucket: string, storage: Storage): Promise<void> {
  if (!bucket)
    throw new Error(
      "no backupBucket was found in the stack's state or configuration; name one with --bucket",
    );
  const backups = await withProgress(`Listing gs://${bucket}`, storage.list(bucket));
  printReport(options.format, { bucket, backups }, () => renderBackups(bucket, backups, new Date()));
}

export function renderBackups(bucket: string, backups: readonly StoredBackup[], now: Date): string {
  if (backups.length === 0) return `gs://${bucket} has no backups.\n`;
  const rows = backups.map(({ address, time, etcdVersion, sizeBytes }) => [
    formatTime(time),
    formatRelative(time, now),
    etcdVersion,
    formatSize(sizeBytes),
    address,
  ]);
  return formatTable([["SAVED", "AGE", "ETCD", "SIZE", "ADDRESS"], ...rows]);
}

export async function makeBackup(
  options: BackupOptions,
  controllers: readonly StackController[],
): Promise<void> {
  const { output, format } = options;
  if (output !== undefined) requireNewFile(output, options);
  const controller = await withProgress("Asking the controllers", chooseMember(options, controllers));
  const member = controller.name;
  if (output !== undefined) return saveToFile(controller, output, options);
  const { address, failure } = await withProgress(
    `Backing up ${member}`,
    sayIfInterrupted(
      `The backup may still be running on ${member}. \`${toolCommand("backup list", options)}\` shows it when it has finished.`,
      () => controller.ask("backup-now"),
    ),
  );
  if (address === null || !parseBackup(address))
    throw new Error(
      `the backup on ${member} failed: ${failure ?? "it recorded no address"}\n` +
        "See docs/operate/backup.md#when-a-backup-fails",
    );
  printReport(format, { member, address }, () => `Saved ${address}\n`);
}

async function saveToFile(
  controller: StackController,
  output: string,
  options: BackupOptions,
): Promise<void> {
  const member = controller.name;
  const saving = withDownload(controller, dirname(output), async (path, { sizeBytes }) => {
    renameSync(path, output);
    return sizeBytes;
  });
  const sizeBytes = await withProgress(`Saving the data of ${member}`, saving).catch((error: Error) => {
    if (error.cause instanceof ControllerError && error.cause.code === "DATABASE_CHANGING")
      error.message += `.\n${stopAndCopyAdvice(member, output, options)}`;
    throw error;
  });
  if (lacksChecksum(sizeBytes))
    progress(
      `warning: etcd on ${member} gave no snapshot, so this is a copy of its database file. ` +
        `It can be restored like a snapshot, but may lack the newest writes: ${COPY_GUIDE}`,
    );
  const text = `Saved ${output} (${formatSize(sizeBytes)}). It contains every secret in etcd, so keep it safe.\n`;
  printReport(options.format, { member, file: output, sizeBytes }, () => text);
}

/** The command never stops etcd itself, because a member that answers no client may still be needed for the quorum. */
function stopAndCopyAdvice(member: string, output: string, target: Target): string {
  const commands = [
    `ssh ${member} sudo systemctl stop etcd`,
    `backup --on ${member} --output ${shellQuote(output)}`,
    `ssh ${member} sudo systemctl start --no-block etcd`,
  ];
  return [
    `If \`status\` shows ${member} as healthy, do not stop it, and see ${COPY_GUIDE}`,
    `If another member is serving, save its data instead, because stopping ${member} could cost the cluster its quorum.`,
    "Otherwise stop etcd, copy the file, and start etcd again:",
    ...commands.map((words) => `  ${toolCommand(words, target)}`),
  ].join("\n");
}

function requireNewFile(path: string, target: Target): void {
  const refuse = (fix: string) => new Error(`--output: got "${path}"; ${fix}`);
  if (path.startsWith("-"))
    throw refuse("give a file name. A snapshot is checked before it is kept, so it cannot go to stdout");
  if (existsSync(path)) throw new Error(`--output: ${path} already exists; choose another name`);
  if (path === "" || path.endsWith("/") || !existsSync(dirname(path)))
    throw refuse("give a new file in a folder that exists");
  requireNotCommitted(path, target);
}

/** A follower is preferred, because load on the leader slows down every write. */
async function chooseMember(
  options: BackupOptions,
  controllers: readonly StackController[],
): Promise<StackController> {
  const { on, output } = options;
  const candidates = controllers.filter(({ name }) => on === undefined || name === on);
  if (candidates.length === 0)
    throw new Error(`--on: got ${on}; the stack has ${controllers.map(({ name }) => name).join(", ")}`);
  // Copying the data of a named member is useful precisely when that member is not healthy.
  if (on !== undefined && output !== undefined) return candidates[0] as StackController;
  const members = await survey(candidates);
  const healthy = leaderLast(serving(members));
  if (healthy.length === 0) {
    const holders = newestFirst(withOwnData(members));
    const survivor = (holders.find(({ status }) => status.data === "readable") ?? holders[0])?.controller
      .name;
    const advice = survivor
      ? `To save a member's data as it is, run \`${toolCommand(`backup --on ${survivor} --output ~/etcd.db`, options)}\``
      : `Run \`${toolCommand("status", options)}\` for details.`;
    throw new Error(["no backup was made.", ...whyNotServing(members), advice].join("\n"));
  }
  // The members know best whether they have a bucket. After a failed `up`, only some of them may have one.
  const member = healthy.find(({ status }) => output !== undefined || status.backups !== null);
  if (member) return member.controller;
  throw new Error(
    `backups are not set up on ${namesOf(healthy)}. If you have set backupBucket, run \`pulumi up\` until it succeeds. ` +
      "Otherwise, set up a bucket (docs/operate/backup.md), or save a snapshot on this machine: " +
      toolCommand("backup --output ~/etcd.db", options),
  );
}
