import { ghCommand } from "../../../ghCommand.ts";
import { asWarning, type CheckResult, notChecked, problem, warning } from "../../../preflight/checkResult.ts";
import { describeSharedVariables, LIST_FILE, variableSuffix } from "../../../workflows/stackList.ts";
import type { Repository, Variable, VariableFacts } from "../../facts/github.ts";
import { ANOTHER_NAME, type GitHubGoal, OWN_PROJECT } from "../../goal/github.ts";
import { accountOf, JOBS, type Job } from "../../goal/jobs.ts";
import type { LocalProject } from "../../goal/localProject.ts";
import type { Action } from "../action.ts";
import type { Part } from "../part.ts";

const CHECK = "Variables";
const PROVIDER = "GCP_WORKLOAD_IDENTITY_PROVIDER";

/**
 * Only one of these two variables names `etcd-up`. The first also limits the job to safe changes, so a workflow that
 * does not know of that limit, or a repository that has lost the variable, cannot log in.
 */
const SAFE_UP = "GCP_SAFE_UP_SERVICE_ACCOUNT";
const UP = "GCP_UP_SERVICE_ACCOUNT";

interface VariablesPart extends Part {
  /** Deletes the variable of the mode that no longer applies, which can lift the limit on `up`. */
  readonly removal: Action | undefined;
  /** The other listed stacks whose jobs cannot log in, because they have no variables. */
  readonly notSetUp: readonly string[];
}

/** Returns a problem if another stack's variables name this project's accounts. */
export function checkSharedAccounts(
  { stack, project }: GitHubGoal,
  found: VariableFacts,
): CheckResult | undefined {
  const shared = effectiveIn(found).find(({ name, value }) => {
    const [, ofStack] = /^GCP_[A-Z_]+?_SERVICE_ACCOUNT_(.*)$/.exec(name) ?? [];
    return (
      ofStack && ofStack !== variableSuffix(stack) && JOBS.some((job) => accountOf(job, project) === value)
    );
  });
  if (!shared) return undefined;
  const detail = `the variable ${shared.name} shows that another stack uses the accounts of ${project}`;
  return problem("GitHub", detail, `${OWN_PROJECT}. If that stack is gone, delete its variables`);
}

/** Returns a problem if the stack's variables belong to another stack, whose entry in the list may not be merged yet. */
export function checkSharedVariables(
  { stack, project }: GitHubGoal,
  { otherStacks }: LocalProject,
  found: VariableFacts,
): CheckResult | undefined {
  const account = effectiveIn(found).find(
    ({ name }) => name === `GCP_VERIFY_SERVICE_ACCOUNT_${variableSuffix(stack)}`,
  )?.value;
  if (account === accountOf("verify", project)) return undefined;
  const owners = Object.keys(otherStacks).filter(
    (name) => account === accountOf("verify", String(otherStacks[name]?.value?.provider.project)),
  );
  const shared = describeSharedVariables([...owners, stack]);
  if (!shared) return undefined;
  return problem("GitHub", shared, `${ANOTHER_NAME}. If the other stack no longer uses them, delete them`);
}

/** Finds the variables that the stack's jobs lack. */
export function planVariables(
  goal: GitHubGoal,
  { path }: Repository,
  found: VariableFacts,
  pool: string,
): VariablesPart {
  const { stack, project, jobs, isSafeOnly } = goal;
  const { own, inherited, byEnvironment } = found;
  const named = (prefix: string) => `${prefix.toUpperCase()}_${variableSuffix(stack)}`;
  const accountVariable = (job: Job) =>
    named(job === "up" && isSafeOnly ? SAFE_UP : `GCP_${job}_SERVICE_ACCOUNT`);
  const wanted: Variable[] = [
    { name: named(PROVIDER), value: `${pool}/providers/github` },
    ...jobs.map((job) => ({ name: accountVariable(job), value: accountOf(job, project) })),
  ];
  const effective = effectiveIn(found);
  const differs = (one: Variable) =>
    wanted.some(({ name, value }) => name === one.name && value !== one.value);
  const isSet = (among: readonly Variable[], prefix: string) =>
    among.some(({ name }) => name === named(prefix));
  const outdated = isSafeOnly ? UP : SAFE_UP;
  const unlimited = problem(
    CHECK,
    `${named(UP)} lets the workflows deploy any change to ${stack}, although no job waits for an approval`,
    `let init replace it with ${named(SAFE_UP)}`,
  );
  const isUnlimited = isSafeOnly && isSet(effective, UP) && !isSet(effective, SAFE_UP);
  const notSetUp = goal.list
    .map((entry) => entry.stack)
    .filter(
      (other) =>
        other !== stack && !effective.some(({ name }) => name === `${PROVIDER}_${variableSuffix(other)}`),
    );
  return {
    notSetUp,
    removal:
      jobs.includes("up") && isSet(own, outdated)
        ? {
            title: `Delete the variable ${named(outdated)}, which ${accountVariable("up")} replaces`,
            command: ghCommand("DELETE", `${path}/actions/variables/${named(outdated)}`),
          }
        : undefined,
    actions: wanted.flatMap((variable) => {
      const { name, value } = variable;
      const now = effective.find((one) => one.name === name);
      if (now?.value === value) return [];
      return {
        title: `Set the variable ${name} to ${value}${now ? ` instead of ${JSON.stringify(now.value)}` : ""}`,
        command:
          now && own.includes(now)
            ? ghCommand("PATCH", `${path}/actions/variables/${name}`, variable)
            : ghCommand("POST", `${path}/actions/variables`, variable),
      };
    }),
    results: [
      // A run that is about to replace the variable only warns, because a problem would keep it from doing so.
      ...(isUnlimited ? [goal.isAudit ? unlimited : asWarning(unlimited)] : []),
      ...notSetUp.map((other) =>
        warning(
          CHECK,
          `${LIST_FILE} lists ${other}, which has no variables, so its jobs fail, and no stack after it is deployed`,
          `run init --github for ${other} too, or remove it from that list`,
        ),
      ),
      ...[inherited, ...Object.values(byEnvironment)].flatMap((list) =>
        list.state === "unreadable" ? notChecked(CHECK, list.reason, list.advice) : [],
      ),
      ...Object.entries(byEnvironment).flatMap(([environment, overrides]) =>
        (overrides.value ?? [])
          .filter(differs)
          .map(({ name }) =>
            problem(
              CHECK,
              `the environment ${environment} overrides ${name} with another value`,
              `remove that variable:\n${ghCommand("DELETE", `${path}/environments/${environment}/variables/${name}`)}`,
            ),
          ),
      ),
    ],
  };
}

function effectiveIn({ own, inherited }: VariableFacts): Variable[] {
  return [...own, ...(inherited.value ?? [])];
}
