import { GCLOUD_ENV } from "../../client/gcloudEnv.ts";
import { runProgram } from "../../client/runProgram.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { errorIn } from "../gcloud.ts";
import { GH_ENV } from "../gh.ts";
import { problemsIn, renderCheckResults } from "../preflight/checkResult.ts";
import { type DisabledApi, disabledApiIn } from "../preflight/googleErrors.ts";
import { PULUMI_ENV } from "../pulumi.ts";
import { confirm, err, printReport, progress } from "../terminal.ts";
import { retry } from "../wait.ts";
import type { Action } from "./action.ts";
import { findOwnStack } from "./backend.ts";
import { type Flags, type Goal, goalOf } from "./goal.ts";
import { type Inventory, takeInventory } from "./inventory.ts";
import { readLocalProject } from "./localProject.ts";
import { type Access, checkGoalAccess, inspectLookUpApis } from "./lookUpApis.ts";
import { nextSteps } from "./nextSteps.ts";

const PROPAGATION = { limitS: 300, pauseS: 15, what: "Google to apply the change" };

interface InitOptions extends Flags {
  readonly stack?: string;
  readonly cwd?: string;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly format: "text" | "json";
}

/** Checks, asks, and creates what is missing. It runs only what it has listed. Returns the exit code. */
export async function runInit(options: InitOptions): Promise<0 | 1> {
  const local = readLocalProject(options.cwd ?? ".", options.stack ?? "dev");
  const goal = goalOf(local, options, await findOwnStack(local, options));
  progress(`Checking the tools and the project ${goal.project}…`);
  const access = await checkGoalAccess(goal);
  const apis = await inspectLookUpApis(goal, access);
  let found = apis ?? (await takeInventory(goal, access));
  err(`${renderCheckResults(found.results)}\n`);

  const report = (actions: readonly Action[], text: string) => {
    const commands = actions.flatMap(({ title, command }) => (command ? { title, command } : []));
    printReport(options.format, { findings: found.results, commands }, () => text);
  };
  if (options.dryRun) {
    if (apis) progress("Run this command and then init again, which can then check and list the rest.\n");
    report(...dryRun(found, local.dir));
    return problemsIn(found.results).length > 0 ? 1 : 0;
  }

  const done: Action[] = [];
  /** Returns false if a problem prevents it. */
  const carryOut = async ({ results, actions }: Inventory, heading: string): Promise<boolean> => {
    const changed = done.length === 0 ? "Nothing was changed" : "Only the APIs were enabled";
    if (!actions || (problemsIn(results).length > 0 && !options.force)) {
      const force = actions ? " If a check is wrong, add --force." : "";
      report(done, `${changed}. Fix the problems, and run init again.${force}\n`);
      return false;
    }
    if (actions.length === 0) return true;
    err(`${heading} It will:\n${listOf(actions)}\n`);
    await confirm("Go ahead?", options, done.length === 0 ? undefined : "only the APIs were enabled");
    for (const action of actions) await run(action, goal, access);
    done.push(...actions);
    return true;
  };
  if (apis) {
    if (!(await carryOut(apis, "init needs some APIs before it can check and list the rest."))) return 1;
    found = await inventoryOnceEnabled(goal, access);
  }
  if (!(await carryOut(found, "init creates no VMs."))) return 1;
  report(done, nextSteps(goal, found));
  return 0;
}

/** The actions that a dry run prints, and their script. */
function dryRun({ actions: all = [] }: Inventory, dir: string): [actions: Action[], script: string] {
  const leaveOut = (steps: readonly Action[], reason: string) =>
    steps.length > 0 &&
    err(
      `These steps are left out, because ${reason}. Run init without --dry-run for them:\n${listOf(steps)}\n`,
    );
  leaveOut(
    all.filter(({ isEarly }) => isEarly),
    "init has not seen their protection yet",
  );
  leaveOut(
    all.filter(({ perform }) => perform),
    "gcloud has no command for them",
  );
  const actions = all.filter(({ isEarly, command }) => command && !isEarly);
  // These commands replace policies and make grants, which is only safe if every command before them has succeeded.
  const script = [`cd ${shellQuote(dir)}`, ...actions.map(({ command }) => command)].join(" &&\n");
  return [actions, actions.length > 0 ? `${script}\n` : ""];
}

function listOf(actions: readonly Action[]): string {
  return actions.map(({ title }) => `  - ${title}\n`).join("");
}

/** Takes the inventory as soon as the APIs that this run has enabled answer, and prints its new results. */
async function inventoryOnceEnabled(goal: Goal, access: Access): Promise<Inventory> {
  progress("Checking the rest…");
  const found = await retry({ ...PROPAGATION, when: (error) => error instanceof ApiNotReady }, async () => {
    const inventory = await takeInventory(goal, access);
    const off = inventory.results.find(({ disabledApi }) => isPropagating(disabledApi, goal, access));
    if (off) throw new ApiNotReady(`${off.detail}\nFix: ${off.fix}\nThen run init again.`);
    return inventory;
  });
  err(`${renderCheckResults(found.results.filter((result) => !access.results.includes(result)))}\n`);
  return found;
}

/** An API that this run has enabled does not answer yet. */
class ApiNotReady extends Error {}

/** Whether an API that Google calls disabled is one that this run enables. Waiting helps with no other. */
function isPropagating(disabled: DisabledApi | undefined, { project }: Goal, access: Access): boolean {
  if (!disabled || !access.disabledApis?.includes(disabled.api)) return false;
  const number = access.project?.projectNumber;
  return number === undefined || [project, number].includes(disabled.project);
}

/** @throws Error if the action fails. */
async function run(action: Action, goal: Goal, access: Access): Promise<void> {
  const { title, command, perform, retryOn, retryLimitS: limitS = PROPAGATION.limitS, fixes = [] } = action;
  progress(title);
  // Cloud Monitoring is not among the first checks' APIs, but an earlier action may have enabled it.
  const when = ({ message }: Error) =>
    isPropagating(disabledApiIn(message), goal, access) ||
    (!!perform && !!disabledApiIn(message)) ||
    !!retryOn?.test(message);
  const fail = (cause: string, output = cause): never => {
    const fix = fixes.map(([error, text]) => (error.test(output) ? `${text}\n` : "")).join("");
    throw new Error(`${cause}\n${fix}Fix the cause, and run init again. It keeps what it has created.`);
  };
  await retry({ ...PROPAGATION, limitS, when }, async () => {
    await action.before?.();
    await perform?.().catch((error: Error) => fail(error.message));
    if (!command) return;
    const env = { ...process.env, ...GCLOUD_ENV, ...GH_ENV, ...PULUMI_ENV };
    const { exitCode, stderr } = await runProgram(["/bin/sh", "-c", command], { cwd: goal.local.dir, env });
    // Another user's stack was not visible until the role on the bucket was granted.
    if (/stack '.*' already exists/.test(stderr))
      throw new Error("the bucket already has this stack; run init again");
    if (exitCode !== 0) fail(`${errorIn(stderr)}\nThe command was: ${command}`, stderr);
  });
  await action.after?.();
}
