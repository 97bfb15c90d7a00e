import { tmpdir } from "node:os";
import { toolCommand } from "../../core/toolCommand.ts";
import { withDownload } from "../backups/download.ts";
import { isDiskGone, vmsInTheWay } from "../members/machines.ts";
import { serving } from "../members/survey.ts";
import { confirm, out, withProgress } from "../terminal.ts";
import { abortFirstAdvice, bringBackAdvice, capacityAdvice, commandTo, withWayOut } from "./advice.ts";
import { requireFileFits } from "./checks.ts";
import type { Claim } from "./claim.ts";
import type { RestoreContext } from "./context.ts";
import { describeRestore } from "./describe.ts";
import { finishRestore, reportRestored } from "./finish.ts";
import { previewRestore, requireNoDeletions, requireNoProtectionProblem } from "./pendingChanges.ts";
import { prepareRestore } from "./prepare.ts";
import { ReadAccess } from "./readAccess.ts";
import {
  isResumed,
  replacesOnlyNewDisks,
  requireBestSource,
  requireSameLatest,
  resolveSource,
  type Source,
  withLatestPinned,
} from "./source.ts";
import {
  describeProgress,
  hasStartedOn,
  isApplied,
  mayBePartlyStarted,
  needsOnlyFinishing,
  STAGES,
} from "./stage.ts";
import { isPartOfRestore } from "./stateRecords.ts";
import { longStep, onEach } from "./steps.ts";
import { requireNewestSurvivor, SourceDeclined } from "./survivors.ts";

// The Pulumi program does the restore itself: `restoreFrom` chooses the revision, and restores a backup only once. This runs
// the steps around it. Everything that can fail while etcd still serves comes first, and every step can be repeated.

/** @throws Error saying what has been changed, and how to go on. */
export async function runRestore(argument: string, context: RestoreContext): Promise<void> {
  const source = await resolveSource(argument, context);
  if (needsOnlyFinishing(source.address, context.restore)) return runLastSteps(source, context);
  if (hasStartedOn(source.address, context)) return reportRestored(source.address, context);
  const prepared = await withLatestPinned(source, context, () => {
    requireReplaceable(context);
    requireRouteForPulumi(context);
    requireSameLatest(source, context);
    if (!continuesAfterStop(source, context)) requireNoVmInTheWay(context);
    requireBestSource(argument, source, context);
    return confirmAndPrepare(source, context);
  });
  return replaceData(source, prepared, context);
}

/** The argument of the command that began the restore in progress. */
export function argumentToContinue({ restore, members, options }: RestoreContext): string {
  const { source, stage } = restore;
  // A controller must not be able to name a file on this machine, which would then be uploaded.
  if (!source.startsWith("gs://") && !members.some(({ controller }) => controller.name === source))
    throw new Error(
      "no restore is in progress, as far as the stack's configuration and the controllers that answer show",
    );
  if (STAGES[stage].onContinue === "refuse")
    throw new Error(
      `nothing was changed. ${describeProgress(restore)}\n` +
        `Remove it with \`${toolCommand("restore --abort", options)}\`, or name a source to restore.`,
    );
  return source;
}

/** What a restore holds once it has passed its checks. */
interface Prepared {
  readonly claim: Claim;
  readonly access: ReadAccess;
}

async function confirmAndPrepare(source: Source, context: RestoreContext): Promise<Prepared> {
  const { options } = context;
  const { address, file } = source;
  const pending = await previewRestore(address, context);
  if (file) requireFileFits(file, pending.limits);
  if (!continuesAfterStop(source, context)) requireNoProtectionProblem(pending);
  out(describeRestore(source, pending, context));
  requireNoDeletions(pending, adviceOnDeletions(source, context), context);
  await confirm("Restore?", options);
  context.beginChanges();

  const access = new ReadAccess(address, context);
  const claim = await prepareRestore({ source, limits: pending.limits, access }, context);
  return { claim, access };
}

async function replaceData(
  source: Source,
  { claim, access }: Prepared,
  context: RestoreContext,
): Promise<void> {
  const { address } = source;
  try {
    await stopAndCollect(source, claim, context);
    await access.grantIfDenied(() => up(address, earlierAttempts(address, context), context));
  } catch (error) {
    if (error instanceof SourceDeclined) throw error;
    // Without a marker, a later command might take the access for the user's own. Continuing grants it again.
    if (claim.members.length === 0) await access.revokeGranted();
    throw new Error(`${(error as Error).message}\n${unfinishedAdvice(source, context)}`);
  }
  await finishRestore(address, access, context);
}

/** An abort then has nothing to bring back, and it is normal that no controller has answered. */
function hasNoOldDisk(source: Source, context: RestoreContext): boolean {
  const { members, machines } = context;
  const areAllDisksGone = members.every(({ controller }) => isDiskGone(controller.name, machines));
  return areAllDisksGone || replacesOnlyNewDisks(source, context);
}

/** A refusal prolongs the outage of a restore that has stopped etcd, so it has to name the ways to end it. */
function adviceOnDeletions(source: Source, context: RestoreContext): string[] {
  const { options, restore } = context;
  const { hasStoppedEtcd, onAbort } = STAGES[restore.stage];
  const isStopped = hasStoppedEtcd !== "no";
  const allowing = commandTo("continue", { ...context, options: { ...options, allowDeletions: true } });
  const continues = options.continue || (isStopped && isResumed(source, context));
  const canAbort = isStopped && onAbort === "undo" && !hasNoOldDisk(source, context);
  return [
    isStopped && `The restore of ${restore.source} has not finished, and etcd may be stopped.`,
    continues && `To continue the restore with these deletions, run \`${allowing}\`.`,
    canAbort && `To abort it instead, run \`${commandTo("abort", context)}\`.`,
  ].filter((line) => line !== false);
}

function unfinishedAdvice(source: Source, context: RestoreContext): string {
  const toContinue = `Continue it with \`${commandTo("continue", context)}\``;
  if (hasNoOldDisk(source, context))
    return `The restore has not finished. Fix the cause, but do not run \`pulumi up\` yourself. ${toContinue}.`;
  return withWayOut(
    `The restore has not finished, and etcd may be stopped. ${toContinue}, or abort it with \`${commandTo("abort", context)}\`.`,
    context,
  );
}

async function runLastSteps(source: Source, context: RestoreContext): Promise<void> {
  const { options, restore, stack } = context;
  const needsUp = !isApplied(restore.backup, context);
  out(`${describeProgress(restore)}\nOnly the last steps are left. No data will be replaced.\n`);
  if (needsUp) {
    const pending = await previewRestore(restore.backup, context);
    out(`\n${pending.description}\n`);
    requireNoDeletions(pending, adviceOnDeletions(source, context), context);
  }
  await confirm("Finish the restore?", options);
  context.beginChanges();

  const access = new ReadAccess(restore.backup, context);
  stack.setConfig(options.configKey, restore.backup);
  try {
    if (needsUp) await access.grantIfDenied(() => up(restore.backup, [], context));
  } catch (error) {
    const message = `${(error as Error).message}\nThe restore has not finished. Continue it with \`${commandTo("continue", context)}\`.`;
    throw new Error(withWayOut(message, context));
  }
  await finishRestore(restore.backup, access, context);
}

/** Without a marker, someone may just have set `restoreFrom` by hand while the cluster is down. */
function continuesAfterStop(source: Source, context: RestoreContext): boolean {
  const { stage, marker } = context.restore;
  return (
    STAGES[stage].hasStoppedEtcd === "yes" &&
    isResumed(source, context) &&
    Boolean(marker || context.options.continue)
  );
}

/** If only some members have started on a backup, aborting a second restore would put back the data of two clusters. */
function requireReplaceable(context: RestoreContext): void {
  const { restore } = context;
  if (!mayBePartlyStarted(restore, context)) return;
  const message =
    `nothing was changed. ${describeProgress(restore)}\n` +
    `Start the other members before you restore something else: ${commandTo("continue", context)}`;
  throw new Error(withWayOut(message, context));
}

/** `--outside` does not apply to `pulumi up`, which would time out only after etcd has been stopped. */
function requireRouteForPulumi({ options, facts, stack }: RestoreContext): void {
  if (!options.outside || !facts.pulumiConnectsInside) return;
  // An unset setting does not switch this cluster to IAP: its program either passes "internal" itself, or is refused.
  if (!["", "internal"].includes(stack.config("sshReach"))) return;
  throw new Error(
    '--outside: a restore runs `pulumi up`, which cannot reach the controllers from outside the VPC while this cluster uses sshReach "internal". ' +
      'Nothing was changed. Restore from inside the VPC, or set sshReach to "iap" first: docs/operate/networks-and-ssh.md#ssh-access',
  );
}

/** Such a VM would make `pulumi up` fail, after the other members have been stopped. */
function requireNoVmInTheWay(context: RestoreContext): void {
  const { machines, members, options } = context;
  const inTheWay = vmsInTheWay(machines);
  if (inTheWay.length === 0) return;
  const mayHideSurvivor =
    serving(members).length === 0 && [...machines.values()].some(({ hasDisk }) => hasDisk);
  throw new Error(
    "nothing was changed: a restore needs each VM to be running with its data disk.\n" +
      (mayHideSurvivor ? abortFirstAdvice(context) : "") +
      `${bringBackAdvice(inTheWay, context).join("\n")}\n` +
      `Then run \`${toolCommand("status", options)}\`, because a member that comes back may make the restore unnecessary.`,
  );
}

async function stopAndCollect(
  { address, survivor }: Source,
  { run, members }: Claim,
  context: RestoreContext,
): Promise<void> {
  const { storage } = context;
  // The program checks for itself that no etcd runs, including on controllers that did not answer here.
  if (members.length > 0)
    await withProgress(
      "Stopping etcd",
      onEach(members, (controller) => controller.ask("disable-etcd", { run })),
    );
  if (!survivor) return;
  await requireNewestSurvivor(survivor, members, context);
  await longStep(
    `Copying the data of ${survivor.controller.name} to the bucket`,
    () => withDownload(survivor.controller, tmpdir(), (path) => storage.copy(path, address)),
    context,
  );
}

/**
 * Pulumi would skip the restore Commands that succeeded in an earlier attempt, although an abort may have put the old
 * data back since. So they are replaced, which takes no time on a controller that still has the backup's data.
 */
function earlierAttempts(address: string, { stack }: RestoreContext): string[] {
  const { resources } = stack.facts();
  return resources
    .filter(({ name }) => isPartOfRestore(name, address, "command", "began"))
    .map(({ urn }) => urn);
}

async function up(address: string, replaced: readonly string[], context: RestoreContext): Promise<void> {
  const { stack, signal } = context;
  signal.throwIfAborted();
  await withProgress("Running `pulumi up --refresh`", stack.up(address, replaced)).catch((error: Error) => {
    if (!signal.aborted) error.message = [error.message, ...capacityAdvice(context)].join("\n");
    throw error;
  });
}
