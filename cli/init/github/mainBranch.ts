import { ghCommand, ghFind, ghGet, ghList } from "../../gh.ts";
import type { Action } from "../action.ts";
import type { Repository } from "./repository.ts";
import type { Safeguard } from "./safeguard.ts";

const RULESET = "etcd-on-gce";

/** A rule that requires pull requests, as a ruleset has it. */
interface ReviewRule {
  readonly required_approving_review_count?: number;
  readonly dismiss_stale_reviews_on_push?: boolean;
  readonly require_last_push_approval?: boolean;
  readonly require_code_owner_review?: boolean;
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

/** What rulesets and classic protection together require of a change to `main`. */
export interface MainRules {
  /** Only the rules that nobody can bypass. */
  readonly reviews: readonly ReviewRule[];
  readonly checks: readonly string[];
}

export async function readMainRules({ path }: Repository): Promise<MainRules> {
  const [rules, classic] = await Promise.all([
    ghList<ActiveRule>(`${path}/rules/branches/main`),
    ghFind<ClassicProtection>(`${path}/branches/main/protection`),
  ]);
  const inRulesets = await Promise.all(
    rules
      .filter(({ type }) => type === "pull_request")
      .map(async ({ ruleset_id, parameters = {} }) => {
        // The list is missing unless the caller may edit the ruleset, and anyone could then be on it.
        const ruleset = await ghFind<{ bypass_actors?: unknown[] }>(`${path}/rulesets/${ruleset_id}`);
        return ruleset?.bypass_actors?.length === 0 ? [parameters] : [];
      }),
  );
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

/** @param needsApproval false for someone who works alone, and so cannot get a pull request approved. */
export async function inspectMain(
  repository: Repository,
  { reviews }: MainRules,
  needsApproval: boolean,
): Promise<Safeguard> {
  const gap = needsApproval ? approvalGap(reviews) : reviews.length === 0 && "a pull request";
  const bots = needsApproval ? await inspectBotApproval(repository, reviews) : undefined;
  const needsRuleset = !!gap || bots?.needsRuleset;
  return {
    actions: [
      ...(needsRuleset ? [await addRuleset(repository, needsApproval)] : []),
      ...(bots?.actions ?? []),
    ],
    results: [],
    gaps: [
      ...(gap ? [`main has no rule without a bypass that requires ${gap}`] : []),
      ...(bots ? ["a workflow can approve a pull request into main"] : []),
    ],
  };
}

function approvalGap(reviews: readonly ReviewRule[]): string | false {
  if (!reviews.some((rule) => rule.required_approving_review_count)) return "an approval";
  const isRenewed = reviews.some(
    (rule) => rule.dismiss_stale_reviews_on_push || rule.require_last_push_approval,
  );
  return !isRenewed && "a new approval after each push";
}

/** Anyone who can push could have a workflow approve their own pull request. Undefined if that is prevented. */
async function inspectBotApproval(
  { path }: Repository,
  reviews: readonly ReviewRule[],
): Promise<{ actions: Action[]; needsRuleset: boolean } | undefined> {
  const setting = `${path}/actions/permissions/workflow`;
  const now = await ghGet<{ can_approve_pull_request_reviews?: boolean }>(setting);
  if (now.can_approve_pull_request_reviews === false) return undefined;
  // A rule for code owners requires nothing until their file has been merged, and GitHub skips each line with an error.
  const owners = await ghFind<{ errors?: unknown[] }>(`${path}/codeowners/errors`);
  if (owners?.errors?.length === 0)
    return reviews.some((rule) => rule.require_code_owner_review)
      ? undefined
      : { actions: [], needsRuleset: true };
  const forbid = {
    title:
      "Stop workflows from creating and approving pull requests, because main has no CODEOWNERS file without errors",
    command: ghCommand("PUT", setting, { ...now, can_approve_pull_request_reviews: false }),
  };
  return { actions: [forbid], needsRuleset: false };
}

/** Rulesets add up, so a new one cannot weaken a rule. Editing one could, even if an earlier run created it. */
async function addRuleset(repository: Repository, needsApproval: boolean): Promise<Action> {
  const taken = (await ghList<{ name: string }>(`${repository.path}/rulesets`)).map(({ name }) => name);
  let name = RULESET;
  for (let number = 2; taken.includes(name); number++) name = `${RULESET} ${number}`;
  const parameters = {
    required_approving_review_count: needsApproval ? 1 : 0,
    dismiss_stale_reviews_on_push: needsApproval,
    require_last_push_approval: needsApproval,
    require_code_owner_review: needsApproval,
    required_review_thread_resolution: false,
  };
  return {
    title: `Add the ruleset "${name}": everyone needs a pull request${needsApproval ? " and someone else's approval" : ""} to change main`,
    command: rulesetCommand(repository, name, [
      { type: "pull_request", parameters },
      { type: "deletion" },
      { type: "non_fast_forward" },
    ]),
  };
}

/** Each check gets a ruleset of its own, which a team deletes when it drops the stack. */
export function requireCheckCommand(repository: Repository, context: string): string {
  const parameters = { required_status_checks: [{ context }], strict_required_status_checks_policy: false };
  const rules = [{ type: "required_status_checks", parameters }];
  return `${rulesetCommand(repository, `${RULESET}: ${context}`, rules)} --silent`;
}

function rulesetCommand({ path }: Repository, name: string, rules: readonly object[]): string {
  const conditions = { ref_name: { include: ["refs/heads/main"], exclude: [] } };
  const ruleset = { name, target: "branch", enforcement: "active", bypass_actors: [], conditions, rules };
  return ghCommand("POST", `${path}/rulesets`, ruleset);
}
