// A restore's `pulumi up` applies everything that is pending in the checkout. This finds out what that is.

import {
  COMMAND_TYPE,
  parseCommandName,
  type RestoreLimits,
  restoreStashName,
} from "../../core/controller/phases.ts";
import { listed } from "../../core/plan/messages.ts";
import { PROTECTION_GUIDE } from "../../core/plan/protection.ts";
import { restoreLine } from "../../core/plan/restore.ts";
import { printableLines } from "../../core/printable.ts";
import { parseUrn } from "../../core/urn.ts";
import { type Change, changesIn, isOutsideCluster, TYPES } from "../guard/changes.ts";
import { judgePreview } from "../guard/judge.ts";
import { isLoss } from "../guard/outsideCluster.ts";
import { withProgress } from "../terminal.ts";
import { addedControllersAdvice, addedOwnerOf } from "./addedControllers.ts";
import { commandTo } from "./advice.ts";
import type { RestoreContext } from "./context.ts";
import { explainObstacles, obstaclesIn } from "./protection.ts";
import { PreviewFailed } from "./restoreStack.ts";
import { STAGES } from "./stage.ts";
import { isPartOfRestore } from "./stateRecords.ts";

export interface PendingChanges {
  /** The settings that the restored cluster will have. */
  readonly limits: RestoreLimits;
  /** What changes besides the data, for the operator to read. */
  readonly description: string;
  /** The changes that need `--allow-deletions`. */
  readonly deletions: readonly Change[];
  /** Why deletion protection is certain to make `pulumi up` fail, and the way out. Empty if it is not. */
  readonly protectionProblem: string;
}

/** Previews the restore of this backup, and changes nothing. @throws Error if the program would not restore it. */
export async function previewRestore(address: string, context: RestoreContext): Promise<PendingChanges> {
  const { options, stack } = context;
  const preview = await withProgress(
    "Checking the restore with `pulumi preview`",
    stack.preview(options.configKey, address),
  ).catch((error: Error) => {
    throw inOwnWords(error, context);
  });
  const changes = changesIn(preview.steps ?? []);
  const others = changes.filter((change) => change.op !== "same" && !isRoutine(change, context));
  const { program, refused } = judgePreview(preview);
  const obstacles = obstaclesIn(preview);
  const protectionProblem = explainObstacles(
    obstacles.filter(({ isCertain }) => isCertain),
    context,
  );
  const effects = program.changes
    .map((line) => line.replace(/^ *- /, ""))
    .filter((line) => !line.startsWith("restoreFrom ") && line !== restoreLine(address));
  const lines = [
    listed("`pulumi up` will also make these changes:", [...effects, ...others.map(describeChange).sort()]) ||
      "`pulumi up` will change no other setting or cloud resource.",
    ...refused.map(({ reason }) => `warning: ${reason}.`),
    ...(protectionProblem ? [`warning: ${protectionProblem}`] : []),
    ...obstacles
      .filter(({ isCertain }) => !isCertain)
      .map(
        ({ urn }) =>
          `warning: ${parseUrn(urn).name} is protected from deletion. If it has to be replaced, \`pulumi up\` will fail while etcd is stopped: ${PROTECTION_GUIDE}`,
      ),
  ];
  return {
    limits: limitsIn(changes, address, context),
    description: printableLines(lines.join("\n")),
    deletions: others.filter((change) => isDeletion(change, context)),
    protectionProblem,
  };
}

/** Pulumi's own advice is to remove `protect` from the program, which names no cause, and is not enough for a VM. */
function inOwnWords(error: Error, context: RestoreContext): Error {
  if (!(error instanceof PreviewFailed) || !error.preview) return error;
  const obstacles = obstaclesIn(error.preview);
  if (!obstacles.some(({ hasProtectOption }) => hasProtectOption)) return error;
  const problem = explainObstacles(
    obstacles.filter(({ isCertain }) => isCertain),
    context,
  );
  const { hasStoppedEtcd, onAbort } = STAGES[context.restore.stage];
  if (hasStoppedEtcd === "no") return protectionRefusal(problem);
  const abort = onAbort === "refuse" ? "" : ` To abort it instead, run \`${commandTo("abort", context)}\`.`;
  return protectionRefusal(`${problem}\nThe restore has not finished, and etcd may be stopped.${abort}`);
}

function protectionRefusal(problem: string): Error {
  return new Error(printableLines(`nothing was changed: ${problem}`));
}

export function requireNoProtectionProblem({ protectionProblem }: PendingChanges): void {
  if (protectionProblem) throw protectionRefusal(protectionProblem);
}

/** @param unfinishedAdvice how to go on with the restore that this command has taken up, if any. */
export function requireNoDeletions(
  { deletions }: PendingChanges,
  unfinishedAdvice: readonly string[],
  context: RestoreContext,
): void {
  if (context.options.allowDeletions) return;
  const owners = deletions.map(({ op, urn }) => (op === "delete" ? addedOwnerOf(urn, context) : undefined));
  const refusal = listed(
    "nothing was changed: the restore's `pulumi up` would delete these resources:",
    deletions.map(describeChange).sort(),
    ...(owners.every(Boolean)
      ? []
      : [
          "This checkout has undeployed changes. Revert them, or check out the deployed commit. If you want them, add --allow-deletions.",
        ]),
    ...addedControllersAdvice(owners, "add --allow-deletions."),
    ...unfinishedAdvice,
  );
  if (refusal) throw new Error(printableLines(refusal));
}

function describeChange({ op, name, type }: Change): string {
  return `${op} ${name} (${type.split(":").at(-1)})`;
}

/** Every restore runs the cluster's phases. Components, providers and Stashes exist only in the state. */
function isRoutine(change: Change, context: RestoreContext): boolean {
  const { type, name } = change;
  if (type.startsWith("pulumi:") || (change.new ?? change.old)?.custom === false) return true;
  return type === COMMAND_TYPE && parseCommandName(name) !== undefined && isInCluster(change, context);
}

function isDeletion(change: Change, context: RestoreContext): boolean {
  const { op, type } = change;
  if (!isInCluster(change, context) || type === TYPES.disk) return isLoss(change, true);
  // A controller's VM keeps its data disk when it is replaced.
  return type === TYPES.vm && op === "delete";
}

/** The facts leave out the resources of the stack's other clusters. */
function isInCluster({ urn, old }: Change, { facts }: RestoreContext): boolean {
  return !isOutsideCluster(urn) && (!old || facts.resources.some((each) => each.urn === urn));
}

/** A program of the user's own may not read the key at all, or may pass it to several clusters. */
function limitsIn(changes: readonly Change[], address: string, context: RestoreContext): RestoreLimits {
  const { facts, options } = context;
  // Another cluster in the stack may have restored the same backup earlier. Its resources stay unchanged.
  const relevant = changes.filter(
    (change) => change.op !== "delete" && (change.op !== "same" || isInCluster(change, context)),
  );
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
  return limits.new?.inputs?.input as RestoreLimits;
}
