import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { isMajority } from "../members/membership.ts";
import { namesOf, reached, survey, whyNotServing } from "../members/survey.ts";
import { confirm, out, progress, withProgress } from "../terminal.ts";
import { Wait } from "../wait.ts";
import { unmountedAdvice, withWayOut } from "./advice.ts";
import { type Claim, claimControllers, endRestore } from "./claim.ts";
import type { RestoreContext } from "./context.ts";
import { ReadAccess } from "./readAccess.ts";
import { describeProgress, hasBegunUp, isSettingPending, STAGES } from "./stage.ts";
import { onEach, requireUnlocked, untilInterrupted } from "./steps.ts";

const MEMBERS_START = { limitS: 180, pauseS: 3 };

/** Undoes a restore on which no member has started. The marker goes last, so an interrupted abort stays visible. */
export async function abortRestore(context: RestoreContext): Promise<void> {
  const { options, stack, facts, restore } = context;
  const address = restore.backup;
  const silent = context.members.filter(({ status }) => !status);
  const { onAbort } = STAGES[restore.stage];
  if (onAbort === "nothing" && silent.length > 0)
    throw new Error(`no restore in progress was found, but ${namesOf(silent)} did not answer`);
  if (onAbort === "nothing") return out("No restore is in progress, so nothing was changed.\n");
  if (onAbort === "refuse")
    throw new Error(
      withWayOut(
        `nothing was changed. ${describeProgress(restore)}\n` +
          (silent.length > 0 ? `Bring ${namesOf(silent)} back, or finish` : "Finish") +
          ` the restore: ${toolCommand("restore --continue", options)}\n` +
          "The old data is in /mnt/disks/etcd/archive-* on each controller: docs/operate/restore.md#continue-or-abort-a-restore",
        context,
      ),
    );
  out(
    `${describeProgress(restore)}\nAborting puts back any data that it has replaced, and starts the members.\n`,
  );
  await confirm("Abort the restore?", options);
  context.beginChanges();

  // The restore's own `pulumi up` may still be running elsewhere, and be about to start the members.
  await requireUnlocked(context);
  const claim = await claimControllers(reached(context.members));
  if (claim.members.length > 0) await putOldDataBack(claim, context);
  await new ReadAccess(address, context).release();
  if (isSettingPending(context)) stack.setConfig(options.configKey, facts.lastRestoreFrom);
  await endRestore(claim);

  if (silent.length > 0)
    progress(
      `warning: ${namesOf(silent)} did not answer. If a data disk still exists there, abort again when its VM is back.`,
    );
  for (const advice of unmountedAdvice(context.members, context))
    progress(`warning: ${advice} Then abort again.`);
  const next = hasBegunUp(address, facts)
    ? `The restore had begun its \`pulumi up\`. Revert any other setting that you changed for it, then run: ${pulumiCommand("up --refresh", options)}`
    : `Check the cluster: ${toolCommand("status", options)}`;
  // A stack file can be out of date, and the members may have another backup's data by now.
  const result =
    restore.stage === "requested" || claim.members.length === 0
      ? `Reset ${options.configKey}. No data was changed.`
      : `Aborted the restore of ${address}`;
  out(`\n${result}\n\n${next}\n`);
}

async function putOldDataBack({ run, members }: Claim, context: RestoreContext): Promise<void> {
  const answers = await withProgress(
    "Putting the old data back, and starting etcd",
    onEach(members, (controller) => controller.ask("abort-restore", { run })),
  ).catch((error: Error) => {
    throw new Error(`${error.message}\nThe abort has not finished. Run the same command again.`);
  });
  const started = members.filter((_, index) => answers[index]?.isStarted);
  const waitUntilServing = async () => {
    const wait = new Wait({ ...MEMBERS_START, signal: context.signal }, context.clock);
    for (;;) {
      const problems = whyNotServing(await survey(started.map(({ controller }) => controller)));
      if (problems.length === 0 || !(await wait.pause("the members to become healthy"))) return problems;
    }
  };
  const problems = isMajority(started, context)
    ? await untilInterrupted(waitUntilServing, context)
    : ["too few members were started for a quorum."];
  if (problems.length > 0)
    progress(
      `warning: ${problems.join("\n")}\nRun \`${toolCommand("status", context.options)}\` for details.`,
    );
}
