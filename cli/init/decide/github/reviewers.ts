import { basename } from "node:path";
import type { GitHubFacts, Reviewer } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";

export interface People {
  readonly caller: Reviewer;
  /** Those of `--reviewer`. */
  readonly reviewers: readonly Reviewer[];
}

export function peopleOf(goal: GitHubGoal, { caller, reviewers }: GitHubFacts): People {
  return { caller, reviewers: goal.reviewers.flatMap((name) => reviewers[name]?.value ?? []) };
}

/** A team's name without its organisation. */
export function slugOf({ name }: Reviewer): string {
  return basename(name);
}

export function isSameReviewer(one: Reviewer, other: Reviewer): boolean {
  return one.type === other.type && one.id === other.id;
}

export function withoutRepeats(reviewers: readonly Reviewer[]): Reviewer[] {
  return reviewers.filter(
    (one, index) => reviewers.findIndex((other) => isSameReviewer(one, other)) === index,
  );
}
