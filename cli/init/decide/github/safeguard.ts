import type { CheckResult } from "../../../preflight/checkResult.ts";
import type { Action } from "../action.ts";

export const NO_REVIEWERS_ON_PLAN =
  'a private repository needs GitHub Enterprise for reviewers. See "Without required reviewers": docs/operate/github-actions.md#without-required-reviewers';

/** The way on for someone who cannot see the plan. Only an owner of the organisation can. */
export const IF_ON_TEAM =
  "on the Team plan, run init with --safe-only, which sets the stack up without required reviewers";

/** The result of looking at one thing on GitHub that keeps unreviewed code away from an account. */
export interface Safeguard {
  /** What closes the gaps. They can close all of them, unless `results` has a problem. */
  readonly actions: readonly Action[];
  readonly results: readonly CheckResult[];
  /** Why it does not protect anything yet. Empty if it does. */
  readonly gaps: readonly string[];
  /** A write that succeeds only if the plan has reviewers. Undefined if `actions` already has such a write. */
  readonly confirmation?: Action | undefined;
}
