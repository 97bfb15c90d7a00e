import { tmpdir } from "node:os";
import { toolCommand } from "../../core/toolCommand";
import { withDownload } from "../backups/download";
import { bucketOf } from "../backups/storage";
import { reached, serving, survey } from "../members/survey";
import { confirm, out, progress, withProgress } from "../terminal";
import {
  hasStartedOn,
  type RestoreContext,
  type RestoreIo,
  type RestoreOptions,
  unfinishedRestore,
} from "./context";
import { describeNextSteps, describeRestore } from "./describe";
import { requireRecordedBackup } from "./latest";
import { restoreCommandsIn } from "./restoreStack";
import { resolveSource, type Source } from "./source";
import { requireNewestSurvivor, requireNoSurvivor } from "./survivors";

// The Pulumi program does the restore itself: `restoreFrom` chooses the revision, and restores a backup only once. This runs
// the steps around it, in an order in which each can be repeated.

const IAM_PAUSE_S = 30;
/** Google says that an IAM change can take 7 minutes to propagate. */
const IAM_RETRIES = 14;

export const HOW_TO_CONTINUE =
  "The restore has not finished, and etcd may be stopped. Run the same command again to continue, " +
  "or abort the restore: docs/operate/restore.md#abort-a-restore";

/**
 * @param onBegin called before the first change.
 * @throws Error saying what has been changed, and how to continue.
 */
export async function runRestore(
  argument: string,
  options: RestoreOptions,
  io: RestoreIo,
  onBegin: () => void = () => undefined,
): Promise<void> {
  const facts = io.stack.facts();
  const members = await withProgress("Asking the controllers", survey(facts.controllers));
  const context = {
    ...io,
    options,
    facts,
    members,
    configured: io.stack.config(options.configKey),
    now: new Date(),
  };
  const source = await resolveSource(argument, context);
  const { address } = source;
  const hasStarted = hasStartedOn(address, context);
  if (hasStarted && address !== unfinishedRestore(context)) return reportRestored(address, context);

  if (hasStarted)
    out(
      `The members already have the data of ${address}.\nOnly \`pulumi up --refresh\` is left to run. No data will be replaced.\n`,
    );
  else {
    requireNoSurvivor(source, context);
    if (argument === "latest" && address !== context.configured)
      requireRecordedBackup(source.copyFrom ?? address, context);
    out(describeRestore(source, context));
  }
  await confirm(hasStarted ? "Finish the restore?" : "Restore?", options);
  onBegin();
  const readers = new Set<string>();
  if (!hasStarted) await prepare(source, readers, context);
  let output: string;
  try {
    if (!hasStarted) await stopAndCollect(source, context);
    output = await up(address, readers, context);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${HOW_TO_CONTINUE}`);
  }
  await revokeRead(address, [...readers], context);
  out(describeNextSteps(address, output.includes("cannot bump revisions"), context));
}

async function reportRestored(address: string, context: RestoreContext): Promise<void> {
  const text = `${address} has already been restored, so no data was changed. To restore it once more, add --again.`;
  if (serving(context.members).length === 0)
    throw new Error(`no member is healthy: see \`${toolCommand("status", context.options)}\`.\n${text}`);
  // The run that restored it may have been interrupted just before this last step.
  await revokeRead(address, context.facts.accounts, context);
  out(`${text}\n`);
}

/** Everything that can fail while etcd still runs. After a failure, the configuration is reverted. */
async function prepare(
  { address, copyFrom }: Source,
  readers: Set<string>,
  context: RestoreContext,
): Promise<void> {
  const { stack, storage, options, configured } = context;
  stack.setConfig(options.configKey, address);
  try {
    requireRestoreIn(
      await withProgress("Checking the restore with `pulumi preview`", stack.preview()),
      address,
      context,
    );
    if (copyFrom) await withProgress(`Copying ${copyFrom} to the bucket`, storage.copy(copyFrom, address));
    await grantRead(address, readers, context);
  } catch (error) {
    stack.setConfig(options.configKey, configured);
    throw new Error(
      `${(error as Error).message}\nThis run did not stop etcd, and ${options.configKey} is unchanged.`,
    );
  }
}

/** A program of the user's own may not read the key at all, or may pass it to several clusters. */
function requireRestoreIn(
  changed: readonly string[],
  address: string,
  { facts, options }: RestoreContext,
): void {
  const commands = restoreCommandsIn([...changed, ...facts.resourceNames], address);
  const prefixes = new Set(commands.map((name) => name.replace(/member-\d+-restore-.*/, "")));
  const own = facts.controllers[0]?.name.replace(/controller-\d+$/, "");
  const { configKey } = options;
  if (prefixes.size === 0)
    throw new Error(
      `the program does not restore anything when ${configKey} is set. ` +
        `Pass it to EtcdCluster: \`restoreFrom: new pulumi.Config().get("${configKey}")\``,
    );
  if (prefixes.size > 1 || (own !== undefined && !prefixes.has(own)))
    throw new Error(
      `the program passes ${configKey} to another cluster. Give each cluster its own key, and name it with --config-key`,
    );
}

async function stopAndCollect({ address, survivor }: Source, context: RestoreContext): Promise<void> {
  const { members, storage, options } = context;
  // The program checks for itself that no etcd runs, including on controllers that did not answer here.
  const stops = reached(members).map(({ controller }) =>
    controller
      .ask("disable-etcd")
      .catch((error: Error) =>
        Promise.reject(new Error(`etcd was not stopped on ${controller.name}: ${error.message}`)),
      ),
  );
  if (stops.length > 0) await withProgress("Stopping etcd", Promise.all(stops));
  if (!survivor) return;
  await withProgress("Reading the surviving data", requireNewestSurvivor(survivor, members, options));
  await withProgress(
    `Copying the data of ${survivor.controller.name} to the bucket`,
    withDownload(survivor.controller, tmpdir(), (path) => storage.copy(path, address)),
  );
}

/** Returns the output of the run that succeeded. */
async function up(address: string, readers: Set<string>, context: RestoreContext): Promise<string> {
  for (let retries = 0; ; retries++) {
    progress("Running `pulumi up --refresh`...");
    const { hasSucceeded, output } = await context.stack.up();
    if (hasSucceeded) return output;
    if (!context.options.grant || !/STORAGE_REFUSED.*: 403 /.test(output) || retries >= IAM_RETRIES)
      throw new Error(
        "`pulumi up` failed, for the reason above. If it was killed, see docs/operate/killed-run.md",
      );
    // On a new stack, that run has only just created the service account.
    const known = readers.size;
    await grantRead(address, readers, context);
    if (readers.size > known) continue;
    progress(
      `The controllers cannot read the bucket yet. IAM changes take a few minutes; retrying in ${IAM_PAUSE_S} s.`,
    );
    await context.pause(IAM_PAUSE_S);
  }
}

/** Grants read access to each of the stack's accounts that is not in `readers` yet, and adds it there. */
async function grantRead(address: string, readers: Set<string>, context: RestoreContext): Promise<void> {
  const bucket = bucketOf(address);
  for (const account of context.options.grant ? context.stack.facts().accounts : []) {
    if (readers.has(account)) continue;
    await withProgress(`Letting ${account} read gs://${bucket}`, context.storage.grantRead(bucket, account));
    readers.add(account);
  }
}

/** The data is back by now, so a failure is only a warning. */
async function revokeRead(
  address: string,
  readers: readonly string[],
  context: RestoreContext,
): Promise<void> {
  const bucket = bucketOf(address);
  // A replaced VM would be unable to download etcd.
  if (`${context.facts.releaseUrl}/`.startsWith(`gs://${bucket}/`)) return;
  for (const account of context.options.grant ? new Set([...readers, ...context.facts.accounts]) : [])
    await withProgress(
      `Revoking the controllers' read access to gs://${bucket}`,
      context.storage.revokeRead(bucket, account),
    ).catch((error: Error) =>
      progress(`warning: ${account} may still be able to read the backups: ${error.message}`),
    );
}
