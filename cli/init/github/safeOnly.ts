import { type CheckResult, warning } from "../../preflight/checkResult";
import type { GitHubGoal } from "./goal";
import type { Repository } from "./repository";

// On Pro and Team, a private repository can protect `main`, but cannot make a job wait for an approval. A preview would
// give the stack's keys to every branch, so there is none, and `up` deploys only what the guard calls safe.

/** Chooses that mode only if GitHub shows that the plan has no reviewers. A plan that is not visible may have them. */
export function goalOnPlan(goal: GitHubGoal, { hasBranchRules, hasReviewers }: Repository): GitHubGoal {
  const isSafeOnly = goal.isReviewed && goal.jobs.includes("up") && hasBranchRules && hasReviewers === false;
  return isSafeOnly ? { ...goal, isSafeOnly, jobs: goal.jobs.filter((job) => job !== "preview") } : goal;
}

/** What the user agrees to. */
export function describeSafeOnly({ stack, project }: GitHubGoal): CheckResult {
  return warning(
    "Reviews",
    [
      `your plan has no required reviewers, so the workflows deploy ${stack} from the protected main, and no job waits for an approval.`,
      `Pull requests get no preview of ${stack}, because no branch may read its keys.`,
      "The job deploys only what the guard calls Safe, which includes renewing certificates, and takes no overrides.",
      "For any other change it fails before it changes anything, and you deploy by hand: docs/operate/production.md#deploy-prod-by-hand",
      "The review of a pull request is the only protection, and anyone with write access can approve one until .github/CODEOWNERS names the reviewers.",
      `Code on main can log in as etcd-up, which controls every VM in ${project} and can write the state`,
    ].join("\n"),
    `nothing, if you accept that. Otherwise upgrade the plan, or take ${stack} out of two workflows: docs/operate/github-actions.md#deploy-only-by-hand`,
  );
}
