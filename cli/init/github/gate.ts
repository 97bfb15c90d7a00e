import { GhError, ghAdvice } from "../../gh.ts";
import { problemsIn } from "../../preflight/checkResult.ts";
import type { Action } from "../action.ts";
import type { GitHubGoal } from "./goal.ts";
import type { Job } from "./jobs.ts";
import { inspectProtection, type People, type Protection } from "./protection.ts";
import { type Repository, readRepository } from "./repository.ts";
import { NO_REVIEWERS_ON_PLAN } from "./safeguard.ts";

/** An action, and the jobs that could use their accounts once it has run. */
export type Step = readonly [action: Action | undefined, admits: readonly Job[]];

/**
 * Puts the protection before the steps that rely on it. GitHub can accept a rule and then drop it, and a person can
 * remove one while `init` waits for an answer. So each such step reads the protection again, just before it runs.
 */
export function protectFirst(
  goal: GitHubGoal,
  repository: Repository,
  people: People,
  protection: Protection,
  steps: readonly Step[],
): Action[] {
  if (!goal.isReviewed) return [...protection.actions, ...steps.flatMap(([action]) => action ?? [])];

  async function readAgain(): Promise<Protection> {
    try {
      const now = await readRepository(repository.name);
      if (now.id !== repository.id || now.hasReviewers !== repository.hasReviewers)
        throw new Error(
          `${repository.name} or its plan has changed since init looked at it. Run init again.`,
        );
      return await inspectProtection(goal, now, people);
    } catch (error) {
      if (!(error instanceof GhError)) throw error;
      throw stopped(
        "the protection could not be read back",
        [error.message],
        `Fix: ${ghAdvice(error)}. Then run init again.`,
      );
    }
  }
  async function requireKept(): Promise<void> {
    const { actions, results } = await readAgain();
    const missing = [
      ...actions.map(({ title }) => title),
      ...problemsIn(results).map(({ detail }) => detail),
    ];
    if (missing.length > 0)
      throw stopped(
        "GitHub accepted the changes, but did not keep them all. This is still to do",
        missing,
        `GitHub drops a reviewer who lacks access, so give each one write access. Also, ${NO_REVIEWERS_ON_PLAN}`,
      );
  }
  async function requireProtected(jobs: readonly Job[]): Promise<void> {
    const { gaps } = await readAgain();
    const open = jobs.flatMap((job) => gaps[job]);
    if (open.length > 0) throw stopped("the protection is no longer there", open, "Find out who removed it.");
  }

  const admitted = new Set(steps.flatMap(([action, admits]) => (action ? admits : [])));
  const writes = [
    ...protection.actions,
    ...[...admitted].flatMap((job) => protection.confirmations[job] ?? []),
  ];
  return [
    ...writes.map((action) => (action === writes.at(-1) ? { ...action, after: requireKept } : action)),
    ...steps.flatMap(([action, admits]) => {
      if (!action || admits.length === 0) return action ?? [];
      const isEarly = admits.some(
        (job) => protection.gaps[job].length > 0 || job in protection.confirmations,
      );
      return { ...action, isEarly, before: () => requireProtected(admits) };
    }),
  ];
}

function stopped(why: string, lines: readonly string[], fix: string): Error {
  const list = [...new Set(lines)].map((line) => `  - ${line}\n`).join("");
  return new Error(
    `${why}:\n${list}${fix}\ninit stopped before its next grant. Run it with --dry-run to see whether an earlier grant is exposed.`,
  );
}
