import { bindingsIn } from "../../../iamPolicy.ts";
import { onProject } from "../../../preflight/iam.ts";
import { recordedBackend } from "../../../stack/envFile.ts";
import type { Goal } from "../../goal/goal.ts";
import { includesMember } from "../../goal/onCall.ts";
import { policyOf } from "../iamFacts.ts";
import type { Situation } from "./situation.ts";
import type { StackStatus } from "./stackStatus.ts";

/**
 * The record after this run: those who were on call, and those whom `--on-call` adds. Undefined if an earlier release may
 * have put people on call without recording them.
 */
export function onCallRecordOf(goal: Goal, { isCreated }: StackStatus): string[] | undefined {
  const { local, project, backend, onCall } = goal;
  // A stack that has never been created inherits nobody, whatever its env file says.
  if (!isCreated && !local.secretsProvider) return [...(onCall ?? [])];
  const isFirstRun = !("bucket" in backend) && recordedBackend(local.envFile, project) === undefined;
  const earlier = goal.recordedOnCall ?? (onCall || isFirstRun ? [] : undefined);
  return earlier && [...earlier, ...(onCall ?? []).filter((member) => !includesMember(earlier, member))];
}

/** Those whom `--on-call` names, and the others who are on call. */
export function peopleOnCall(situation: Situation): string[] {
  return [...(situation.onCall ?? []), ...othersOnCall(situation)];
}

/** Those whom only the record names. Anyone who has lost every role on the project has left, and gets nothing back. */
export function othersOnCall(situation: Situation): string[] {
  return onlyRecorded(situation).filter((member) => {
    const policy = policyOf(situation.facts, onProject(situation.project)).value ?? {};
    const members = bindingsIn(policy, { countConditional: true }).map((binding) => binding.member);
    return includesMember(members, member);
  });
}

export function onlyRecorded({ onCallRecord = [], onCall = [] }: Situation): string[] {
  return onCallRecord.filter((member) => !includesMember(onCall, member));
}
