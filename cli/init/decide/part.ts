import { type CheckResult, callFailed } from "../../preflight/checkResult.ts";
import type { Need } from "../../preflight/permissions.ts";
import type { Action } from "./action.ts";
import type { PullRequestSteps } from "./pullRequestSteps.ts";

/** What one part of the setup, such as the state bucket, adds to the plan. */
export interface Part {
  readonly actions?: readonly Action[];
  /** Changes that must wait until everything else is set up. */
  readonly lastActions?: readonly Action[];
  readonly results?: readonly CheckResult[];
  /** Whether a problem among the results stops `init` even with `--force`. */
  readonly cannotBeForced?: boolean;
  /** Permissions to check besides those of the actions. */
  readonly needs?: readonly Need[];
  /** The new buckets, accounts and alert policies that must not leave out the people on call. */
  readonly needsPeopleFor?: readonly string[];
  /** Settings that make the stack use this part. For a stack that has resources, `init` only prints their commands. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Sentences to print at the end, above the next commands. */
  readonly notes?: readonly string[];
  /** Commands to print at the end, before a new stack's first `pulumi up`. */
  readonly beforeUp?: readonly string[];
  /** Commands to print at the end, after `pulumi up`. */
  readonly afterUp?: readonly string[];
  /** The pull request with the stack's files. */
  readonly pullRequest?: PullRequestSteps | undefined;
  /** The bucket in which a stack without resources has the backups of its earlier cluster. */
  readonly earlierBackups?: string | undefined;
}

/** Adds another way out to whatever can make a part fail: its problems, a missing role, or a command that Google refuses. */
export function withAlternative(part: Part, alternative: string): Part {
  const { results = [], actions = [], lastActions = [] } = part;
  const offered = results.map((result) =>
    result.status === "problem" ? { ...result, fix: `${result.fix}\n${alternative}` } : result,
  );
  const offer = (action: Action): Action => ({
    ...action,
    ...(action.needs && { needs: { ...action.needs, alternative } }),
    fixes: [...(action.fixes ?? []), [/./, alternative]],
  });
  return { ...part, results: offered, actions: actions.map(offer), lastActions: lastActions.map(offer) };
}

/** Several parts as one, in which no list is left out. */
export type Joined = Required<Part>;

export function joined(parts: readonly Part[]): Joined {
  return {
    actions: parts.flatMap((part) => part.actions ?? []),
    lastActions: parts.flatMap((part) => part.lastActions ?? []),
    results: parts.flatMap((part) => part.results ?? []),
    cannotBeForced: parts.some((part) => part.cannotBeForced),
    needs: parts.flatMap((part) => part.needs ?? []),
    needsPeopleFor: parts.flatMap((part) => part.needsPeopleFor ?? []),
    settings: Object.assign({}, ...parts.map((part) => part.settings)),
    notes: parts.flatMap((part) => part.notes ?? []),
    beforeUp: parts.flatMap((part) => part.beforeUp ?? []),
    afterUp: parts.flatMap((part) => part.afterUp ?? []),
    pullRequest: parts.find((part) => part.pullRequest)?.pullRequest,
    earlierBackups: parts.find((part) => part.earlierBackups)?.earlierBackups,
  };
}

/** A part whose problems stop `init` even with `--force`. */
export function refused(...results: CheckResult[]): Part {
  return { results, cannotBeForced: true };
}

/** The problem that `init` cannot tell what exists, and so cannot tell what to create. */
export function lookUpFailed(check: string, reason: string, role: string): CheckResult {
  return { ...callFailed(check, reason, `get ${role}, or have someone else run init`), status: "problem" };
}
