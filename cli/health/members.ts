// Why a member is not serving, and how to bring it back.

import type { FailureKind } from "../../client/errors";
import { pulumiCommand, toolCommand } from "../../core/toolCommand";
import { VM_NOT_IN_STATE_GUIDE } from "../clusterState";
import { instanceCommand, type Machine, stepFor, vmsInTheWay } from "../members/machines";
import { isMajority } from "../members/membership";
import { namesOf, type Reached, reached, type Surveyed } from "../members/survey";
import { IF_ACCESS_WORKS, IF_NO_CAPACITY, ifMemberIsDown } from "../members/vmAdvice";
import { consistencyFindings } from "./consistency";
import type { Evidence } from "./evidence";
import type { Finding, Fix } from "./finding";
import { diagnoseData, RESTORE_RECREATES } from "./memberData";
import { hasQuorum, isMajorityDataLost, isNeverStarted, lockHolderOf } from "./service";
import { isSplit } from "./split";

type Silent = Exclude<Surveyed, Reached>;

/** One finding for each member that is down, unless the cluster's own finding already explains it. */
export function memberFindings(evidence: Evidence): Finding[] {
  const findings = evidence.members.flatMap((member): Finding[] => {
    const diagnosis = diagnose(member, evidence);
    return diagnosis ? [{ ...diagnosis, member: member.controller.name }] : [];
  });
  // A member that is back may be all that the others lack, so the VMs come before the members that are running.
  const first = [
    ...vmsInTheWay(evidence.machines).map(([name]) => name),
    ...findings.flatMap(({ id, member }) => (id === "vm-missing" ? [member] : [])),
  ];
  const rank = ({ member }: Finding) => (first.includes(member) ? first.indexOf(member) : first.length);
  return findings.sort((a, b) => rank(a) - rank(b));
}

/** The fix while another run holds the stop lock. */
export function waitForRun(target: Evidence["target"]): Fix {
  return {
    advice: "Wait for that run, and check again in a few minutes.",
    command: toolCommand("status", target),
  };
}

function diagnose(member: Surveyed, evidence: Evidence): Finding | undefined {
  if (member.status?.state === "serving") return undefined;
  const { name } = member.controller;
  const holder = lockHolderOf(evidence.members);
  // A holder names the tool and the controller, and sometimes a run: `pulumi-up/controller-1/ID`.
  if (holder?.split("/").includes(name))
    return {
      id: "member-restarting",
      problem: `${name} is being restarted by another run (${holder}).`,
      ...waitForRun(evidence.target),
    };
  const machine = evidence.machines.get(name);
  if (machine?.vmStatus === null) return diagnoseLostVm(name, machine, evidence);
  if (machine && (machine.vmStatus !== "RUNNING" || !machine.hasDisk)) {
    const step = stepFor(name, machine, evidence.restore.explainsOutage, evidence.target);
    return {
      id: machine.vmStatus === "RUNNING" ? "disk-missing" : "vm-not-running",
      command: toolCommand("status", evidence.target),
      ...step,
      advice: machine.hasDisk ? `${step.advice} ${IF_NO_CAPACITY}` : step.advice,
    };
  }
  return member.status ? diagnoseEtcd(member, evidence) : diagnoseSsh(member, machine, evidence);
}

function diagnoseEtcd(member: Reached, evidence: Evidence): Finding | undefined {
  const { name } = member.controller;
  const { status } = member;
  const { target } = evidence;
  const readLog = toolCommand(`ssh ${name} sudo journalctl -u etcd -n 100 --no-pager`, target);
  if (evidence.restore.explainsOutage && hasQuorum(evidence) === false) return undefined;
  if (status.data === "absent" && isNeverStarted(evidence)) return undefined;
  const othersDisagree = isSplit(evidence.members) || consistencyFindings(evidence).length > 0;
  const ofData = diagnoseData(member, evidence, othersDisagree);
  if (ofData) return ofData;
  // A controller only probes the client ports, so it reports a blocked peer port as `unhealthy`.
  const lacksLeader = status.state === "no-quorum" || status.hasLeader === false;
  // A member without a leader is only at fault if enough members are running to elect one. One that hangs is not.
  const running = reached(evidence.members).filter(
    ({ status: other }) => other.state === "no-quorum" || other.clusterId !== null,
  );
  if (lacksLeader && (hasQuorum(evidence) || isMajority(running, evidence)))
    return {
      id: "member-isolated",
      problem: `etcd on ${name} is running, but is cut off from the other members.`,
      advice:
        "Its log shows which connections fail. Check the firewalls and routes between the controllers: docs/operate/repairs.md#a-blocked-path",
      command: readLog,
    };
  if (status.state === "no-quorum") return undefined;
  const isStopped = status.state === "stopped";
  const step = isStopped ? "5-start-etcd-where-it-is-stopped" : "6-repair-any-member-that-is-still-down";
  const guide =
    hasQuorum(evidence) === false
      ? `docs/operate/majority-down.md#${step}`
      : "docs/operate/member-down.md#etcd-is-stopped-or-unhealthy";
  return {
    id: isStopped ? "member-stopped" : "member-unhealthy",
    problem: `etcd on ${name} is ${isStopped ? "stopped. Its VM is running" : "running, but is not healthy"}.`,
    advice: `Read its log. ${isStopped ? "If that shows no error, start etcd" : "If it logs nothing new, etcd is hung"}: ${guide}`,
    command: readLog,
  };
}

function diagnoseLostVm(name: string, { hasDisk }: Machine, evidence: Evidence): Finding {
  const recreate = {
    advice: `Pulumi recreates what is missing. Use the deployed commit (docs/operate/member-down.md#the-vm-or-its-disk-is-gone). ${IF_NO_CAPACITY}`,
    command: pulumiCommand("up --refresh", evidence.target),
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
    ...(isMajorityDataLost(evidence) ? { advice: RESTORE_RECREATES } : recreate),
  };
}

function diagnoseSsh(member: Silent, machine: Machine | undefined, evidence: Evidence): Finding {
  const { name } = member.controller;
  const { target } = evidence;
  const readConsole = machine && instanceCommand("get-serial-port-output", name, machine);
  if (member.kind === "key-refused" || member.kind === "sudo-refused")
    return {
      id: "login-refused",
      problem: `${name} is running, but refused the login: ${member.error}`,
      advice:
        "etcd is not affected. The deploy key, the VM's metadata or an OS Login role was probably changed by hand, " +
        "and a refresh restores the key and the metadata: docs/operate/repairs.md#the-login-is-refused",
      command: pulumiCommand("up --refresh", target),
    };
  if (member.kind === "host-key")
    return {
      id: "host-key-mismatch",
      problem: `${name} did not present its pinned host key, so nothing was sent to it.`,
      advice: "Another machine answers at its address, or its startup script has not yet installed the key.",
      command: readConsole,
    };
  const finding = { id: "member-unreachable", problem: describeSilence(member, evidence) } as const;
  // A login that has expired fails for every controller.
  if (member.kind === "tunnel" && reached(evidence.members).length === 0)
    return {
      ...finding,
      advice: `The cluster may be healthy. Your gcloud login has probably expired. If a new login does not help, check ${IAP_PERMISSION}`,
      command: "gcloud auth login --update-adc",
    };
  const advice = ADVICE_BY_KIND[member.kind];
  if (advice) return { ...finding, advice };
  if (!machine)
    return {
      ...finding,
      advice: "Check whether its VM is running: docs/operate/member-down.md",
      command: "gcloud compute instances list",
    };
  if (member.kind === "no-vm")
    return {
      ...finding,
      advice:
        "Its member may be healthy. If a `pulumi up` is still running, wait for it, and if one was killed, " +
        `run \`${toolCommand("recover", target)}\`. Otherwise put the earlier state back, or delete the VM while all other members are healthy. ` +
        `Then run \`${pulumiCommand("up --refresh", target)}\`: ${VM_NOT_IN_STATE_GUIDE}`,
    };
  if (reached(evidence.members).length === 0)
    return {
      ...finding,
      advice:
        "No controller answered, so this machine probably has no SSH access to them. " +
        `From outside the VPC, add --outside (docs/operate/command-line.md#log-in-to-a-controller). ${IF_ACCESS_WORKS}`,
      // If a route was chosen already, `verify` shows whether a firewall rule has changed.
      command: toolCommand(target.inside || target.outside ? "verify" : "status --outside", target),
    };
  const recreate = evidence.restore.explainsOutage
    ? "continue the restore"
    : `run \`${pulumiCommand("up --refresh", target)}\``;
  return {
    ...finding,
    advice: `It may be starting, or hung. ${ifMemberIsDown(recreate)}`,
    command: readConsole,
  };
}

/** Controllers that fail in the same way get the same sentence, which the screens show once. */
function describeSilence({ controller, error }: Silent, { members, machines }: Evidence): string {
  const vmStatusOf = (name: string) => machines.get(name)?.vmStatus;
  const alike = members.filter(
    (other) =>
      !other.status &&
      other.error === error &&
      vmStatusOf(other.controller.name) === vmStatusOf(controller.name),
  );
  const although = `, although ${alike.length === 1 ? "its VM is" : "their VMs are"} running`;
  return `${namesOf(alike)} did not answer${machines.has(controller.name) ? although : ""}: ${error}`;
}

const IAP_PERMISSION = "your permission to use IAP: docs/operate/networks-and-ssh.md#ssh-iap";

const SEE_CONTROLLER =
  "The login worked, but the controller could not report. It may be overloaded, or its boot disk full.";

/** These failures say nothing about whether the VM is running. */
const ADVICE_BY_KIND: Partial<Record<FailureKind, string>> = {
  local: "The problem is on this machine. Check that OpenSSH's ssh, ssh-agent and ssh-add are installed.",
  tunnel: `The member may be healthy. Check ${IAP_PERMISSION}`,
  bastion: "Check the bastion, and its copy of the deploy key: docs/operate/networks-and-ssh.md#ssh-bastion",
  "invalid-answer": SEE_CONTROLLER,
  failed: SEE_CONTROLLER,
};
