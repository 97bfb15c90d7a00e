// How the differences that only `verify` sees relate to the findings that it shares with `status`.

import { MEMBER_PHASES } from "../../core/controller/phases";
import type { Evidence } from "../health/evidence";
import type { LocatedDifference } from "./checks";
import type { Check, DifferenceId } from "./checkTable";

/** The findings that say that etcd is not running on a controller, or is not ready. */
const MEMBER_IS_DOWN: readonly DifferenceId[] = [
  "member-restarting",
  "member-stopped",
  "member-unhealthy",
  "member-isolated",
  "member-no-data",
  "data-rolled-back",
  "data-unreadable",
  "data-disk-unmounted",
];

/** A member that is down has no finding of its own if one of these explains it. */
const CLUSTER_IS_DOWN: readonly DifferenceId[] = ["restore-unfinished", "majority-data-lost", "no-quorum"];

/** These names come from remote/requests/check.py. The unit's other properties do not depend on whether etcd is running. */
const UNIT_IS_RUNNING = ["unit ActiveState", "unit SubState"];

/** What a member's phases change, so that the state lags behind the controller until they have finished. */
const CHANGED_BY_PHASES: readonly Check[] = ["VM", "files", "release", "process"];

/**
 * The finding of `status` that this difference follows from, if there is one. Its fix removes the difference too.
 *
 * @param shared the findings that `verify` shares with `status`.
 */
export function causeOf(
  difference: LocatedDifference,
  shared: readonly LocatedDifference[],
  { pendingPhases }: Evidence,
): LocatedDifference | undefined {
  const { id, where, check, what } = difference;
  const ofMember = (...ids: DifferenceId[]) =>
    shared.find((finding) => finding.where === where && ids.includes(finding.id));
  const ofCluster = (...ids: DifferenceId[]) => shared.find((finding) => ids.includes(finding.id));
  const isPending = MEMBER_PHASES.some((phase) =>
    pendingPhases.includes(where.replace(/^.*controller-(\d+)$/, `member-$1-${phase}`)),
  );

  // The VM has to be deleted, so nothing else about it is worth repairing.
  const lostDisk = ofMember("disk-missing");
  if (lostDisk) return lostDisk.id === id ? undefined : lostDisk;
  if (isPending && CHANGED_BY_PHASES.includes(check)) return ofCluster("up-unfinished");
  switch (id) {
    case "cloud-resource-deleted":
      return check === "VM properties" ? ofMember("vm-missing") : undefined;
    case "unit-state":
      if (UNIT_IS_RUNNING.includes(what)) return ofMember(...MEMBER_IS_DOWN) ?? ofCluster(...CLUSTER_IS_DOWN);
      // A restore disables etcd.
      return check === "unit" ? ofCluster("restore-unfinished") : undefined;
    case "wal-missing":
      return ofMember("member-no-data") ?? ofCluster("restore-unfinished");
    case "member-crashed":
      return ofMember("member-stopped", "data-unreadable", "member-no-data");
    case "wrong-version":
      return ofCluster("up-unfinished");
    case "member-list-differs":
      return ofCluster("cluster-split") ?? ofCluster("up-unfinished");
    case "cluster-id-differs":
    case "leader-differs":
      return ofCluster("cluster-split");
    default:
      return undefined;
  }
}

/** The findings for which `status` cannot see the cause, each with the checks of `verify` that can. */
const SUSPECTS: Partial<Record<DifferenceId, readonly Check[]>> = {
  "member-unreachable": ["firewall"],
  "path-blocked": ["firewall"],
  "member-isolated": ["firewall", "certificates"],
  "member-stopped": ["files", "unit", "release", "certificates", "data disk", "health"],
  // Not `files`: their fix runs the member's phases, which wait for an etcd that hangs.
  "member-unhealthy": ["firewall", "certificates"],
  "data-disk-unmounted": ["VM properties"],
  "backup-failed": ["network", "VM properties"],
};

/** Whether this difference may be why `status` has that finding. That is not certain, so both are shown. */
export function mayExplain(difference: LocatedDifference, finding: LocatedDifference): boolean {
  const isInReach = ["firewall", "network"].includes(difference.check) || difference.where === finding.where;
  // etcd can be started without the program's modules, and while its unit is disabled.
  const isHarmless =
    difference.isReminder || difference.id === "unit-state" || difference.what.endsWith(".py");
  return isInReach && !isHarmless && SUSPECTS[finding.id]?.includes(difference.check) === true;
}
