import { ghCommand } from "../../../ghCommand.ts";
import { type CheckResult, notChecked, problem, warning } from "../../../preflight/checkResult.ts";
import type { Environment, EnvironmentDescription, Reviewer } from "../../facts/github.ts";
import type { Action } from "../action.ts";
import { withoutRepeats } from "./reviewers.ts";
import { IF_ON_TEAM, NO_REVIEWERS_ON_PLAN, type Safeguard } from "./safeguard.ts";

const CHECK = "Environments";
const MAX_REVIEWERS = 6;
const NAMED_BRANCHES = { protected_branches: false, custom_branch_policies: true };

/** What to add to an environment. Whatever it has stays. */
export interface EnvironmentRules {
  /** Undefined if its jobs need no approval. */
  readonly reviewers: readonly Reviewer[] | undefined;
  readonly preventsSelfReview: boolean;
  readonly isMainOnly: boolean;
  /** False for an unreviewed stack, whose environment may also accept other branches. */
  readonly isReviewed: boolean;
}

/** Who can approve the environment's jobs once `init` has added the rules. */
export function withRules(
  { found, reviewers }: Environment,
  rules: EnvironmentRules,
): { reviewers: Reviewer[]; preventsSelfReview: boolean } {
  return {
    reviewers: withoutRepeats([...reviewers, ...(rules.reviewers ?? [])]),
    preventsSelfReview:
      rules.preventsSelfReview || !!ruleOf(found, "required_reviewers")?.prevent_self_review,
  };
}

/** Finds out which of the rules an environment lacks. */
export function planEnvironment(environment: Environment, rules: EnvironmentRules): Safeguard {
  const { name, found } = environment;
  const { reviewers } = withRules(environment, rules);
  const needsApproval = rules.reviewers !== undefined;
  const changes = [
    reviewers.length > environment.reviewers.length &&
      `require the approval of ${reviewers.map((one) => one.name).join(" or ")}`,
    rules.preventsSelfReview &&
      !ruleOf(found, "required_reviewers")?.prevent_self_review &&
      "prevent self-review",
    needsApproval && (!found || found.can_admins_bypass) && "let no administrator bypass it",
    rules.isMainOnly && !environment.patterns && "limit it to named branches",
  ].filter((change) => !!change);
  const write = (title: string): Action => ({
    title,
    command: ghCommand("PUT", environment.path, bodyOf(environment, rules)),
    fixes: [
      [/billing plan/, `init could not see your plan, and ${NO_REVIEWERS_ON_PLAN}\nTo finish ${IF_ON_TEAM}.`],
      [
        /can_admins_bypass/,
        `Create the environment ${name} in the repository's settings, and turn off its bypass for administrators there.`,
      ],
    ],
  });
  const title = `${found ? "Change" : "Create"} the environment ${name}${changes.length > 0 ? ": " : ""}`;
  const writes = !found || changes.length > 0 ? [write(title + changes.join(", "))] : [];
  const branches = rules.isMainOnly ? planBranches(environment, rules.isReviewed) : undefined;

  const results: (CheckResult | false | undefined)[] = [
    reviewers.length > MAX_REVIEWERS &&
      problem(
        CHECK,
        `${name} would have ${reviewers.length} reviewers, and GitHub allows ${MAX_REVIEWERS}`,
        "give --reviewer with a team instead",
      ),
    found &&
      found.name !== name &&
      warning(
        CHECK,
        `${name} is spelled ${found.name} on GitHub, so Google may reject its jobs`,
        "if it does, disable the workflows, delete the environment, and run init again",
      ),
    needsApproval &&
      found &&
      found.can_admins_bypass === undefined &&
      notChecked(CHECK, `whether administrators can bypass the reviewers of ${name}`),
  ];
  return {
    actions: [...writes, ...(branches?.actions ?? [])],
    results: [...results.filter((result) => !!result), ...(branches?.results ?? [])],
    gaps: [
      ...(environment.reviewers.length > 0 || !needsApproval ? [] : [`${name} has no reviewers`]),
      ...(branches?.gaps ?? []),
    ],
    confirmation:
      writes.length > 0
        ? undefined
        : write(`Save the environment ${name} unchanged, which fails if your plan ignores its reviewers`),
  };
}

function planBranches({ name, path, patterns }: Environment, isReviewed: boolean): Safeguard {
  const list = `${path}/deployment-branch-policies`;
  const others = (patterns ?? []).filter((one) => one.name !== "main" || one.type === "tag");
  const allowMain = {
    title: `Let main deploy to ${name}`,
    command: ghCommand("POST", list, { name: "main", type: "branch" }),
  };
  return {
    actions: (patterns ?? []).length > others.length ? [] : [allowMain],
    results: others.map((one) =>
      (isReviewed ? problem : warning)(
        CHECK,
        `${name} also accepts the ${one.type ?? "branch"} ${JSON.stringify(one.name)}`,
        `remove that rule:\n${ghCommand("DELETE", `${list}/${one.id}`)}`,
      ),
    ),
    gaps: patterns && others.length === 0 ? [] : [`${name} is not limited to main`],
  };
}

/**
 * GitHub does not say whether it keeps the fields that are left out, so every rule that exists is sent again. A rule
 * that is not in use is left out, because a plan without it refuses even an empty value.
 */
function bodyOf(environment: Environment, rules: EnvironmentRules): object {
  const { found } = environment;
  const { reviewers, preventsSelfReview } = withRules(environment, rules);
  // This field is missing from GitHub's API reference, so it is not sent to an environment that does not show it.
  const forbidsBypass = rules.reviewers
    ? !found || found.can_admins_bypass !== undefined
    : found?.can_admins_bypass === false;
  return {
    ...(reviewers.length > 0 && {
      reviewers: reviewers.map(({ type, id }) => ({ type, id })),
      prevent_self_review: preventsSelfReview,
    }),
    can_admins_bypass: forbidsBypass ? false : undefined,
    wait_timer: ruleOf(found, "wait_timer")?.wait_timer || undefined,
    deployment_branch_policy: rules.isMainOnly ? NAMED_BRANCHES : (found?.deployment_branch_policy ?? null),
  };
}

export function ruleOf(found: EnvironmentDescription | undefined, type: string) {
  return found?.protection_rules?.find((rule) => rule.type === type);
}
