import type { RestoreLimits } from "../../core/controller/phases.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { bucketOf } from "../backups/storage.ts";
import { reached } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import { withWayOut } from "./advice.ts";
import { checkSurvivor, prepareControllers } from "./checks.ts";
import { type Claim, claimControllers, endRestore } from "./claim.ts";
import type { RestoreContext } from "./context.ts";
import { ReadAccess } from "./readAccess.ts";
import type { Source } from "./source.ts";
import { beganMsFor } from "./stage.ts";
import { longStep, onEach, requireUnlocked } from "./steps.ts";

/** A restore that the operator has confirmed. */
export interface ConfirmedRestore {
  readonly source: Source;
  readonly limits: RestoreLimits;
  readonly access: ReadAccess;
}

/** Does everything that can fail while etcd still serves. After a failure, it undoes what this run has done. */
export async function prepareRestore(confirmed: ConfirmedRestore, context: RestoreContext): Promise<Claim> {
  const { address, copyFrom } = confirmed.source;
  const { stack, storage, options, restore } = context;
  let claim: Claim | undefined;
  try {
    if (copyFrom)
      await longStep(`Copying ${copyFrom} to the bucket`, () => storage.copy(copyFrom, address), context);
    await requireUnlocked(context);
    claim = await claimControllers(reached(context.members));
    await checkAndRecord(confirmed, claim, context);
    context.signal.throwIfAborted();
    stack.setConfig(options.configKey, address);
    return claim;
  } catch (error) {
    await confirmed.access.revokeGranted();
    // If another run has taken over, the marker is now that run's, and the controllers keep it.
    if (claim && !restore.marker) await endRestore(claim).catch(() => undefined);
    const unchanged = `This run did not stop etcd, and ${options.configKey} is unchanged.`;
    const earlier = restore.marker
      ? ` An earlier restore is still unfinished: see \`${toolCommand("status", options)}\`.`
      : "";
    const message = `${(error as Error).message}\n${unchanged}${earlier}`;
    throw new Error(restore.explainsOutage ? withWayOut(message, context) : message);
  }
}

async function checkAndRecord(
  { source, limits, access }: ConfirmedRestore,
  { run, members }: Claim,
  context: RestoreContext,
): Promise<void> {
  const { address, survivor } = source;
  const earlier = context.restore;
  const { configKey, bucketProject = "", ignoreSurvivors = false } = context.options;
  const beganMs = beganMsFor(address, earlier, context.now);
  const request = {
    run,
    backup: address,
    source: survivor?.controller.name ?? address,
    beganMs,
    configKey,
    grant: await access.isOwnedByRestore(),
    bucketProject,
    ignoreSurvivors,
    silent: context.members.filter(({ status }) => !status).map(({ controller }) => controller.name),
  };
  const begin = () => onEach(members, (controller) => controller.ask("begin-restore", request));

  // The marker comes first, so that whatever a killed run leaves behind can be found and undone. An earlier restore keeps
  // its marker until this one has passed the checks.
  if (!earlier.marker) await begin();
  const { found, notChecked } = survivor
    ? await checkSurvivor({ ...source, survivor }, limits, context)
    : await prepareControllers(source, { limits, beganMs, access, run }, context);
  for (const sentence of notChecked) progress(`note: ${sentence}`);
  // No controller has read the bucket yet. The access propagates while the other steps run.
  if (!found) await access.grant();

  // The checks can take an hour, so both locks are checked again: Pulumi's, and the stop lock that `begin` takes.
  await requireUnlocked(context);
  if (earlier.ownsAccess && bucketOf(earlier.backup) !== access.bucket)
    await new ReadAccess(earlier.backup, context).release();
  await begin();
}
