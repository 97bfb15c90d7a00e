import { type GhError, ghCommand, ghList } from "../../gh";
import { problem } from "../../preflight/checkResult";
import type { Part } from "../action";
import { type GitHubGoal, OWN_PROJECT } from "./goal";
import { accountOf, environmentOf, JOBS } from "./jobs";
import { type Repository, Unusable } from "./repository";

interface Variable {
  readonly name: string;
  readonly value: string;
}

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
    repository.isInOrganisation ? listIfAny(`${path}/actions/organization-variables`) : [],
    ...environments.map((name) => listIfAny(`${path}/environments/${name}/variables`)),
  ]);
  const effective = [...own, ...inherited];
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
    results: environments.flatMap((environment, index) =>
      (overrides[index] ?? [])
        .filter(differs)
        .map(({ name }) =>
          problem(
            "Variables",
            `the environment ${environment} overrides ${name} with another value`,
            `remove that variable:\n${ghCommand("DELETE", `${path}/environments/${environment}/variables/${name}`)}`,
          ),
        ),
    ),
  };
}

/** The environment may not exist yet, and some plans do not have these variables. */
function listIfAny(path: string): Promise<Variable[]> {
  return ghList<Variable>(path, "variables").catch((error: GhError) => {
    if (![403, 404, 422].includes(error.status ?? 0)) throw error;
    return [];
  });
}
