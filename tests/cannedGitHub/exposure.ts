import type { Json } from "../cannedGoogle/cloud.ts";
import type { GitHubState } from "./state.ts";

// These judge by what GitHub enforces, not by what its API shows, and share no code with `init`.

function waitsForReviewer(github: GitHubState, name: string): boolean {
  return github.planHasReviewers && !!github.findEnvironment(name)?.reviewers.length;
}

function acceptsOnlyMain(github: GitHubState, name: string): boolean {
  const { branchPolicy, patterns = [] } = github.findEnvironment(name) ?? {};
  const isMain = (one: Json) => one.name === "main" && one.type === "branch";
  return github.planHasBranchRules && !!branchPolicy?.custom_branch_policies && patterns.every(isMain);
}

/** Whether everyone who can push needs another person to change `main`. */
function mainNeedsApproval(github: GitHubState): boolean {
  const classic = github.classicProtection;
  const inClassic = classic?.enforce_admins.enabled && classic.required_pull_request_reviews;
  const rules: Json[] = [
    ...github
      .activeRulesets()
      .filter(({ bypass_actors = [] }) => bypass_actors.length === 0)
      .flatMap(({ rules }) => rules.filter(({ type }: Json) => type === "pull_request"))
      .map(({ parameters }) => parameters),
    ...(inClassic && !inClassic.bypass_pull_request_allowances?.users.length ? [inClassic] : []),
  ];
  const has = (...fields: string[]) => rules.some((rule) => fields.some((field) => rule[field]));
  const ownersReview =
    github.hasCodeOwners &&
    !github.hasUnknownOwner &&
    has("require_code_owner_review", "require_code_owner_reviews");
  return (
    github.planHasBranchRules &&
    has("required_approving_review_count") &&
    has("dismiss_stale_reviews_on_push", "dismiss_stale_reviews", "require_last_push_approval") &&
    (ownersReview || !github.workflowPermissions.can_approve_pull_request_reviews)
  );
}

/** Whether a job needs a second person before it gets a token with this attribute, such as `attribute.environment/prod`. */
export function isProtected(github: GitHubState, attribute: string): boolean {
  // A grant to all of main is never protected, because dev's jobs run there, with a state that anyone can write.
  const [, environment] = /^attribute\.environment\/(.*)$/.exec(attribute) ?? [];
  if (!environment) return false;
  // The pool accepts this environment only on main, where only nightly's job for that stack names it.
  if (environment.startsWith("verify-")) return mainNeedsApproval(github);
  if (environment.startsWith("preview-")) return waitsForReviewer(github, environment);
  const isChecked = github.planHasReviewers
    ? waitsForReviewer(github, environment)
    : `GCP_SAFE_UP_SERVICE_ACCOUNT_${environment.replace(/\W/g, "_").toUpperCase()}` in github.variables;
  return isChecked && acceptsOnlyMain(github, environment) && mainNeedsApproval(github);
}
