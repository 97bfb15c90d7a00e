// Why a controller does not answer over SSH, although its VM may be running.

import type { FailureKind } from "../../client/errors.ts";
import { IAP_SOURCE_RANGE } from "../../core/etcd/topology.ts";
import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import { VM_NOT_IN_STATE_GUIDE } from "../clusterState.ts";
import { instanceCommand, type Machine } from "../members/machines.ts";
import { namesOf, type Reached, reached, type Surveyed } from "../members/survey.ts";
import { IF_ACCESS_WORKS, ifMemberIsDown } from "../members/vmAdvice.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { orNotJoined } from "./notJoined.ts";
import { checkFirewall } from "./paths.ts";

type Silent = Exclude<Surveyed, Reached>;

export function diagnoseSsh(member: Silent, machine: Machine | undefined, evidence: Evidence): Finding {
  const { name } = member.controller;
  const { project, target } = evidence;
  const readConsole = machine && instanceCommand("get-serial-port-output", name, machine);
  if (member.kind === "key-refused" || member.kind === "sudo-refused")
    return {
      id: "login-refused",
      problem: `${name} is running, but refused the login: ${member.error}`,
      advice:
        "etcd is not affected. The deploy key, the VM's metadata or an OS Login role was probably changed by hand, " +
        "and a refresh restores the key and the metadata: docs/operate/repairs.md#the-login-is-refused",
      command: pulumiCommand("up --refresh", target),
      deploys: true,
    };
  if (member.kind === "host-key")
    return orNotJoined(diagnoseHostKey(member, machine, evidence), member, evidence);
  const finding = { id: "member-unreachable", problem: describeSilence(member, evidence) } as const;
  const fix = FIX_BY_KIND[member.kind];
  if (fix) return { ...finding, ...fix };
  if (!machine)
    return {
      ...finding,
      advice: "Check whether its VM is running: docs/operate/member-down.md",
      command: project && `gcloud compute instances list --project=${project}`,
      onlyLooks: true,
    };
  if (member.kind === "no-vm")
    return {
      ...finding,
      advice:
        "Its member may be healthy. If a `pulumi up` is still running, wait for it, and if one was killed, " +
        `run \`${toolCommand("recover", target)}\`. Otherwise put the earlier state back, or delete the VM while all other members are healthy. ` +
        `Then run \`${pulumiCommand("up --refresh", target)}\`: ${VM_NOT_IN_STATE_GUIDE}`,
    };
  if (reached(evidence.members).length === 0) return { ...finding, ...checkAccess(evidence) };
  const recreate = evidence.restore.explainsOutage
    ? "continue the restore"
    : `run \`${pulumiCommand("up --refresh", target)}\``;
  return {
    ...finding,
    advice: `It may be starting, or hung. ${ifMemberIsDown(recreate)}`,
    command: readConsole,
    onlyLooks: true,
  };
}

/** What the firewall rule for SSH has to admit on each route. */
const SSH_SOURCES: Record<Evidence["reach"], string> = {
  internal: "This machine needs a route into the VPC, and an address in subnetCidr or sshSourceRanges.",
  external: "If this machine's public address has changed, add it to sshSourceRanges.",
  bastion: "The bastion's address has to be in subnetCidr or sshSourceRanges.",
  iap: `A firewall rule has to admit IAP's range, ${IAP_SOURCE_RANGE}.`,
};

function checkAccess(evidence: Evidence): Fix {
  const { reach, target } = evidence;
  const sentences = [
    "No controller answered, so this machine probably has no SSH access to them.",
    SSH_SOURCES[reach],
  ];
  // Only `sshReach: iap` guarantees that the setting has IAP's range.
  if (reach === "iap" && target.outside) sentences.push("Check that sshSourceRanges includes that range.");
  const canGoOutside = reach === "internal" && !target.inside;
  if (canGoOutside)
    sentences.push(
      "From outside the VPC, add --outside (docs/operate/command-line.md#log-in-to-a-controller).",
    );
  return {
    advice: [...sentences, IF_ACCESS_WORKS].join(" "),
    ...(canGoOutside
      ? { command: toolCommand("status --outside", target), onlyLooks: true }
      : checkFirewall(evidence)),
  };
}

/** An `up` installs the pinned key on a VM that is new, or that it starts. */
function diagnoseHostKey(
  member: Silent,
  machine: Machine | undefined,
  { members, restore, target }: Evidence,
): Finding {
  const { name } = member.controller;
  const finding = {
    id: "host-key-mismatch",
    problem: `${name} did not present its pinned host key, so nothing was sent to it.`,
  } as const;
  if (machine?.isNew || restore.stage === "onNewDisks")
    return {
      ...finding,
      problem: `The VM of ${name} has not been set up yet, so it lacks its pinned host key.`,
      ...(restore.explainsOutage
        ? { advice: "Continuing the restore installs the key." }
        : {
            advice:
              "If a `pulumi up` is running, wait for it. Otherwise a new run installs the key, and keeps the data disk.",
            command: pulumiCommand("up --refresh", target),
            deploys: true,
          }),
    };
  if (machine?.hasNewHostKey)
    return {
      ...finding,
      problem: `The host key of ${name} has been replaced, but its VM does not have the new one yet.`,
      advice:
        "If a `pulumi up` is running, wait for it. Otherwise a new run installs the key, without a restart.",
      command: pulumiCommand("up", target),
      deploys: true,
    };
  const guide = "docs/operate/repairs.md#a-vm-has-lost-its-host-key";
  const causes = `Another machine answers at its address, a \`pulumi up\` has not installed the key yet, or the VM has lost it: ${guide}`;
  // If several controllers have the wrong key, or none answers, their addresses may lead to another network.
  const mismatches = members.filter((other) => !other.status && other.kind === "host-key");
  if (!machine || reached(members).length === 0 || mismatches.length > 1)
    return {
      ...finding,
      advice: causes,
      command: machine && instanceCommand("get-serial-port-output", name, machine),
      onlyLooks: true,
    };
  return {
    ...finding,
    advice: `If a \`pulumi up\` is running, wait for it. Otherwise stop the VM, and let Pulumi start it, which reinstalls the key and keeps the VM and its data: ${guide}`,
    command: `${instanceCommand("stop", name, machine)} && ${pulumiCommand("up --refresh", target)}`,
    takesDown: true,
    deploys: true,
    instead: causes,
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

const IAP_GUIDE = "docs/operate/networks-and-ssh.md#ssh-iap";

const SEE_CONTROLLER = {
  advice:
    "The login worked, but the controller could not report. It may be overloaded, or its boot disk full.",
};

/** These failures say nothing about whether the VM is running. */
const FIX_BY_KIND: Partial<Record<FailureKind, Fix>> = {
  local: {
    advice: "The problem is on this machine. Check that OpenSSH's ssh, ssh-agent and ssh-add are installed.",
  },
  "no-local-user": {
    advice:
      "The problem is on this machine: ssh needs an entry for your user ID in /etc/passwd. Add one, or run this as a user who has one.",
  },
  "no-gcloud": {
    advice: `The problem is on this machine: the IAP tunnel needs gcloud. Install it from https://cloud.google.com/sdk/docs/install, and log in: ${IAP_GUIDE}`,
  },
  "gcloud-login": {
    advice: "etcd may be healthy. gcloud has no valid login on this machine.",
    command: "gcloud auth login --update-adc",
  },
  "iap-disabled": {
    advice: `etcd may be healthy. Enable the API iap.googleapis.com in the project: ${IAP_GUIDE}`,
  },
  "iap-denied": {
    advice: `etcd may be healthy. Your account may not open IAP tunnels, so ask an administrator of the project for the role roles/iap.tunnelResourceAccessor. A new grant takes a few minutes to propagate: ${IAP_GUIDE}`,
  },
  tunnel: {
    advice: `etcd may be healthy. gcloud could not open the IAP tunnel. Check that this machine can reach tunnel.cloudproxy.app: ${IAP_GUIDE}`,
  },
  bastion: {
    advice: "Check the bastion, and its copy of the deploy key: docs/operate/networks-and-ssh.md#ssh-bastion",
  },
  "invalid-answer": SEE_CONTROLLER,
  failed: SEE_CONTROLLER,
};
