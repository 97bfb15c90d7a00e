import { type CheckResult, warning } from "../../../preflight/checkResult.ts";
import type { Environment, GitHubSetup, MainRules, Reviewer } from "../../facts/github.ts";
import { type EnvironmentRules, withRules } from "./environments.ts";
import { slugOf, withoutRepeats } from "./reviewers.ts";

// Rules that nobody can satisfy expose nothing, so they are only warnings.

type TeamSizes = GitHubSetup["teamSizes"];

const CHECK = "Reviews";
const FIX =
  "run init again with a second --reviewer, or if you work alone, relax the rules: docs/operate/github-actions.md#remove-a-reviewer";

/** Warns if only one person can approve an environment's jobs, and may not approve their own. */
export function checkJobLockout(
  teamSizes: TeamSizes,
  environment: Environment,
  rules: EnvironmentRules,
): CheckResult[] {
  const { reviewers, preventsSelfReview } = withRules(environment, rules);
  const [only, second] = reviewers;
  if (!preventsSelfReview || !only || second || !isOnePerson(teamSizes, only)) return [];
  const who = only.type === "Team" ? `the one member of ${only.name}` : only.name;
  const detail = `nobody can approve a job in ${environment.name} that ${who} starts, because it has no other reviewer and prevents self-review`;
  return [warning(CHECK, detail, FIX)];
}

/** Where no job waits for an approval, warns of a reviewing team whose one member would be the only code owner. */
export function checkTeamLockout(teamSizes: TeamSizes, reviewers: readonly Reviewer[]): CheckResult[] {
  const [only, second] = withoutRepeats(reviewers);
  if (only?.type !== "Team" || second || !isOnePerson(teamSizes, only)) return [];
  const detail = `${only.name} has one member, so once it is the code owner, nobody can approve a pull request that this member opens`;
  const fix =
    "add someone to the team. If you work alone, give --reviewer with your own login instead of the team";
  return [warning(CHECK, detail, fix)];
}

/** Warns someone who works alone of a rule for `main` that needs a second person. */
export function checkMergeLockout({ reviews }: MainRules): CheckResult[] {
  if (!reviews.some((rule) => rule.required_approving_review_count || rule.require_last_push_approval))
    return [];
  const detail =
    "a rule for main requires an approval, so you cannot merge your pull requests unless someone else has write access";
  return [warning(CHECK, detail, FIX)];
}

/** A team that cannot be read is assumed to have several members. */
function isOnePerson(teamSizes: TeamSizes, reviewer: Reviewer): boolean {
  return reviewer.type === "User" || teamSizes[slugOf(reviewer)] === 1;
}
