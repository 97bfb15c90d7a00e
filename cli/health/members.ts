// Why a member is not serving, and how to bring it back.

import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { formatRelative, formatTime } from "../format.ts";
import { type Machine, stepFor, vmsInTheWay } from "../members/machines.ts";
import { isMajority } from "../members/membership.ts";
import { namesOf, type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import { IF_NO_CAPACITY } from "../members/vmAdvice.ts";
import { expiredOn } from "./certificates.ts";
import { diagnoseCrashLoop, isInCrashLoop, readLog } from "./crashes.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import {
  convergeAgain,
  diagnoseData,
  diagnoseServing,
  RESTORE_RECREATES,
  rejoinTogether,
  startEtcd,
} from "./memberData.ts";
import { checkFirewall } from "./paths.ts";
import { hasQuorum, isMajorityDataLost, isNeverStarted, lockHolderOf } from "./service.ts";
import { diagnoseSsh } from "./silence.ts";
import { isStopLockHeldByUp, KILLED_RUN_GUIDE, waitForRun } from "./unfinishedRun.ts";

/** One finding for each member that is down or could not start again, unless the cluster's own finding already explains it. */
export function memberFindings(evidence: Evidence): Finding[] {
  const findings = evidence.members.flatMap((member): Finding[] => {
    const diagnosis = diagnose(member, evidence);
    return diagnosis ? [{ ...orContinueRestore(diagnosis, evidence), member: member.controller.name }] : [];
  });
  const vms = [
    ...vmsInTheWay(evidence.machines).map(([name]) => name),
    ...findings.flatMap(({ id, member }) => (id === "vm-missing" ? [member] : [])),
  ];
  const placeOf = ({ member }: Finding) => (vms.includes(member) ? vms.indexOf(member) : vms.length);
  return findings.sort((a, b) => stageOf(a) - stageOf(b) || placeOf(a) - placeOf(b));
}

/** A restore runs `pulumi up --refresh` itself. By hand, that run is refused, or does not revoke the restore's grant. */
function orContinueRestore(finding: Finding, { restore, target }: Evidence): Finding {
  if (!restore.explainsOutage || finding.command !== pulumiCommand("up --refresh", target)) return finding;
  return { ...finding, command: toolCommand("restore --continue", target), deploys: false };
}

/**
 * A member that is back may be all that the others lack, so the surest step comes first. Starting etcd needs nothing from
 * Google, whereas starting a VM needs its zone. The other repairs follow, then the looking, and last the waiting.
 */
function stageOf({ id, command, onlyLooks, traits }: Finding): number {
  if (command && !onlyLooks) return traits?.includes("clean-stop") ? 0 : 1;
  return id === "vm-not-running" ? 3 : 2;
}

function diagnose(member: Surveyed, evidence: Evidence): Finding | undefined {
  if (member.status && member.status.state === "serving")
    return diagnoseServing(member, evidence) ?? diagnoseCrashLoop(member, evidence);
  const { name } = member.controller;
  const holder = lockHolderOf(evidence.members);
  // A holder names the tool and the controller, and sometimes a run: `pulumi-up/controller-1/ID`.
  if (holder?.split("/").includes(name))
    return {
      id: "member-restarting",
      problem: `${name} is being restarted by another run (${holder}).`,
      traits: isStopLockHeldByUp(evidence) ? ["run-open"] : [],
      ...waitForRun(evidence),
    };
  const machine = evidence.machines.get(name);
  if (machine?.vmStatus === null) return diagnoseLostVm(name, machine, evidence);
  if (machine && (machine.vmStatus !== "RUNNING" || !machine.hasDisk)) {
    const step = stepFor(name, machine, evidence.restore.explainsOutage, evidence.target);
    return {
      id: machine.vmStatus === "RUNNING" ? "disk-missing" : "vm-not-running",
      ...step,
      ...(!step.command && { command: toolCommand("status", evidence.target), onlyLooks: true }),
      // A restore needs the VM started by hand, whoever has stopped it.
      traits: evidence.beingChanged.includes(name) && !evidence.restore.explainsOutage ? ["left-by-run"] : [],
      advice: machine.hasDisk ? `${step.advice} ${IF_NO_CAPACITY}` : step.advice,
    };
  }
  return member.status ? diagnoseEtcd(member, evidence) : diagnoseSsh(member, machine, evidence);
}

function diagnoseEtcd(member: Reached, evidence: Evidence): Finding | undefined {
  const { name } = member.controller;
  const { status } = member;
  const { target } = evidence;
  if (evidence.restore.explainsOutage && hasQuorum(evidence) === false && !status.diskStall) return undefined;
  if (status.data === "absent" && isNeverStarted(evidence)) return undefined;
  const ofData = diagnoseData(member, evidence);
  if (ofData) return ofData;
  const traits = expiredOn(status, evidence.now);
  const crashLoop = diagnoseCrashLoop(member, evidence);
  if (status.data === "readable" && isUnlisted(name, evidence))
    return {
      id: crashLoop?.id ?? (status.state === "stopped" ? "member-stopped" : "member-unhealthy"),
      problem: `${name} has data, but the healthy members do not list it, so starting its etcd does not help.`,
      // A rejoin sets this member's data aside, and in a split cluster that may be the only copy of some writes.
      advice:
        "If a `pulumi up` is removing it, wait for that run, or finish it. If someone has used --force-new-cluster, the cluster is split (docs/operate/repairs.md#a-split-cluster). " +
        "If it was removed with `etcdctl member remove`, let it rejoin: docs/operate/member-down.md#the-member-has-no-data",
      traits,
    };
  if (crashLoop) return { ...crashLoop, traits };
  // A controller only probes the client ports, so it reports a blocked peer port as `unhealthy`.
  const lacksLeader = status.state === "no-quorum" || status.hasLeader === false;
  // A member without a leader is only at fault if enough members are running to elect one. One that hangs is not,
  // and neither is one that keeps crashing.
  const crashing = reached(evidence.members).filter((other) => isInCrashLoop(other.status));
  const running = reached(evidence.members).filter(
    (other) =>
      !crashing.includes(other) && (other.status.state === "no-quorum" || other.status.clusterId !== null),
  );
  if (lacksLeader && (hasQuorum(evidence) || isMajority(running, evidence)))
    return {
      id: "member-isolated",
      problem: `etcd on ${name} is running, but is cut off from the other members.`,
      advice:
        "Check the firewalls and routes between the controllers. Its log shows which connections fail: docs/operate/repairs.md#a-blocked-path",
      ...(checkFirewall(evidence) ?? readLog(name, target)),
      traits,
    };
  // A learner fails every health check, because it answers no reads that need a quorum.
  if (status.role === "learner")
    return {
      id: "member-joining",
      problem: `${name} is still joining the cluster: it is a learner, and does not vote yet.`,
      advice: `If a \`pulumi up\` is running, wait for it. Otherwise a new run promotes the member. If the last one was killed, first recover from that: ${KILLED_RUN_GUIDE}`,
      command: convergeAgain(name, evidence),
      deploys: true,
    };
  const isOtherAtFault =
    crashing.length > 0 || reached(evidence.members).some((other) => other.status.diskStall);
  if (status.state === "no-quorum" || (lacksLeader && isOtherAtFault)) return undefined;
  const isStopped = status.state === "stopped";
  const withoutQuorum = isStopped
    ? "docs/operate/member-down.md#1-start-etcd-where-it-is-stopped"
    : "docs/operate/member-down.md#4-repair-any-member-that-is-still-down";
  const guide =
    hasQuorum(evidence) === false
      ? withoutQuorum
      : "docs/operate/member-down.md#etcd-is-stopped-or-unhealthy";
  if (isStopped && status.stoppedAt && status.data === "readable") {
    const time = new Date(status.stoppedAt * 1000);
    return {
      id: "member-stopped",
      problem: `etcd on ${name} is stopped. It shut down cleanly ${formatRelative(time, evidence.now)}, at ${formatTime(time)}.`,
      traits: [...traits, "clean-stop"],
      ...startAgain(member, guide, evidence),
      instead: `It may have been stopped because of another finding, so deal with that before you start it: ${guide}`,
    };
  }
  return {
    traits,
    id: isStopped ? "member-stopped" : "member-unhealthy",
    problem: `etcd on ${name} is ${isStopped ? "stopped. Its VM is running" : "running, but is not healthy"}.`,
    advice: `Read its log. ${isStopped ? "If that shows no error, start etcd" : "If it logs nothing new, etcd is hung"}: ${guide}`,
    ...readLog(name, target),
  };
}

function isUnlisted(name: string, { members }: Evidence): boolean {
  const lists = serving(members).map(({ status }) => status.memberIds);
  return lists.some(Boolean) && !lists.some((ids) => ids?.[name]);
}

function startAgain({ controller: { name }, status }: Reached, guide: string, evidence: Evidence): Fix {
  const { members, target } = evidence;
  if (lockHolderOf(members))
    return {
      ...waitForRun(evidence),
      advice: "Another run holds the stop lock. Wait for it, and check again in a few minutes.",
    };
  const cutOff = reached(members).filter((other) => other.status.droppedBy?.includes(name));
  if (cutOff.length > 0)
    return {
      advice: `Connections from ${namesOf(cutOff)} to its port 2380 are dropped, so it may have been stopped to repair that path. Open the path first: docs/operate/repairs.md#a-blocked-path`,
    };
  if (status.restore.isEtcdDisabled)
    return {
      advice:
        "Its unit is disabled too, which is how an operator consents to a restore. Find out who disabled it, and why: docs/operate/member-down.md#etcd-is-stopped-or-unhealthy",
    };
  return {
    advice: `Start it, unless someone is still working on it. The errors at the end of its log are normal after a stop: ${guide}`,
    command: startEtcd(name, target),
  };
}

function diagnoseLostVm(name: string, { hasDisk }: Machine, evidence: Evidence): Finding {
  const recreate = {
    advice: `Pulumi recreates what is missing (docs/operate/member-down.md#the-vm-or-its-disk-is-gone). ${IF_NO_CAPACITY}`,
    command: pulumiCommand("up --refresh", evidence.target),
    deploys: true,
  };
  if (hasDisk)
    return {
      id: "vm-missing",
      problem: `The VM of ${name} is gone. Its data disk still exists.`,
      ...recreate,
    };
  return {
    id: "disk-missing",
    problem: `The VM and the data disk of ${name} are gone.`,
    ...(isMajorityDataLost(evidence)
      ? { advice: RESTORE_RECREATES }
      : (rejoinTogether(evidence) ?? recreate)),
  };
}
