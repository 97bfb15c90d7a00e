import { observed } from "../../../preflight/fact.ts";
import type { Facts } from "../../facts/facts.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee, hasLine, isLeftOpen } from "../../goal/localProject.ts";
import type { StackStatus } from "./stackStatus.ts";

/**
 * Whether the stack is to have alerts. `off` is the user's explicit choice, for which old policies are deleted. With
 * `unknown`, the answer is in a state that could not be read.
 */
export type AlertsMode = "on" | "off" | "none" | "unknown";

export function alertsModeOf(
  goal: Goal,
  status: StackStatus,
  { clusters }: Pick<Facts, "clusters">,
): AlertsMode {
  if (isTurnedOff(goal)) return "off";
  if (!mayHaveAlerts(goal, status)) return "none";
  if (!status.hasResources) return "on";
  const deployed = observed(clusters, "The stack's state").value;
  if (!deployed) return "unknown";
  return wantsAlerts(goal, status) || deployed.some(({ watched }) => watched) ? "on" : "none";
}

/** Only the state can tell whether a program of the user's own has turned alerts on, or whether `alerts: false` has been deployed. */
export function mayHaveAlerts(goal: Goal, status: StackStatus): boolean {
  return (
    wantsAlerts(goal, status) || (status.hasResources && (!canSee(goal.local, "alerts") || isTurnedOff(goal)))
  );
}

function wantsAlerts(goal: Goal, { isNewStack }: StackStatus): boolean {
  if (hasLine(goal.local, "alerts")) return goal.settings.alerts;
  return !!goal.onCall?.length || (isNewStack && isLeftOpen(goal, "alerts"));
}

function isTurnedOff({ local, settings }: Goal): boolean {
  return "alerts" in local.settings && !settings.alerts;
}
