import { ghCommand } from "../../../ghCommand.ts";
import { observed } from "../../../preflight/fact.ts";
import type { MainRules, ProtectionFacts, Repository } from "../../facts/github.ts";
import type { Action } from "../action.ts";
import type { Safeguard } from "./safeguard.ts";

const RULESET = "etcd-on-gce";

/** @param needsApproval false for someone who works alone, and so cannot get a pull request approved. */
export function planMain(repository: Repository, found: ProtectionFacts, needsApproval: boolean): Safeguard {
  const gap = reviewGap(found.main, needsApproval);
  const bots = needsApproval ? remedyForBots(found) : undefined;
  const forbidApprovals = {
    title:
      "Stop workflows from creating and approving pull requests, because main has no CODEOWNERS file without errors",
    command: ghCommand("PUT", `${repository.path}/actions/permissions/workflow`, {
      ...found.workflowPermissions,
      can_approve_pull_request_reviews: false,
    }),
  };
  return {
    actions: [
      ...(needsRuleset(found, needsApproval) ? [addRuleset(repository, found, needsApproval)] : []),
      ...(bots === "forbid approvals" ? [forbidApprovals] : []),
    ],
    results: [],
    gaps: [
      ...(gap ? [`main has no rule without a bypass that requires ${gap}`] : []),
      ...(bots ? ["a workflow can approve a pull request into main"] : []),
    ],
  };
}

export function needsRuleset(found: ProtectionFacts, needsApproval: boolean): boolean {
  return (
    !!reviewGap(found.main, needsApproval) ||
    (needsApproval && remedyForBots(found) === "require code owners")
  );
}

function reviewGap({ reviews }: MainRules, needsApproval: boolean): string | false {
  if (!needsApproval) return reviews.length === 0 && "a pull request";
  if (!reviews.some((rule) => rule.required_approving_review_count)) return "an approval";
  const isRenewed = reviews.some(
    (rule) => rule.dismiss_stale_reviews_on_push || rule.require_last_push_approval,
  );
  return !isRenewed && "a new approval after each push";
}

/** Anyone who can push could have a workflow approve their own pull request. Undefined if that is prevented. */
function remedyForBots(found: ProtectionFacts): "forbid approvals" | "require code owners" | undefined {
  if (found.workflowPermissions?.can_approve_pull_request_reviews === false) return undefined;
  // A rule for code owners requires nothing until their file has been merged, and GitHub skips each line with an error.
  if (!found.hasValidCodeOwners) return "forbid approvals";
  return found.main.reviews.some((rule) => rule.require_code_owner_review)
    ? undefined
    : "require code owners";
}

/** Rulesets add up, so a new one cannot weaken a rule. Editing one could, even if an earlier run created it. */
function addRuleset(
  repository: Repository,
  { rulesetNames }: ProtectionFacts,
  needsApproval: boolean,
): Action {
  const taken = observed(rulesetNames, "The list of rulesets");
  let name = RULESET;
  for (let number = 2; taken.includes(name); number++) name = `${RULESET} ${number}`;
  const parameters = {
    required_approving_review_count: needsApproval ? 1 : 0,
    dismiss_stale_reviews_on_push: needsApproval,
    require_last_push_approval: needsApproval,
    require_code_owner_review: needsApproval,
    required_review_thread_resolution: false,
  };
  return {
    title: `Add the ruleset "${name}": everyone needs a pull request${needsApproval ? " and someone else's approval" : ""} to change main`,
    command: rulesetCommand(repository, name, [
      { type: "pull_request", parameters },
      { type: "deletion" },
      { type: "non_fast_forward" },
    ]),
  };
}

/** Each check gets a ruleset of its own, which a team deletes when it drops the stack. */
export function requireCheckCommand(repository: Repository, context: string): string {
  const parameters = { required_status_checks: [{ context }], strict_required_status_checks_policy: false };
  const rules = [{ type: "required_status_checks", parameters }];
  return `${rulesetCommand(repository, `${RULESET}: ${context}`, rules)} --silent`;
}

function rulesetCommand({ path }: Repository, name: string, rules: readonly object[]): string {
  const conditions = { ref_name: { include: ["refs/heads/main"], exclude: [] } };
  const ruleset = { name, target: "branch", enforcement: "active", bypass_actors: [], conditions, rules };
  return ghCommand("POST", `${path}/rulesets`, ruleset);
}
