// Members whose data is lost or damaged, and how to repair each.

import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { isDiskGone } from "../members/machines.ts";
import { countMembers, isMajority, isMember } from "../members/membership.ts";
import { type Reached, type Surveyed, serving } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { orNotJoined } from "./notJoined.ts";
import { installAgain, isPending, replaceFlag } from "./pendingPhases.ts";
import { hasQuorum, isMajorityDataLost } from "./service.ts";

export const RESTORE_RECREATES = "The restore recreates what is missing.";

/** Undefined if nothing is known to be wrong with the member's data. */
export function diagnoseData(member: Reached, evidence: Evidence): Finding | undefined {
  const { name } = member.controller;
  const { data, dataDisk, isRolledBack, diskStall } = member.status;
  if (diskStall) return stalled(member, evidence);
  if (data === "absent") return orNotJoined(withoutData(name, evidence), member, evidence);
  if (data === "unknown" && !dataDisk) return orNotJoined(unmounted(member, evidence), member, evidence);
  if (isRolledBack) return rolledBack(name, evidence);
  return data === "unreadable" ? unreadable(name, evidence) : undefined;
}

/** A running etcd keeps its files open, so it goes on serving after they are gone. It could not start again. */
export function diagnoseServing(
  { controller: { name }, status }: Reached,
  evidence: Evidence,
): Finding | undefined {
  const reinstall = { command: installAgain([name], evidence.target), deploys: true };
  if (status.data === "unknown" && !status.dataDisk)
    return {
      id: "data-disk-unmounted",
      problem: `The data disk of ${name} is not mounted, although etcd is running.`,
      advice: "Its install phase mounts the disk: docs/operate/repairs.md#an-unmounted-disk",
      ...reinstall,
    };
  if (status.data !== "absent") return undefined;
  const finding = {
    id: "wal-missing",
    problem: `The write-ahead log of ${name} is gone. etcd still serves, but could not start again.`,
  } as const;
  const docs = "docs/operate/repairs.md#a-missing-write-ahead-log";
  if (countMembers(evidence) > 1)
    return {
      ...finding,
      advice: `Do not restart any member, and make a backup first. The repair lets this member rejoin and copy the data from the others: ${docs}`,
      ...reinstall,
      takesDown: true,
    };
  return {
    ...finding,
    advice: `Do not restart it. It has no other member to copy from, so save its data, and restore that file: ${docs}`,
    command: toolCommand(`backup --on ${name} --output ~/${name}.db`, evidence.target),
  };
}

/**
 * The fix if several members have lost their data, and the others still have a quorum. A join is refused while etcd lists
 * another member that is down, so all of them are removed first.
 */
export function rejoinTogether(evidence: Evidence): Fix | undefined {
  const { members, machines, pendingPhases, target } = evidence;
  const [healthy] = serving(members);
  const lost = members
    .filter((member) => isMember(member, evidence) && member.status?.state !== "serving")
    .filter((member) => hasLostData(member, evidence))
    .map(({ controller }) => controller.name);
  if (!healthy || lost.length < 2) return undefined;
  const advice =
    "None of these members can rejoin while another is listed. Make a backup, then remove them all from the cluster, and let them join: docs/operate/replace-member.md#two-members-without-data-of-five-or-seven";
  // The IDs are only hex digits, and the cluster counts as split unless all healthy members report the same ones.
  const ids = healthy.status.memberIds;
  if (!ids) return { advice };
  const removals = lost
    .flatMap((name) => ids[name] ?? [])
    .map((id) => toolCommand(`etcdctl --on ${healthy.controller.name} member remove ${id}`, target));
  const flags = lost.flatMap((name) => {
    if (isDiskGone(name, machines)) return "--refresh";
    return isPending(name, pendingPhases) ? [] : replaceFlag(name, "converge");
  });
  const command = [...removals, pulumiCommand(["up", ...new Set(flags)].join(" "), target)].join(" && ");
  return { advice, command, deploys: true };
}

function hasLostData({ controller, status }: Surveyed, { machines }: Evidence): boolean {
  return status?.data === "absent" || status?.isRolledBack === true || isDiskGone(controller.name, machines);
}

function withoutData(name: string, evidence: Evidence): Finding {
  const finding = { id: "member-no-data", problem: `${name} has no data.` } as const;
  if (isMajorityDataLost(evidence)) return { ...finding, advice: RESTORE_RECREATES };
  const advice =
    "It can rejoin while all other members are healthy: docs/operate/member-down.md#the-member-has-no-data";
  if (!hasQuorum(evidence)) return { ...finding, advice };
  return {
    ...finding,
    ...(rejoinTogether(evidence) ?? { advice, command: convergeAgain(name, evidence), deploys: true }),
  };
}

function rolledBack(name: string, evidence: Evidence): Finding {
  return {
    id: "data-rolled-back",
    problem: `The data disk of ${name} is a snapshot or another copy, so etcd does not start on it.`,
    advice:
      "It can rejoin once the other members have a quorum. If too few of them have their original disks, restore the cluster: docs/operate/disasters.md#recover-from-disk-snapshots",
    ...(hasQuorum(evidence) &&
      (rejoinTogether(evidence) ?? { command: convergeAgain(name, evidence), deploys: true })),
  };
}

function stalled({ controller: { name }, status }: Reached, { target }: Evidence): Finding {
  const docs = "docs/operate/member-down.md#the-data-disk-does-not-answer";
  const problem = `The data disk of ${name} does not answer ${status.diskStall}, so etcd cannot serve. Its data may be intact.`;
  if (status.diskStall === "writes")
    return {
      id: "data-disk-stalled",
      problem,
      advice: `Its file system is probably frozen, as for a snapshot. Unless someone is still taking one, unfreeze it, and etcd continues by itself. If that fails with "Invalid argument", it was not frozen: ${docs}`,
      command: toolCommand(`ssh ${name} sudo fsfreeze --unfreeze /mnt/disks/etcd`, target),
    };
  return {
    id: "data-disk-stalled",
    problem,
    advice: `Restarting etcd does not help, and it continues by itself once the disk answers. Look for I/O errors in the kernel's log, and do not delete the disk: ${docs}`,
    command: toolCommand(`ssh ${name} sudo journalctl -k -n 100 --no-pager`, target),
    onlyLooks: true,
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
      deploys: true,
    };
  return {
    ...finding,
    advice:
      "Starting etcd mounts the disk, if it is attached to the VM: docs/operate/repairs.md#an-unmounted-disk",
    command: startEtcd(name, evidence.target),
  };
}

/** The command does not wait, because etcd only reports that it has started once it has a quorum. */
export function startEtcd(name: string, target: Evidence["target"]): string {
  return toolCommand(`ssh ${name} sudo systemctl start --no-block etcd`, target);
}

function unreadable(name: string, evidence: Evidence): Finding {
  const finding = {
    id: "data-unreadable",
    problem: `etcd cannot start on its own data on ${name}.`,
  } as const;
  const docs = "docs/operate/repairs.md#bad-data-while-other-members-are-unhealthy";
  if (isMajorityDataLost(evidence))
    return { ...finding, advice: `Leave that data in place, and restore the cluster: ${docs}` };
  const instead = `Leave that data in place for now. It may be the only copy of some writes: ${docs}`;
  const healthy = evidence.members.filter(
    (other) => other.status?.state === "serving" || lacksOnlyItsHostKey(other, evidence),
  );
  const othersDown = evidence.members.filter(
    (other) => other.controller.name !== name && isMember(other, evidence) && !healthy.includes(other),
  );
  const mayHaveGoodData = (other: Surveyed) =>
    other.status?.data !== "unreadable" && !hasLostData(other, evidence);
  if (othersDown.some(mayHaveGoodData) || !isMajority(healthy, evidence))
    return { ...finding, holdReason: "another member is down or could not be reached", advice: instead };
  // A rejoin would be refused. Once all bad data has been moved aside, the members rejoin together.
  if (othersDown.length > 0)
    return {
      ...finding,
      advice: `A majority of the members is healthy, so move the data of ${name} aside. Then run \`${toolCommand("status", evidence.target)}\` for the next step: ${docs}`,
      command: archive(name, evidence),
      takesDown: true,
      instead,
    };
  return {
    ...finding,
    advice: `All other members are healthy, so move the data of ${name} aside and let it rejoin: docs/operate/member-down.md#the-member-has-bad-data`,
    command: archiveAndRejoin(name, evidence),
    takesDown: true,
    deploys: true,
    instead,
  };
}

/** The repair of such a controller stops it, which has to wait until the other members are back. */
function lacksOnlyItsHostKey(member: Surveyed, { members }: Evidence): boolean {
  const isReached = serving(members).some(({ status }) => status.reaches?.[member.controller.name]?.client);
  return !member.status && member.kind === "host-key" && isReached;
}

/** The program never discards a listed member's data by itself, so the operator has to move it aside. */
function archive(name: string, evidence: Evidence): string {
  const disk = "/mnt/disks/etcd";
  const asRoot = (command: string) => toolCommand(`ssh ${name} sudo ${command}`, evidence.target);
  const stamp = evidence.now.toISOString().replace(/[-:]|\.\d+/g, "");
  return `${asRoot("systemctl stop etcd")} && ${asRoot(`mv ${disk}/data/member ${disk}/archive-${stamp}`)}`;
}

export function archiveAndRejoin(name: string, evidence: Evidence): string {
  return `${archive(name, evidence)} && ${convergeAgain(name, evidence)}`;
}

/** The command that runs a member's converge phase again. Pulumi needs no flag for a phase that has not finished. */
export function convergeAgain(controller: string, { pendingPhases, target }: Evidence): string {
  const again = `up ${replaceFlag(controller, "converge")}`;
  return pulumiCommand(isPending(controller, pendingPhases) ? "up" : again, target);
}
