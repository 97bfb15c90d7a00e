import { ghGet } from "../../gh.ts";
import { type CheckResult, warning } from "../../preflight/checkResult.ts";
import { type Environment, type EnvironmentRules, withRules } from "./environments.ts";
import type { MainRules } from "./mainBranch.ts";
import type { Repository } from "./repository.ts";
import { type Reviewer, withoutRepeats } from "./reviewers.ts";

// Rules that nobody can satisfy expose nothing, so they are only warnings.

const CHECK = "Reviews";
const FIX =
  "run init again with a second --reviewer, or if you work alone, relax the rules: docs/operate/github-actions.md#remove-a-reviewer";

/** Warns if only one person can approve an environment's jobs, and may not approve their own. */
export async function checkJobLockout(
  repository: Repository,
  environment: Environment,
  rules: EnvironmentRules,
): Promise<CheckResult[]> {
  const { reviewers, preventsSelfReview } = withRules(environment, rules);
  const [only, second] = reviewers;
  if (!preventsSelfReview || !only || second || !(await isOnePerson(repository, only))) return [];
  const who = only.type === "Team" ? `the one member of ${only.name}` : only.name;
  const detail = `nobody can approve a job in ${environment.name} that ${who} starts, because it has no other reviewer and prevents self-review`;
  return [warning(CHECK, detail, FIX)];
}

/** Where no job waits for an approval, warns of a reviewing team whose one member would be the only code owner. */
export async function checkTeamLockout(
  repository: Repository,
  reviewers: readonly Reviewer[],
): Promise<CheckResult[]> {
  const [only, second] = withoutRepeats(reviewers);
  if (only?.type !== "Team" || second || !(await isOnePerson(repository, only))) return [];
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
async function isOnePerson({ owner }: Repository, { type, name }: Reviewer): Promise<boolean> {
  if (type === "User") return true;
  const path = `orgs/${owner}/teams/${name.split("/").at(-1)}`;
  const team = await ghGet<{ members_count?: number }>(path).catch(() => undefined);
  return team?.members_count === 1;
}
