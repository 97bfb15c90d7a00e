import type { CheckResult } from "../../preflight/checkResult";
import type { Action } from "../action";

export const NO_REVIEWERS_ON_PLAN =
  'a private repository needs GitHub Enterprise for reviewers. See "Without required reviewers": docs/operate/github-actions.md#without-required-reviewers';

export const SHOW_PLAN =
  "have an owner of the organisation run `gh auth refresh --scopes admin:org`, and then init";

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
