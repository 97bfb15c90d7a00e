import { includesBackup } from "../../core/etcd/backup";
import { pulumiCommand, toolCommand } from "../../core/toolCommand";
import { namesOf, type Reached, reached, serving, survey } from "../members/survey";
import { confirm, out, progress, withProgress } from "../terminal";
import { hasStartedOn, type RestoreContext, unfinishedRestore } from "./context";
import { ReadAccess } from "./readAccess";
import { isPartOfRestore } from "./stateRecords";
import { cleanUpControllers, longStep, onEach } from "./steps";

const POLL_S = 3;
const POLLS = 60;

/** Undoes a restore on which no member has started. The marker goes last, so an interrupted abort stays visible. */
export async function abortRestore(context: RestoreContext): Promise<void> {
  const { options, stack, facts, configured } = context;
  const address = unfinishedRestore(context);
  const members = reached(context.members);
  const silent = context.members.filter(({ status }) => !status);
  if (!address && silent.length > 0)
    throw new Error(`no restore in progress was found, but ${namesOf(silent)} did not answer`);
  if (!address) return out("No restore is in progress, so nothing was changed.\n");
  requireNotStarted(address, context);
  out(`This aborts the restore of ${address}, and starts the members on the data that they had before it.\n`);
  await confirm("Abort the restore?", options);
  context.beginChanges();

  if (members.length > 0) {
    // The restore's own `pulumi up` may still be running elsewhere, and be about to start the members.
    await withProgress("Checking that no other run has locked the stack", stack.requireUnlocked());
    // It may also have ended since the controllers were asked, for example while the confirmation was waiting.
    requireNotStarted(address, { ...context, members: await survey(facts.controllers) });
    await putOldDataBack(members, context);
  }
  await new ReadAccess(address, context).revokeAll();
  if (configured && !includesBackup(facts.restoredBackups, configured))
    stack.setConfig(options.configKey, facts.lastRestoreFrom);
  await cleanUpControllers(members);

  if (silent.length > 0)
    progress(
      `warning: ${namesOf(silent)} did not answer. If a data disk still exists there, abort again when its VM is back.`,
    );
  const hasRunUp = facts.resources.some(({ name }) => isPartOfRestore(name, address, "limits", "began"));
  const next = hasRunUp
    ? `The restore had begun its \`pulumi up\`. Revert any other setting that you changed for it, then run: ${pulumiCommand("up --refresh", options)}`
    : `Check the cluster: ${toolCommand("status", options)}`;
  out(`\nAborted the restore of ${address}\n\n${next}\n`);
}

function requireNotStarted(address: string, context: RestoreContext): void {
  const { members, facts, options } = context;
  const finish = `Finish the restore instead: ${toolCommand("restore --continue", options)}`;
  if (hasStartedOn(address, context))
    throw new Error(
      `nothing was changed: it is too late to abort, because members have started on ${address} and may have taken writes. ` +
        `${finish}\nThe old data is in /mnt/disks/etcd/archive-* on each controller: docs/operate/restore.md#abort-a-restore`,
    );
  const silent = members.filter(({ status }) => !status);
  // Members start only after every restore Command has succeeded, and only a majority of them can take writes.
  const finished = facts.resources.filter(({ name }) => isPartOfRestore(name, address, "command"));
  if (finished.length >= members.length && silent.length > members.length / 2)
    throw new Error(
      `nothing was changed: ${namesOf(silent)} did not answer, and may have started on ${address}. ` +
        `Try again when they are back. ${finish}`,
    );
}

async function putOldDataBack(members: readonly Reached[], context: RestoreContext): Promise<void> {
  const answers = await withProgress(
    "Putting the old data back, and starting etcd",
    onEach(members, (controller) => controller.ask("abort-restore")),
  ).catch((error: Error) => {
    throw new Error(`${error.message}\nThe abort has not finished. Run the same command again.`);
  });
  const started = members.filter((_, index) => answers[index]?.isStarted).map(({ controller }) => controller);
  const waitUntilServing = async () => {
    for (let poll = 0; poll < POLLS; poll++) {
      if (serving(await survey(started)).length === started.length) return true;
      await context.pause(POLL_S);
    }
    return false;
  };
  const hasMajority = started.length > context.members.length / 2;
  if (!hasMajority || !(await longStep("Waiting for the members", waitUntilServing, context)))
    progress(`warning: not every member is serving: see \`${toolCommand("status", context.options)}\`.`);
}
