import { tmpdir } from "node:os";
import { type RestoreLimits, restoreStashName } from "../../core/controller/phases";
import { toolCommand } from "../../core/toolCommand";
import { withDownload } from "../backups/download";
import { isRestoreCalledOff, reached, serving } from "../members/survey";
import { confirm, out, progress, withProgress } from "../terminal";
import { checkSurvivor, prepareControllers, requireFileFits } from "./checks";
import { hasStartedOn, type RestoreContext, unfinishedRestore } from "./context";
import { describeRestore } from "./describe";
import { finishRestore, reportRestored } from "./finish";
import { ReadAccess } from "./readAccess";
import { requireBestSource, resolveSource, type Source } from "./source";
import { isPartOfRestore } from "./stateRecords";
import { cleanUpControllers, longStep, onEach } from "./steps";
import { requireNewestSurvivor } from "./survivors";

// The Pulumi program does the restore itself: `restoreFrom` chooses the revision, and restores a backup only once. This runs
// the steps around it. Everything that can fail while etcd still serves comes first, and every step can be repeated.

/** @throws Error saying what has been changed, and how to go on. */
export async function runRestore(argument: string, context: RestoreContext): Promise<void> {
  const { options, stack } = context;
  const source = await resolveSource(argument, context);
  const { address } = source;
  const hasStarted = hasStartedOn(address, context);
  if (hasStarted && address !== unfinishedRestore(context)) return reportRestored(address, context);

  if (hasStarted)
    out(
      `The members already have the data of ${address}.\nOnly the last steps are left. No data will be replaced.\n`,
    );
  else {
    requireRouteForPulumi(context);
    requireBestSource(argument, source, context);
    out(describeRestore(source, context));
  }
  await confirm(hasStarted ? "Finish the restore?" : "Restore?", options);
  context.beginChanges();
  const access = new ReadAccess(address, context);
  stack.setConfig(options.configKey, address);
  if (!hasStarted) await prepareOrUndo(source, access, context);
  try {
    if (!hasStarted) await stopAndCollect(source, context);
    if (!hasStarted || !isApplied(address, context))
      await access.grantIfDenied(() => up(hasStarted ? "" : address, context));
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${howToGoOn(context)}`);
  }
  await finishRestore(address, access, context);
}

/** The argument of the command that began the restore in progress. */
export function argumentToContinue(context: RestoreContext): string {
  if (isRestoreCalledOff(context.members))
    throw new Error(
      "nothing was changed: the cluster is serving its old data, and only some controllers still record this restore. " +
        `Remove it there with \`${toolCommand("restore --abort", context.options)}\`, or name a source to restore.`,
    );
  const source = context.marker?.source ?? unfinishedRestore(context);
  // A controller must not be able to name a file on this machine, which would then be uploaded.
  if (source.startsWith("gs://") || context.members.some(({ controller }) => controller.name === source))
    return source;
  throw new Error(
    "no restore is in progress, as far as the stack's configuration and the controllers that answer show",
  );
}

/** `--outside` does not apply to `pulumi up`, which would time out only after etcd has been stopped. */
function requireRouteForPulumi({ options, facts, stack }: RestoreContext): void {
  if (!options.outside || !facts.pulumiConnectsInside) return;
  if (!["", "internal"].includes(stack.config("sshReach"))) return;
  throw new Error(
    '--outside: a restore runs `pulumi up`, which cannot reach the controllers from outside the VPC while sshReach is "internal". ' +
      'Nothing was changed. Restore from inside the VPC, or set sshReach to "iap" first: docs/operate/networks-and-ssh.md#ssh-access',
  );
}

function isApplied(address: string, { facts, members }: RestoreContext): boolean {
  return facts.lastRestoreFrom === address && serving(members).length === members.length;
}

function howToGoOn({ options }: RestoreContext): string {
  return (
    "The restore has not finished, and etcd may be stopped. Run the same command again to continue it, " +
    `or abort it: ${toolCommand("restore --abort", options)}`
  );
}

/** After a failure, the configuration, the bucket's policy and the controllers are as this run found them. */
async function prepareOrUndo(source: Source, access: ReadAccess, context: RestoreContext): Promise<void> {
  const { stack, options, configured, marker, members } = context;
  try {
    await prepare(source, access, context);
  } catch (error) {
    stack.setConfig(options.configKey, configured);
    await access.revokeGranted();
    if (!marker) await cleanUpControllers(reached(members));
    const unchanged = `This run did not stop etcd, and ${options.configKey} is unchanged.`;
    const earlier = marker
      ? ` An earlier restore is still unfinished: see \`${toolCommand("status", options)}\`.`
      : "";
    throw new Error(`${(error as Error).message}\n${unchanged}${earlier}`);
  }
}

/** Everything that can fail while etcd still serves. */
async function prepare(source: Source, access: ReadAccess, context: RestoreContext): Promise<void> {
  const { address, copyFrom, survivor, file } = source;
  const { stack, storage, options, marker, signal } = context;
  const members = reached(context.members);
  const limits = await previewRestore(address, context);
  if (file) requireFileFits(file, limits);
  if (copyFrom)
    await longStep(`Copying ${copyFrom} to the bucket`, () => storage.copy(copyFrom, address), context);
  // A restore that is continued keeps its time, so that the data that the controllers have built stays valid.
  const beganMs = (marker?.backup === address && marker.beganMs) || context.now.getTime();
  const { found, notChecked } = survivor
    ? await checkSurvivor({ ...source, survivor }, limits, context)
    : await prepareControllers(source, { limits, beganMs, access }, context);
  for (const sentence of notChecked) progress(`note: ${sentence}`);

  if (members.length > 0) {
    await withProgress("Checking that no other run has locked the stack", stack.requireUnlocked());
    const { configKey, grant, bucketProject = "", ignoreSurvivors = false } = options;
    const record = {
      backup: address,
      source: survivor?.controller.name ?? address,
      beganMs,
      configKey,
      grant,
      bucketProject,
      ignoreSurvivors,
      silent: context.members.filter(({ status }) => !status).map(({ controller }) => controller.name),
    };
    await withProgress(
      "Recording the restore on the controllers",
      onEach(members, (controller) => controller.ask("begin-restore", record)),
    );
  }
  // No controller has read the bucket yet. The access propagates while the other steps run.
  if (!found) await access.grant();
  signal.throwIfAborted();
}

/** A program of the user's own may not read the key at all, or may pass it to several clusters. */
async function previewRestore(address: string, context: RestoreContext): Promise<RestoreLimits> {
  const { facts, options, stack, signal } = context;
  const declared = await withProgress("Checking the restore with `pulumi preview`", stack.preview());
  signal.throwIfAborted();
  // Another cluster in the stack may have restored the same backup earlier. Its resources stay unchanged.
  const ownNames = new Set(facts.resources.map(({ name }) => name));
  const relevant = declared.filter(({ name, isUnchanged }) => !isUnchanged || ownNames.has(name));
  const commands = relevant.filter(({ name }) => isPartOfRestore(name, address, "command"));
  const limits = relevant.find(({ name }) =>
    facts.cluster
      ? name === restoreStashName(facts.cluster, address, "limits")
      : isPartOfRestore(name, address, "limits"),
  );
  const prefixes = new Set(commands.map(({ name }) => name.replace(/member-\d+-restore-.*/, "")));
  const own = facts.controllers[0]?.name.replace(/controller-\d+$/, "");
  const { configKey } = options;
  if (prefixes.size > 1 || (prefixes.size === 1 && own !== undefined && !prefixes.has(own)))
    throw new Error(
      `the program passes ${configKey} to another cluster. Give each cluster its own key, and name it with --config-key`,
    );
  if (!limits)
    throw new Error(
      `the program does not restore anything when ${configKey} is set. ` +
        `Pass it to EtcdCluster: \`restoreFrom: new pulumi.Config().get("${configKey}")\``,
    );
  return limits.inputs.input as RestoreLimits;
}

async function stopAndCollect({ address, survivor }: Source, context: RestoreContext): Promise<void> {
  const { members, storage, options } = context;
  // The program checks for itself that no etcd runs, including on controllers that did not answer here.
  if (reached(members).length > 0)
    await withProgress(
      "Stopping etcd",
      onEach(reached(members), (controller) => controller.ask("disable-etcd")),
    );
  if (!survivor) return;
  await longStep(
    "Reading the surviving data",
    () => requireNewestSurvivor(survivor, members, options),
    context,
  );
  await longStep(
    `Copying the data of ${survivor.controller.name} to the bucket`,
    () => withDownload(survivor.controller, tmpdir(), (path) => storage.copy(path, address)),
    context,
  );
}

/**
 * Pulumi would skip the restore Commands that succeeded in an earlier attempt, although an abort may have put the old
 * data back since. So they are replaced, which takes no time on a controller that still has the backup's data.
 *
 * @param unstarted the backup, or an empty string once members have started on it.
 */
async function up(unstarted: string, { stack, signal }: RestoreContext): Promise<void> {
  signal.throwIfAborted();
  const earlier = stack
    .facts()
    .resources.filter(({ name }) => isPartOfRestore(name, unstarted, "command", "began"));
  await withProgress("Running `pulumi up --refresh`", stack.up(earlier.map(({ urn }) => urn)));
}
