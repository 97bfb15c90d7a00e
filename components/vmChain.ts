import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { type Controller, initialCluster } from "../core/etcd/topology";
import { renderNodeBundle } from "../core/node/nodeBundle";
import { limited, phaseDocument, renderPhase, renderSentRun } from "../core/node/phases";
import type { Plan } from "../core/plan/plan";
import type { Connection } from "./connection";
import type { ControllerVm } from "./controllerVm";
import { createCommand, type MemberNode } from "./memberNode";
import { programFiles } from "./nodeFiles";

/**
 * The order of VMs and members (docs/adr/0006-one-vm-at-a-time.md). When the plan changes VMs, every VM and data disk
 * waits until the member before it has converged, and controller-0's for the gate. For a restore, which needs all VMs
 * before any member starts, each waits for the gate alone. Otherwise they wait for nothing.
 */
export class VmChain {
  private members: readonly MemberNode[] = [];
  private turns: readonly pulumi.Output<string>[] = [];
  private gate: remote.Command | undefined;

  constructor(
    private readonly controllers: readonly Controller[],
    private readonly plan: pulumi.Output<Plan>,
  ) {}

  /** What must have succeeded before a controller's VM and data disk may be touched. */
  beforeVm(index: number): pulumi.Output<pulumi.Resource[]> {
    return this.plan.apply((plan) => {
      const { changesVms, asksSecond } = plan;
      // No etcd runs there that a restore could take by surprise, and the gate may need this very VM.
      if (this.comesBackForRestore(index, plan)) return [];
      if (this.gate && asksSecond && (index === 0 || !changesVms)) return [this.gate];
      return changesVms ? this.convergeBefore(index, plan) : [];
    });
  }

  /**
   * Lets the members converge, one after the other. All bootstraps come before the first, since a founder is healthy once
   * a majority has started; but a VM that waits for its turn has nothing that another could wait for.
   */
  converge(
    members: readonly MemberNode[],
    vms: readonly ControllerVm[],
    turns: readonly pulumi.Output<string>[],
  ): void {
    this.turns = turns;
    this.members = members;
    const bootstraps = members.map(({ bootstrap }) => bootstrap);
    members.forEach((member, index) => {
      const after = this.after((plan) => [
        ...this.convergeBefore(index, plan),
        ...(plan.changesVms ? [member.bootstrap] : bootstraps),
      ]);
      member.converge(after, { vm: vms[index]?.fingerprint ?? "", next: turns[index + 1] ?? "none" });
    });
  }

  /** Adds the last phase, on the first controller. */
  addMembership(
    name: string,
    vms: readonly ControllerVm[],
    version: string,
    parent: pulumi.Resource,
  ): remote.Command {
    const [first] = vms as [ControllerVm];
    const create = pulumi.all(vms.map((vm) => vm.instanceId)).apply((instances) =>
      renderPhase("membership", {
        name: first.controller.name,
        version,
        members: initialCluster(this.controllers),
        instances: instances.join(","),
      }),
    );
    const converges = this.members.map((member) => member.convergeCommand);
    const stdin = pulumi.all(converges.map(({ stdout }) => stdout)).apply((runs) => runs.join("\n"));
    const inputs = {
      connection: first.connection,
      create,
      update: create,
      stdin,
      logging: "stderr",
    } as const;
    return createCommand(name, inputs, parent, converges);
  }

  /**
   * Adds the look at the cluster before the first VM, from the second controller, since a failed run may have left
   * the first one off. In a run that changes no VM it comes after `last`.
   *
   * @param connection to the second controller, made of what is known before any VM is changed.
   */
  addGate(
    name: string,
    first: ControllerVm,
    connection: pulumi.Input<Connection>,
    last: pulumi.Resource,
    parent: pulumi.Resource,
  ): void {
    const create = limited("vm-gate", "bash -s");
    const members = initialCluster(this.controllers);
    const stdin = pulumi
      .all([this.plan, this.turns[0] ?? ""])
      .apply(([{ asksSecond, restores }, vm]) =>
        vmGateScript(first.controller.name, vm, asksSecond && restores ? { restores, members } : undefined),
      );
    const after = this.after((plan) => {
      if (!plan.asksSecond) return [last];
      const second = this.members[1] as MemberNode;
      return this.comesBackForRestore(1, plan) ? [second.install] : this.convergeBefore(0, plan);
    });
    this.gate = createCommand(name, { connection, create, stdin, logging: "stderr" }, parent, after);
  }

  private comesBackForRestore(index: number, { restores, off, gone }: Plan): boolean {
    return restores !== "" && [...off, ...gone].includes(this.controllers[index]?.name ?? "");
  }

  private convergeBefore(index: number, { order }: Plan): pulumi.Resource[] {
    const before = this.members[order[order.indexOf(index) - 1] ?? -1];
    return before ? [before.convergeCommand] : [];
  }

  /** This phase of every member, in a run that restores: none goes on before all have ended it. */
  ofAllInRestore(phase: "install" | "restore"): Promise<pulumi.Resource[]> {
    return this.after(({ restores }) =>
      restores ? this.members.flatMap((member) => member[phase] ?? []) : [],
    );
  }

  /** A promise, since the SDK walks through an Output's resources again and again. */
  private after(choose: (plan: Plan) => pulumi.Resource[]): Promise<pulumi.Resource[]> {
    return new Promise((resolve) => void this.plan.apply((plan) => resolve(choose(plan))));
  }
}

/** The gate's script. Exported for its test. */
export function vmGateScript(
  controller: string,
  vm: string,
  restore = { restores: "", members: "" },
): string {
  const document = phaseDocument("vm-gate", { name: controller, vm, ...restore });
  return renderNodeBundle(programFiles(), renderSentRun("vm-gate", document));
}
