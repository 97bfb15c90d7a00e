// The reasons why `init` cannot work with a repository at all.

import { type CheckResult, problem } from "../../../preflight/checkResult.ts";
import type { GitHubFacts, Repository } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";

const CHECK = "GitHub";

export function checkRepository({ name, isCallerAdmin, defaultBranch }: Repository): CheckResult | undefined {
  if (!isCallerAdmin) {
    const detail = `you are not an administrator of ${name}, so you can neither read nor change its protection`;
    return problem(CHECK, detail, "have an administrator run init");
  }
  if (defaultBranch === "main") return undefined;
  const detail = `the default branch of ${name} is ${defaultBranch}, but the workflows deploy main`;
  return problem(CHECK, detail, "make main the default branch");
}

/** Returns the first problem with the repository, its plan or a reviewer. */
export function checkUsable(
  goal: GitHubGoal,
  { repository, reviewers }: GitHubFacts,
): CheckResult | undefined {
  const refused = checkRepository(repository);
  if (refused) return refused;
  if (goal.asksForSafeOnly && repository.hasReviewers) {
    const detail = `--safe-only is for a plan without required reviewers, but ${repository.name} can have them`;
    return problem(CHECK, detail, "leave out --safe-only, and give --reviewer");
  }
  // GitHub would drop such a reviewer without saying so.
  const name = goal.reviewers.find((one) => !reviewers[one]?.value?.hasWriteAccess);
  if (name === undefined) return undefined;
  return reviewers[name]?.value
    ? problem(
        CHECK,
        `the reviewer ${name} has no write access to ${repository.name}`,
        `give ${name} write access in the repository's settings`,
      )
    : problem(
        CHECK,
        `the reviewer ${name} does not exist, or you cannot see it`,
        "give --reviewer with a user's login, or with ORG/TEAM as in the team's URL",
      );
}
