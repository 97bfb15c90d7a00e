// Whether a controller has what a check needs. The health model says why it does not.

import type { FindingId } from "../health/catalogue.ts";
import type { Evidence } from "../health/evidence.ts";
import { CHECKS, type Check, type CheckRules } from "./checkTable.ts";

export function canRun(check: Check, controller: string, { members, machines }: Evidence): boolean {
  const { needs }: CheckRules = CHECKS[check];
  if (!needs) return true;
  const status = members.find((member) => member.controller.name === controller)?.status;
  switch (needs) {
    case "VM":
      return machines.get(controller)?.vmStatus !== null;
    case "etcd":
      return status !== undefined && (status.state === "serving" || status.clusterId !== null);
    case "quorum":
      // Listing the alarms needs a quorum, and still works while an alarm makes every member unhealthy.
      return status !== undefined && (status.state === "serving" || status.alarms !== null);
  }
}

/** False if the difference only shows that something is missing which its check needs. */
export function wasCompared(id: FindingId, check: Check, controller: string, evidence: Evidence): boolean {
  const { neededFor }: CheckRules = CHECKS[check];
  return id !== (neededFor ?? id) || canRun(check, controller, evidence);
}
