import { problemsIn } from "../../../preflight/checkResult.ts";
import type { Fact } from "../../../preflight/fact.ts";
import type { ReadBack, Repository } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";
import type { Job } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import { type Protection, planProtection } from "./protection.ts";
import type { People } from "./reviewers.ts";
import { NO_REVIEWERS_ON_PLAN } from "./safeguard.ts";
import { checkRepository } from "./usable.ts";

/** An action, and the jobs that could use their accounts once it has run. */
export type Step = readonly [action: Action | undefined, admits: readonly Job[]];

/** What a step compares GitHub with when it reads the protection back. */
export interface Gate {
  readonly goal: GitHubGoal;
  readonly people: People;
  readonly repository: Repository;
}

/**
 * Puts the protection before the steps that rely on it. GitHub can accept a rule and then drop it, and a person can
 * remove one while `init` waits for an answer. So each such step reads the protection again, just before it runs.
 */
export function protectFirst(gate: Gate, protection: Protection, steps: readonly Step[]): Action[] {
  if (!gate.goal.isReviewed) return [...protection.actions, ...steps.flatMap(([action]) => action ?? [])];
  const admitted = new Set(steps.flatMap(([action, admits]) => (action ? admits : [])));
  const writes = [
    ...protection.actions,
    ...[...admitted].flatMap((job) => protection.confirmations[job] ?? []),
  ];
  return [
    ...writes.map((action) => (action === writes.at(-1) ? { ...action, completesProtection: gate } : action)),
    ...steps.flatMap(([action, admits]) => {
      if (!action || admits.length === 0) return action ?? [];
      const isEarly = admits.some(
        (job) => protection.gaps[job].length > 0 || job in protection.confirmations,
      );
      return { ...action, isEarly, admits: { gate, jobs: admits } };
    }),
  ];
}

/**
 * Returns why `init` must stop, given what GitHub shows now.
 *
 * @param jobs those that the next step admits. Without them, all of the protection has to be there.
 */
export function whyUnprotected(
  { goal, people, repository }: Gate,
  now: Fact<ReadBack>,
  jobs?: readonly Job[],
): string | undefined {
  if (now.state !== "known")
    return stopped(
      "the protection could not be read back",
      [now.reason],
      `Fix: ${now.advice}. Then run init again.`,
    );
  const { id, hasReviewers } = now.value.repository;
  const refused = checkRepository(now.value.repository);
  if (refused) return refused.detail;
  if (id !== repository.id || hasReviewers !== repository.hasReviewers)
    return `${repository.name} or its plan has changed since init looked at it. Run init again.`;
  const { actions, results, gaps } = planProtection(goal, people, now.value);
  if (jobs) {
    const open = jobs.flatMap((job) => gaps[job]);
    return open.length > 0
      ? stopped("the protection is no longer there", open, "Find out who removed it.")
      : undefined;
  }
  const missing = [...actions.map(({ title }) => title), ...problemsIn(results).map(({ detail }) => detail)];
  if (missing.length === 0) return undefined;
  return stopped(
    "GitHub accepted the changes, but did not keep them all. This is still to do",
    missing,
    `GitHub drops a reviewer who lacks access, so give each one write access. Also, ${NO_REVIEWERS_ON_PLAN}`,
  );
}

function stopped(why: string, lines: readonly string[], fix: string): string {
  const list = [...new Set(lines)].map((line) => `  - ${line}\n`).join("");
  return `${why}:\n${list}${fix}\ninit stopped before its next grant. Run it with --dry-run to see whether an earlier grant is exposed.`;
}
