// Members that are down because of their data, and how to repair each.

import { PROTECTION_GUIDE } from "../../core/plan/protection";
import { pulumiCommand, toolCommand } from "../../core/toolCommand";
import { countMembers, isMember } from "../members/membership";
import { type Reached, serving } from "../members/survey";
import type { Evidence } from "./evidence";
import type { Finding } from "./finding";
import { convergeOf, isPending } from "./pendingPhases";
import { hasQuorum, isMajorityDataLost } from "./service";

export const RESTORE_RECREATES = "The restore recreates what is missing.";

/** Undefined if nothing is known to be wrong with the member's data. */
export function diagnoseData(
  member: Reached,
  evidence: Evidence,
  othersDisagree: boolean,
): Finding | undefined {
  const { name } = member.controller;
  const { data, dataDisk, isRolledBack } = member.status;
  const ifNew = isMember(member, evidence) ? {} : notJoined(name);
  if (data === "absent") return { ...withoutData(name, evidence), ...ifNew };
  if (data === "unknown" && !dataDisk) return { ...unmounted(member, evidence), ...ifNew };
  if (isRolledBack) return rolledBack(name, evidence);
  return data === "unreadable" ? unreadable(name, evidence, othersDisagree) : undefined;
}

function notJoined(name: string): Omit<Finding, "id"> {
  return {
    problem: `${name} has not joined the cluster yet.`,
    advice:
      "If the run that adds it is still going, wait for it. If it has failed, a new run adds it, or removes it if you set controllerCount back. " +
      `Removing it needs steps by hand if it is protected: ${PROTECTION_GUIDE}`,
    command: undefined,
  };
}

function withoutData(name: string, evidence: Evidence): Finding {
  const finding = { id: "member-no-data", problem: `${name} has no data.` } as const;
  if (isMajorityDataLost(evidence)) return { ...finding, advice: RESTORE_RECREATES };
  const advice =
    "It can rejoin while all other members are healthy: docs/operate/member-down.md#the-member-has-no-data";
  if (!hasQuorum(evidence)) return { ...finding, advice };
  return { ...finding, advice, command: convergeAgain(name, evidence) };
}

function rolledBack(name: string, evidence: Evidence): Finding {
  return {
    id: "data-rolled-back",
    problem: `The data disk of ${name} is a snapshot or another copy, so etcd does not start on it.`,
    advice:
      "It can rejoin once the other members have a quorum. If too few of them have their original disks, restore the cluster: docs/operate/disasters.md#recover-from-disk-snapshots",
    command: hasQuorum(evidence) ? convergeAgain(name, evidence) : undefined,
  };
}

function unmounted({ controller: { name }, status }: Reached, evidence: Evidence): Finding {
  const finding = {
    id: "data-disk-unmounted",
    problem: `The data disk of ${name} is not mounted. Its data may be intact.`,
  } as const;
  if (!status.version)
    return {
      ...finding,
      advice: "The VM has not been set up yet. Pulumi mounts the disk, and keeps its data.",
      command: pulumiCommand("up --refresh", evidence.target),
    };
  return {
    ...finding,
    advice:
      "Starting etcd mounts the disk, if it is attached to the VM: docs/operate/repairs.md#an-unmounted-disk",
    // etcd only reports that it has started once it has a quorum.
    command: toolCommand(`ssh ${name} sudo systemctl start --no-block etcd`, evidence.target),
  };
}

function unreadable(name: string, evidence: Evidence, othersDisagree: boolean): Finding {
  const finding = {
    id: "data-unreadable",
    problem: `etcd cannot start on its own data on ${name}.`,
  } as const;
  const docs = "docs/operate/repairs.md#bad-data-while-other-members-are-unhealthy";
  if (isMajorityDataLost(evidence))
    return { ...finding, advice: `Leave that data in place, and restore the cluster: ${docs}` };
  if (othersDisagree)
    return {
      ...finding,
      advice:
        "The other members disagree, so leave that data in place until you have settled that: docs/operate/repairs.md#the-members-data-differs",
    };
  if (serving(evidence.members).length < countMembers(evidence) - 1 || !hasQuorum(evidence))
    return {
      ...finding,
      advice: `Another member is down or could not be reached, so leave that data in place for now. It may be the only copy of some writes: ${docs}`,
    };
  return {
    ...finding,
    advice: `All other members are healthy, so move the data of ${name} aside and let it rejoin. Use the deployed commit: docs/operate/member-down.md#the-member-has-bad-data`,
    command: archiveAndRejoin(name, evidence),
  };
}

/** The program never discards a listed member's data by itself, so the operator has to move it aside. */
export function archiveAndRejoin(name: string, evidence: Evidence): string {
  const disk = "/mnt/disks/etcd";
  const asRoot = (command: string) => toolCommand(`ssh ${name} sudo ${command}`, evidence.target);
  const stamp = evidence.now.toISOString().replace(/[-:]|\.\d+/g, "");
  return [
    asRoot("systemctl stop etcd"),
    asRoot(`mv ${disk}/data/member ${disk}/archive-${stamp}`),
    convergeAgain(name, evidence),
  ].join(" && ");
}

/** The command that runs a member's converge phase again. Pulumi needs no flag for a phase that has not finished. */
export function convergeAgain(controller: string, { pendingPhases, target }: Evidence): string {
  const again = `up --replace '**::${convergeOf(controller)}'`;
  return pulumiCommand(isPending(controller, pendingPhases) ? "up" : again, target);
}
