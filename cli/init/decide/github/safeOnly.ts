import { type CheckResult, warning } from "../../../preflight/checkResult.ts";
import type { Repository } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";

// On Pro and Team, a private repository can protect `main`, but cannot make a job wait for an approval. A preview would
// give the stack's keys to every branch, so there is none, and `up` deploys only what the guard calls safe, or a
// loss by a setting that a person approves.

/**
 * Chooses that mode if GitHub shows that the plan has no reviewers. A plan that is not visible may have them, so then
 * the user has to ask for it.
 */
export function goalOnPlan(goal: GitHubGoal, { hasBranchRules, hasReviewers }: Repository): GitHubGoal {
  const lacksReviewers = hasReviewers === false || goal.asksForSafeOnly;
  const isSafeOnly = goal.isReviewed && goal.jobs.includes("up") && hasBranchRules && lacksReviewers;
  return isSafeOnly ? { ...goal, isSafeOnly, jobs: goal.jobs.filter((job) => job !== "preview") } : goal;
}

/** What the user agrees to. */
export function describeSafeOnly({ stack, project, asksForSafeOnly }: GitHubGoal): CheckResult {
  const reason = asksForSafeOnly ? "you gave --safe-only" : "your plan has no required reviewers";
  return warning(
    "Reviews",
    [
      `${reason}, so the workflows deploy ${stack} from the protected main, and no job waits for an approval.`,
      `Pull requests get no preview of ${stack}, because no branch may read its keys.`,
      "By itself, the job deploys only what the guard calls Safe, and it takes no overrides.",
      "Anyone with write access can approve a merged setting that takes something away, such as a range, by starting the workflow.",
      "For any other change the job fails before it changes anything, and you deploy by hand: docs/operate/github-actions.md#deploy-prod-by-hand",
      "The review of a pull request is the only protection, and anyone with write access can approve one until .github/CODEOWNERS names the reviewers.",
      `Code on main can log in as etcd-up, which controls every VM in ${project} and can write the state`,
    ].join("\n"),
    `nothing, if you accept that. Otherwise upgrade the plan, or set "deploy": false for ${stack} in .github/stacks.json: docs/operate/github-actions.md#deploy-only-by-hand`,
  );
}
