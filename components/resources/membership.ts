import * as pulumi from "@pulumi/pulumi";
import { renderPhase } from "../../core/controller/phases.ts";
import { initialCluster } from "../../core/etcd/topology.ts";
import type { ControllerVm } from "./controllerVm.ts";
import type { MemberNode } from "./memberNode.ts";
import { PhaseCommand } from "./phaseCommand.ts";

/** Creates the last phase, which runs on the first controller after every member has converged. */
export function createMembership(
  name: string,
  vms: readonly ControllerVm[],
  members: readonly MemberNode[],
  version: string,
  parent: pulumi.Resource,
): PhaseCommand {
  const [first] = vms as [ControllerVm];
  const create = pulumi.all(vms.map((vm) => vm.instanceId)).apply((instances) =>
    renderPhase("membership", {
      name: first.controller.name,
      version,
      members: initialCluster(vms.map((vm) => vm.controller)),
      instances: instances.join(","),
    }),
  );
  const converges = members.map((member) => member.convergeCommand);
  const stdin = pulumi.all(converges.map(({ stdout }) => stdout)).apply((runs) => runs.join("\n"));
  const inputs = {
    connection: first.connection,
    create,
    update: create,
    stdin,
    logging: "stderr",
  } as const;
  return new PhaseCommand(name, inputs, { parent, dependsOn: converges });
}
