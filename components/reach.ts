import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { renderReach } from "../core/node/reach";
import type { Settings } from "../core/settings";
import { bastionEndpoint } from "./connection";
import type { ControllerVm } from "./controllerVm";
import { readRemote } from "./nodeFiles";
import { PhaseCommand } from "./phaseCommand";

/** What one failed dial of `sshDialErrorLimit` may take with the pause after it, by the description of that setting. */
const PER_DIAL_S = 10;

/** The VM that is waited for. */
export interface ReachArgs {
  readonly vm: ControllerVm;
  /** The way there. */
  readonly network: readonly pulumi.Resource[];
}

/** What must exist before Pulumi can connect to a node: the way there and, behind a bastion, the VM's host key. */
export function reachable(
  { bastion, sshDialErrorLimit }: Pick<Settings, "bastion" | "sshDialErrorLimit">,
  reach: ReachArgs,
  privateKey: pulumi.Output<string>,
): readonly pulumi.Resource[] {
  if (!bastion) return reach.network;
  return [...reach.network, createReach(reach, bastionEndpoint(bastion, sshDialErrorLimit, privateKey))];
}

/** On the bastion: waits for a VM's pinned host key, again whenever the VM was made, stopped or replaced. */
function createReach(
  { vm, network }: ReachArgs,
  bastion: ReturnType<typeof bastionEndpoint>,
): remote.Command {
  const { member, name, ip } = vm.controller;
  const create = pulumi
    .all([vm.hostKey, vm.instanceId, vm.fingerprint])
    .apply(([hostKey, instance, fingerprint]) =>
      renderReach({
        name,
        ip,
        "host-key": hostKey,
        limit: String(bastion.dialErrorLimit * PER_DIAL_S),
        instance,
        vm: fingerprint,
      }),
    );
  const connection = pulumi.secret(bastion);
  const stdin = readRemote("reach.sh");
  const options = { parent: vm, dependsOn: [...network, vm.instance] };
  return new PhaseCommand(`${member}-reach`, { connection, create, stdin, logging: "stderr" }, options);
}
