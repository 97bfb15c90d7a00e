// Reads the repository, its plan and its protection. `init` does so again before each step that relies on them.

import { GhError, ghAdvice, ghFind, ghGet, ghList } from "../../gh.ts";
import { type Fact, known, type Unreadable, unreadable } from "../../preflight/fact.ts";
import { ruleOf } from "../decide/github/environments.ts";
import { needsRuleset } from "../decide/github/mainBranch.ts";
import { worksAlone } from "../decide/github/protection.ts";
import type { People } from "../decide/github/reviewers.ts";
import { checkRepository } from "../decide/github/usable.ts";
import type {
  Environment,
  EnvironmentDescription,
  MainRules,
  ProtectionFacts,
  ReadBack,
  Repository,
  ReviewRule,
} from "../facts/github.ts";
import { type GitHubGoal, REPOSITORY_NAME } from "../goal/github.ts";
import { environmentOf } from "../goal/jobs.ts";

/** The part of GitHub's repository that is used here. */
interface Description {
  readonly id: number;
  readonly full_name: string;
  readonly private: boolean;
  readonly visibility?: string;
  readonly default_branch: string;
  readonly has_issues: boolean;
  readonly owner: { readonly login: string; readonly type: string };
  readonly permissions?: { readonly admin?: boolean };
}

interface ActiveRule {
  readonly type: string;
  readonly ruleset_id: number;
  readonly parameters?: ReviewRule & { readonly required_status_checks?: readonly { context: string }[] };
}

interface ClassicProtection {
  readonly enforce_admins?: { readonly enabled: boolean };
  readonly required_status_checks?: { readonly contexts?: readonly string[] };
  readonly required_pull_request_reviews?: ReviewRule & {
    readonly dismiss_stale_reviews?: boolean;
    readonly require_code_owner_reviews?: boolean;
    readonly bypass_pull_request_allowances?: Readonly<Record<string, readonly unknown[]>>;
  };
}

/** Reads the protection again, as it is now. */
export function observeProtection(goal: GitHubGoal, people: People, name: string): Promise<Fact<ReadBack>> {
  return ghFact(
    readRepository(name).then(async ({ repository, activeRules }) => ({
      repository,
      protection: checkRepository(repository)
        ? undefined
        : await readProtection(goal, people, repository, activeRules),
    })),
  );
}

export function ghFact<T>(lookUp: Promise<T>): Promise<Fact<T>> {
  return lookUp.then(known, refusalOf);
}

export function refusalOf(error: GhError): Unreadable {
  return { ...unreadable(error.message), advice: ghAdvice(error) };
}

/** Also returns the rules for `main`, because only the attempt to read them shows whether the plan has any. */
export async function readRepository(
  typed: string,
): Promise<{ repository: Repository; activeRules: ActiveRule[] }> {
  const found = await ghGet<Description>(`repos/${typed}`);
  const { id, full_name: name } = found;
  // The name goes into the provider's condition, which is code.
  if (!REPOSITORY_NAME.test(name) || !Number.isInteger(id))
    throw new GhError(`repos/${typed}: the answer is not a repository`);
  const [path, isCallerAdmin] = [`repos/${name}`, !!found.permissions?.admin];
  const rules = isCallerAdmin
    ? await ghList<ActiveRule>(`${path}/rules/branches/main`).catch((error: Error) => {
        if (!found.private || !error.message.includes("Upgrade to GitHub")) throw error;
      })
    : undefined;
  const repository = {
    id,
    name,
    path,
    owner: found.owner.login,
    isInOrganisation: found.owner.type === "Organization",
    isPublic: !found.private,
    isCallerAdmin,
    defaultBranch: found.default_branch,
    hasIssues: found.has_issues,
    hasBranchRules: !!rules,
    hasReviewers: !!rules && (await planHasReviewers(found)),
  };
  return { repository, activeRules: rules ?? [] };
}

/** A private repository needs GitHub Enterprise. Only an organisation's owners can see its plan. */
async function planHasReviewers(found: Description): Promise<boolean | undefined> {
  if (!found.private || found.visibility === "internal") return true;
  if (found.owner.type !== "Organization") return false;
  const { plan } = await ghGet<{ plan?: { name: string } }>(`orgs/${found.owner.login}`);
  if (plan?.name === "enterprise") return true;
  return plan?.name === "team" || plan?.name === "free" ? false : undefined;
}

export async function readProtection(
  goal: GitHubGoal,
  people: People,
  repository: Repository,
  activeRules: readonly ActiveRule[],
): Promise<ProtectionFacts | undefined> {
  if (!repository.hasBranchRules) return undefined;
  const { path } = repository;
  const [preview, up, main] = await Promise.all([
    readEnvironment(repository, environmentOf("preview", goal.stack)),
    readEnvironment(repository, environmentOf("up", goal.stack)),
    readMainRules(repository, activeRules),
  ]);
  if (!goal.isReviewed) return { preview, up, main };
  const needsApproval = !worksAlone(goal, people, { preview, up, main });
  const found = { preview, up, main, ...(needsApproval && (await readBotApproval(path))) };
  if (!needsRuleset(found, needsApproval)) return found;
  return {
    ...found,
    rulesetNames: (await ghList<{ name: string }>(`${path}/rulesets`)).map(({ name }) => name),
  };
}

async function readBotApproval(
  path: string,
): Promise<Pick<ProtectionFacts, "workflowPermissions" | "hasValidCodeOwners">> {
  const workflowPermissions = await ghGet<{ can_approve_pull_request_reviews?: boolean }>(
    `${path}/actions/permissions/workflow`,
  );
  if (workflowPermissions.can_approve_pull_request_reviews === false) return { workflowPermissions };
  const owners = await ghFind<{ errors?: unknown[] }>(`${path}/codeowners/errors`);
  return { workflowPermissions, hasValidCodeOwners: owners?.errors?.length === 0 };
}

async function readEnvironment(repository: Repository, name: string): Promise<Environment> {
  const path = `${repository.path}/environments/${name}`;
  const shown = await ghFind<EnvironmentDescription>(path);
  // After a downgrade, GitHub may still show rules that it ignores, and it refuses a write that repeats them.
  const found: EnvironmentDescription | undefined =
    shown && repository.hasReviewers === false
      ? { name: shown.name, deployment_branch_policy: shown.deployment_branch_policy ?? null }
      : shown;
  const reviewers = (ruleOf(found, "required_reviewers")?.reviewers ?? []).map(({ type, reviewer }) => ({
    type,
    id: reviewer.id,
    name: reviewer.login ?? reviewer.slug ?? String(reviewer.id),
  }));
  const patterns: Environment["patterns"] = found?.deployment_branch_policy?.custom_branch_policies
    ? await ghList(`${path}/deployment-branch-policies`, "branch_policies")
    : undefined;
  return { name, path, found, reviewers, patterns };
}

async function readMainRules({ path }: Repository, rules: readonly ActiveRule[]): Promise<MainRules> {
  const [classic, ...inRulesets] = await Promise.all([
    ghFind<ClassicProtection>(`${path}/branches/main/protection`),
    ...rules
      .filter(({ type }) => type === "pull_request")
      .map(async ({ ruleset_id, parameters = {} }) => {
        // The list is missing unless the caller may edit the ruleset, and anyone could then be on it.
        const ruleset = await ghFind<{ bypass_actors?: unknown[] }>(`${path}/rulesets/${ruleset_id}`);
        return ruleset?.bypass_actors?.length === 0 ? [parameters] : [];
      }),
  ]);
  return {
    reviews: [...inRulesets.flat(), ...classicReviews(classic)],
    checks: [
      ...rules
        .flatMap(({ parameters }) => parameters?.required_status_checks ?? [])
        .map((one) => one.context),
      ...(classic?.required_status_checks?.contexts ?? []),
    ],
  };
}

function classicReviews(classic: ClassicProtection | undefined): ReviewRule[] {
  const rule = classic?.required_pull_request_reviews;
  if (!rule || !classic.enforce_admins?.enabled) return [];
  if (Object.values(rule.bypass_pull_request_allowances ?? {}).flat().length > 0) return [];
  return [
    {
      ...rule,
      dismiss_stale_reviews_on_push: !!rule.dismiss_stale_reviews,
      require_code_owner_review: !!rule.require_code_owner_reviews,
    },
  ];
}
