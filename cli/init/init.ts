import { isDeepStrictEqual } from "node:util";
import type { Access } from "../preflight/access.ts";
import { problemsIn, renderCheckResults } from "../preflight/checkResult.ts";
import { observeAccess, observePermissions } from "../preflight/lookUps.ts";
import { confirm, err, printReport, progress } from "../terminal.ts";
import { retry } from "../wait.ts";
import { act, PROPAGATION } from "./act/act.ts";
import { dryRun, listOf } from "./act/listing.ts";
import { copyStack } from "./copy.ts";
import type { Action } from "./decide/action.ts";
import { accessOf, enableLookUpApis, isPropagating, planLookUpApis } from "./decide/apis.ts";
import { decide, type Plan } from "./decide/plan.ts";
import { copyActions } from "./decide/stack/copy.ts";
import type { Facts } from "./facts/facts.ts";
import { type Flags, type Goal, goalOf } from "./goal/goal.ts";
import { readCheckout, readLocalProject } from "./observe/files.ts";
import { observe, type Session } from "./observe/observe.ts";
import { searchForStack } from "./observe/stack.ts";

interface InitOptions extends Flags {
  readonly stack?: string;
  readonly cwd?: string;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly format: "text" | "json";
}

/** A plan, with the facts that it was made from if those have been read. */
interface InformedPlan extends Plan {
  readonly facts?: Facts;
}

/** Observes, decides, asks, and creates what is missing. It runs only what it has listed. Returns the exit code. */
export async function runInit(options: InitOptions): Promise<0 | 1> {
  const { cwd = ".", stack = "dev", from } = options;
  const copy =
    from === undefined ? undefined : await copyStack(readLocalProject(cwd, stack), { ...options, from });
  const copied = copy ? copyActions(copy) : [];
  const local = readLocalProject(cwd, stack, copy?.file?.text);
  const checkout = readCheckout(local);
  const goal = { ...goalOf(local, options, await searchForStack(local, options), checkout), copy };
  progress(`Checking the tools and the project ${goal.project}…`);
  const { facts: accessFacts, login } = await observeAccess(goal.project);
  const access = accessOf(goal, accessFacts);
  const session = login && access.canGoOn ? { access: accessFacts, login } : undefined;
  const enable = enableLookUpApis(goal, access);
  let plan: InformedPlan = session
    ? await firstPlan(goal, session, access, enable)
    : { results: access.results };
  err(`${renderCheckResults(plan.results)}\n`);

  const report = (actions: readonly Action[], text: string) => {
    const commands = actions.flatMap(({ title, command }) => (command ? { title, command } : []));
    printReport(options.format, { findings: plan.results, commands }, () => text);
  };
  if (options.dryRun) {
    if (enable) progress("Run this command and then init again, which can then check and list the rest.\n");
    report(...dryRun(plan.actions ? [...copied, ...plan.actions] : [], local.dir));
    return problemsIn(plan.results).length > 0 ? 1 : 0;
  }

  const done = [...copied];
  /** Returns false if a problem prevents it. */
  const carryOut = async ({ results, actions, facts }: InformedPlan, heading: string): Promise<boolean> => {
    const changes = [
      ...(copied.length > 0 ? [`${copy?.path} was written`] : []),
      ...(done.length > copied.length ? ["the APIs were enabled"] : []),
    ].join(", and ");
    const changed = changes ? `Only ${changes}` : "Nothing was changed";
    if (!session || !actions || (problemsIn(results).length > 0 && !options.force)) {
      const force = actions ? " If a check is wrong, add --force." : "";
      report(done, `${changed}. Fix the problems, and run init again.${force}\n`);
      return false;
    }
    if (actions.length === 0) return true;
    err(`${heading} It will:\n${listOf(actions)}\n`);
    await confirm("Go ahead?", options, changes ? `only ${changes}` : undefined);
    const createdChannels = await act(actions, goal, access, session.login);
    if (facts && createdChannels.length > 0) {
      // Only Google's answer says whether a new channel has to be verified.
      plan = decide(goal, { ...facts, createdChannels });
      err(
        renderCheckResults(plan.results.filter((one) => !results.some((old) => isDeepStrictEqual(old, one)))),
      );
    }
    done.push(...actions);
    return true;
  };
  if (session && enable) {
    if (!(await carryOut(plan, "init needs some APIs before it can check and list the rest."))) return 1;
    progress("Checking the rest…");
    plan = await planOnceEnabled(goal, session, access);
    // Every plan starts with the first checks, which have been printed already.
    err(`${renderCheckResults(plan.results.slice(access.results.length))}\n`);
  }
  if (!(await carryOut(plan, "init creates no VMs."))) return 1;
  report(done, plan.next ?? "");
  return 0;
}

/** @param enable the step that has to come before any further look-up, if there is one. */
async function firstPlan(
  goal: Goal,
  session: Session,
  access: Access,
  enable: Action | undefined,
): Promise<InformedPlan> {
  if (!enable) return observeAndDecide(goal, session);
  const permissions = await observePermissions(session.login, enable.needs ? [enable.needs] : []);
  return planLookUpApis(goal, access, enable, permissions);
}

async function observeAndDecide(goal: Goal, session: Session): Promise<InformedPlan> {
  const facts = await observe(goal, session);
  return { ...decide(goal, facts), facts };
}

/** An API that this run has enabled does not answer yet. */
class ApiNotReady extends Error {}

/** Observes again until the APIs that this run has enabled answer. */
function planOnceEnabled(goal: Goal, session: Session, access: Access): Promise<InformedPlan> {
  return retry({ ...PROPAGATION, when: (error) => error instanceof ApiNotReady }, async () => {
    const plan = await observeAndDecide(goal, session);
    const off = plan.results.find(({ disabledApi }) => isPropagating(disabledApi, goal, access));
    if (off) throw new ApiNotReady(`${off.detail}\nFix: ${off.fix}\nThen run init again.`);
    return plan;
  });
}
