import { relative } from "node:path";
import { GCLOUD_ENV } from "../../client/gcloudEnv";
import { runProgram } from "../../client/runProgram";
import { shellQuote } from "../../core/controller/shell";
import { releaseAdvice } from "../../core/etcd/defects";
import { errorIn } from "../gcloud";
import { GH_ENV } from "../gh";
import { type CheckResult, problemsIn, renderCheckResults } from "../preflight/checkResult";
import { type DisabledApi, disabledApiIn } from "../preflight/googleErrors";
import type { RawSettings } from "../preflight/stackFile";
import { PULUMI_ENV } from "../pulumi";
import { confirm, err, printReport, progress } from "../terminal";
import { retry } from "../wait";
import type { Action } from "./action";
import { findOwnStack } from "./backend";
import { type Flags, type Goal, goalOf } from "./goal";
import { type Inventory, takeInventory } from "./inventory";
import { readLocalProject } from "./localProject";
import { stackName } from "./stackActions";

const PROPAGATION = { limitS: 300, pauseS: 15, what: "Google to apply the change" };

interface InitOptions extends Flags {
  readonly stack?: string;
  readonly cwd?: string;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly format: "text" | "json";
}

/** Checks, asks once, and creates what is missing. Returns the exit code. */
export async function runInit(options: InitOptions): Promise<0 | 1> {
  const local = readLocalProject(options.cwd ?? ".", options.stack ?? "dev");
  const goal = goalOf(local, options, await findOwnStack(local, options));
  const report = ({ results }: Inventory, actions: readonly Action[], text: string) => {
    const commands = actions.map(({ title, command }) => ({ title, command }));
    printReport(options.format, { findings: results, commands }, () => text);
  };
  const allowedActions = ({ results, actions }: Inventory) =>
    problemsIn(results).length === 0 || options.force ? actions : undefined;
  const stop = (found: Inventory, done: readonly Action[]): 1 => {
    const changed = done.length === 0 ? "Nothing was changed." : "Only the APIs were enabled.";
    const force = found.actions ? " If a check is wrong, add --force." : "";
    report(found, done, `${changed} Fix the problems, and run init again.${force}\n`);
    return 1;
  };

  progress(`Checking the tools and the project ${goal.project}…`);
  const first = await takeInventory(goal);
  err(`${renderCheckResults(first.results)}\n`);
  if (options.dryRun) {
    const { actions: all = [], enables, results } = first;
    const actions = all.filter(({ isEarly }) => !isEarly);
    const early = all.filter(({ isEarly }) => isEarly);
    if (early.length > 0)
      err(
        `These steps are left out, because init has not seen their protection yet. Run init without --dry-run for them:\n${listOf(early)}\n`,
      );
    const lines = [`cd ${shellQuote(local.dir)}`, ...actions.map(({ command }) => command)];
    // These commands replace policies and make grants, which is only safe if every command before them has succeeded.
    const script = lines.join(" &&\n");
    if (enables.length > 0)
      progress("After the first command, run init again: it can then choose the zones.\n");
    report(first, actions, actions.length > 0 ? `${script}\n` : "");
    return problemsIn(results).length > 0 ? 1 : 0;
  }
  const planned = allowedActions(first);
  if (!planned) return stop(first, []);
  if (planned.length > 0) {
    err(`init creates no VMs. It will:\n${listOf(planned)}\n`);
    await confirm("Go ahead?", options);
  }

  const done = first.enables.length > 0 ? planned.slice(0, 1) : [];
  let found = first;
  for (const enable of done) {
    await run(enable, goal, first);
    found = await repeatInventory(goal, first);
  }
  const rest = allowedActions(found);
  if (!rest) return stop(found, done);
  for (const action of rest) {
    const warning = await run(action, goal, first);
    if (warning) {
      err(renderCheckResults([warning]));
      found = { ...found, results: [...found.results, warning] };
      break;
    }
    done.push(action);
  }
  report(found, done, nextSteps(goal, found));
  return 0;
}

function listOf(actions: readonly Action[]): string {
  return actions.map(({ title }) => `  - ${title}\n`).join("");
}

/** Takes the inventory again once the APIs have been enabled, and prints what is new. */
async function repeatInventory(goal: Goal, first: Inventory): Promise<Inventory> {
  progress("Checking again, now that the APIs are enabled…");
  const found = await retry(PROPAGATION, async () => {
    const again = await takeInventory(goal);
    const off = again.results.find(({ disabledApi }) => isPropagating(disabledApi, goal, first));
    if (off) throw new Error(`${off.detail}\nFix: ${off.fix}\nThen run init again.`);
    return again;
  });
  const before = new Set(first.results.map(({ detail }) => detail));
  err(renderCheckResults(found.results.filter(({ detail }) => !before.has(detail))));
  return found;
}

/** Whether an API that Google calls disabled is one that this run has just enabled. Waiting helps with no other. */
function isPropagating(disabled: DisabledApi | undefined, { project }: Goal, first: Inventory): boolean {
  if (!disabled || !first.enables.includes(disabled.api)) return false;
  return first.projectNumber === undefined || [project, first.projectNumber].includes(disabled.project);
}

/** Returns a warning if the action has failed and `init` can finish without it. @throws Error if any other fails. */
async function run(action: Action, goal: Goal, first: Inventory): Promise<CheckResult | undefined> {
  const { title, command, retryOn, fixes = [], warnOnFailure } = action;
  progress(title);
  const env = { ...process.env, ...GCLOUD_ENV, ...GH_ENV, ...PULUMI_ENV };
  const when = ({ message }: Error) =>
    isPropagating(disabledApiIn(message), goal, first) || !!retryOn?.test(message);
  const warning = await retry({ ...PROPAGATION, when }, async () => {
    await action.before?.();
    const { exitCode, stderr } = await runProgram(["/bin/sh", "-c", command], { cwd: goal.local.dir, env });
    // Another user's stack was not visible until the role on the bucket was granted.
    if (/stack '.*' already exists/.test(stderr))
      throw new Error("the bucket already has this stack; run init again");
    const fix = fixes.map(([error, text]) => (error.test(stderr) ? `${text}\n` : "")).join("");
    if (exitCode === 0) return undefined;
    if (warnOnFailure) return warnOnFailure(errorIn(stderr));
    throw new Error(
      `${errorIn(stderr)}\nThe command was: ${command}\n${fix}Fix the cause, and run init again. It keeps what it has created.`,
    );
  });
  if (!warning) await action.after?.();
  return warning;
}

function nextSteps(goal: Goal, found: Inventory): string {
  const { local, settings } = goal;
  const { results, zones, hasResources, newSettings = {} } = found;
  const { stack, dir, readsStackFile } = local;
  const { region, osLoginServiceAccount: account } = settings;
  const { backupBucket } = newSettings;
  const { etcdVersion, etcdSha256 }: RawSettings = hasResources ? {} : newSettings;
  const args = Object.entries({
    etcdVersion,
    etcdSha256,
    region,
    zones,
    sshReach: "iap",
    osLoginServiceAccount: account || undefined,
    backupBucket,
  })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
  // The release of a deployed program that does not read the stack's file is not known here. `verify` finds it in the state.
  const version = etcdVersion ?? (local.settings.etcdVersion && settings.etcdVersion);
  const advice = !!version && releaseAdvice(String(version), settings.controllerCount);
  const notes = [
    results.some(({ status }) => status === "warning") && "Read the warnings above before you go on.",
    !readsStackFile && `Give EtcdCluster these arguments in your program: ${args.join(", ")}`,
    readsStackFile &&
      !zones &&
      !hasResources &&
      `No zones were chosen. Check \`zones\` in Pulumi.${stack}.yaml.`,
    ...(found.notes ?? []),
    advice && `Note: ${advice}`,
  ];
  const leftToUser = ["osLoginServiceAccount", "backupBucket"].filter(
    (name) =>
      readsStackFile && hasResources && name in newSettings && newSettings[name] !== local.settings[name],
  );
  const onStack = `--stack ${shellQuote(stackName(goal))}`;
  const commands = [
    relative(".", dir) !== "" && `cd ${shellQuote(dir)}`,
    `source ./Pulumi.${stack}.env`,
    ...leftToUser.map((name) => `pulumi config set ${onStack} ${local.name}:${name} ${newSettings[name]}`),
    `pulumi up ${onStack}`,
    ...(found.afterUp ?? []),
  ];
  const lines = [
    `\nThe stack ${stack} is ready.`,
    ...notes,
    "Next:",
    ...commands.map((line) => line && `  ${line}`),
  ];
  return `${lines.filter(Boolean).join("\n")}\n`;
}
