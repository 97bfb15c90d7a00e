import { type GhError, ghAdvice, ghCommand, ghList } from "../../gh";
import { type CheckResult, notChecked, problem } from "../../preflight/checkResult";
import type { Part } from "../action";
import { type GitHubGoal, OWN_PROJECT } from "./goal";
import { accountOf, environmentOf, JOBS } from "./jobs";
import { type Repository, Unusable } from "./repository";

const CHECK = "Variables";

interface Variable {
  readonly name: string;
  readonly value: string;
}

interface Listing {
  readonly variables: readonly Variable[];
  /** Set if there may be variables that GitHub refused to show. */
  readonly unread?: CheckResult;
}

const NONE: Listing = { variables: [] };

/** Finds the variables that the stack's jobs lack. @throws Unusable if another stack's variables name its accounts. */
export async function inspectVariables(
  goal: GitHubGoal,
  repository: Repository,
  pool: string,
): Promise<Part> {
  const { stack, project, jobs } = goal;
  const { path } = repository;
  const named = (prefix: string) => `${prefix}_${stack}`.toUpperCase();
  const wanted: Variable[] = [
    { name: named("GCP_WORKLOAD_IDENTITY_PROVIDER"), value: `${pool}/providers/github` },
    { name: named("PULUMI_BACKEND_URL"), value: `gs://${goal.backend.bucket}` },
    ...jobs.map((job) => ({ name: named(`GCP_${job}_SERVICE_ACCOUNT`), value: accountOf(job, project) })),
  ];
  const environments = jobs.flatMap((job) => environmentOf(job, stack) ?? []);
  const [own, inherited, ...overrides] = await Promise.all([
    ghList<Variable>(`${path}/actions/variables`, "variables"),
    repository.isInOrganisation ? listIfAny(`${path}/actions/organization-variables`) : NONE,
    ...environments.map((name) => listIfAny(`${path}/environments/${name}/variables`)),
  ]);
  const effective = [...own, ...inherited.variables];
  const shared = effective.find(({ name, value }) => {
    const [, ofStack] = /^GCP_[A-Z]+_SERVICE_ACCOUNT_(.*)$/.exec(name) ?? [];
    return (
      ofStack && ofStack !== stack.toUpperCase() && JOBS.some((job) => accountOf(job, project) === value)
    );
  });
  if (shared)
    throw new Unusable(
      `the variable ${shared.name} shows that another stack uses the accounts of ${project}`,
      `${OWN_PROJECT}. If that stack is gone, delete its variables`,
    );

  const differs = (one: Variable) =>
    wanted.some(({ name, value }) => name === one.name && value !== one.value);
  return {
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
      ...[inherited, ...overrides].flatMap(({ unread }) => unread ?? []),
      ...environments.flatMap((environment, index) =>
        (overrides[index]?.variables ?? [])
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

/** The environment may not exist yet, and some plans do not have these variables. */
function listIfAny(path: string): Promise<Listing> {
  return ghList<Variable>(path, "variables").then(
    (variables) => ({ variables }),
    (error: GhError) => {
      if (![403, 404, 422].includes(error.status ?? 0)) throw error;
      const isRefused = error.status === 403 && !error.message.includes("Upgrade to GitHub");
      return isRefused ? { ...NONE, unread: notChecked(CHECK, error.message, ghAdvice(error)) } : NONE;
    },
  );
}
