// The one rule that decides whether the advice may take a member down. A pasted `systemctl stop` or `gcloud compute
// instances stop` does not ask remote/cluster/stop_rule.py, so nothing else would keep it from costing the quorum.

import { isMajority, isMember } from "../members/membership.ts";
import { namesOf, type Surveyed } from "../members/survey.ts";
import { isInCrashLoop } from "./crashes.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";
import { hasBlockedPath } from "./paths.ts";
import { lockHolderOf } from "./service.ts";
import { isSplit } from "./split.ts";

/** Puts a fix that takes its member down on hold, and withholds its command, unless that is safe now. */
export function holdIfUnsafe(finding: Finding, evidence: Evidence): Finding {
  const member = evidence.members.find(({ controller }) => controller.name === finding.member);
  const obstacle = finding.takesDown && member && obstacleToStopping(member, evidence);
  if (!obstacle) return finding;
  return {
    ...finding,
    command: undefined,
    holdReason: `${finding.member} must not be stopped while ${obstacle}`,
  };
}

function obstacleToStopping(member: Surveyed, evidence: Evidence): string | undefined {
  const { members, pendingPhases, beingChanged } = evidence;
  if (isSplit(members)) return "the cluster is split";
  if (hasBlockedPath(members)) return "a path between the members is blocked";
  if (lockHolderOf(members) || beingChanged.length > 0) return "another run has not finished";
  const state = member.status?.state;
  // Its etcd is not running, so the others lose nothing.
  if (state === "stopped" || member.status?.data === "unreadable" || member.status?.isDiskReadOnly)
    return undefined;
  // The run may be about to stop another member. If it has failed on a controller that does not answer, it needs this fix.
  if (state === "serving" && pendingPhases.length > 0) return "the last `pulumi up` has not finished";
  const others = members.filter((other) => other !== member && isMember(other, evidence));
  const unreliable = others.filter(({ status }) => status?.state !== "serving" || isInCrashLoop(status));
  if (unreliable.length > 0)
    return `${namesOf(unreliable)} ${unreliable.length === 1 ? "is" : "are"} not known to be healthy`;
  return isMajority(others, evidence) ? undefined : "the quorum needs it";
}
