import { type Controller, controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { isReplaced } from "./dataDisks.ts";
import { generationOf } from "./generation.ts";
import type { ConvergedMember } from "./lastRun.ts";
import { hasLocalSsds } from "./localSsd.ts";
import { keepsVm } from "./lookups.ts";
import type { Observed, ObservedController } from "./observed.ts";
import { driftOf } from "./vmDrift.ts";
import { declaredDisk, isFingerprintOf } from "./vmShape.ts";

/** What a run expects to do to one controller. Pulumi may do more: components/rollout/rollout.ts does not rely on this list. */
export interface ControllerPlan extends ObservedController {
  readonly name: string;
  /**
   * - `new`: not a member yet, and neither its VM nor its data disk exists.
   * - `stopped`: its VM is stopped.
   * - `missing`: its VM or data disk should exist, but does not.
   */
  readonly status: "new" | "running" | "stopped" | "missing";
  /** The last successful run declared it. Otherwise it is being added. */
  readonly isMember: boolean;
  /** Its VM or data disk differs from the settings. */
  readonly isChanged: boolean;
  /** Applying that change stops or replaces the VM. */
  readonly expectsStop: boolean;
  /** That stop is not sure to keep the VM. */
  readonly mayReplaceVm?: boolean;
  /** The properties of its VM that were changed outside Pulumi. */
  readonly drift: readonly string[];
  /** The settings replace its data disk. */
  readonly losesData: boolean;
  /** Pulumi may delete its data disk to replace it. Only the settings allow that, never a flag, a transform or the state. */
  readonly mayReplaceDisk: boolean;
  /** Its VM has been replaced since the last successful run, so its member may not have been started again. */
  readonly isUnfinished: boolean;
  /** What the last successful run has recorded about its member. */
  readonly converged?: ConvergedMember | undefined;
  /** The ID that its `bootstrap` had after the last successful run, if that run recorded it. */
  readonly lastBootstrapRun: string | undefined;
  /** The generation for its data disk's label. */
  readonly generation: number;
}

/** Plans each declared controller, in order. */
export function controllerPlans(observed: Observed, settings: Settings): ControllerPlan[] {
  return controllersOf(settings).map((controller) => {
    const { name } = controller;
    const { vm, disk } = observed.controllers[name] ?? {};
    const applied = observed.last?.vms[name];
    const declared = declaredDisk(settings, controller);
    const losesData = disk !== undefined && isReplaced(disk, declared);
    const isAsDeclared = !vm || isFingerprintOf(vm.fingerprint, settings, controller);
    const drift = vm ? driftOf(vm, observed.last, settings, controller).byHand : [];
    const expectsStop =
      losesData ||
      drift.length > 0 ||
      (vm !== undefined && hasLocalSsds(vm, observed, settings)) ||
      (!isAsDeclared && !changesInPlace(observed, settings, controller));
    return {
      name,
      vm,
      disk,
      status: statusOf(observed, controller),
      isMember: isMember(observed, controller),
      isChanged: expectsStop || !isAsDeclared || (disk !== undefined && disk.sizeGb < declared.sizeGb),
      expectsStop,
      mayReplaceVm: expectsStop && !keepsVm(observed, settings, controller),
      drift,
      generation: generationOf(observed),
      losesData,
      mayReplaceDisk: !disk || losesData,
      isUnfinished: vm !== undefined && applied !== undefined && vm.instanceId !== applied.instanceId,
      converged: observed.last?.members[name],
      lastBootstrapRun: observed.last?.members[name]?.bootstrapRun,
    };
  });
}

function statusOf(observed: Observed, controller: Controller): ControllerPlan["status"] {
  const { vm, disk } = observed.controllers[controller.name] ?? {};
  if (vm && disk) return vm.isStopped ? "stopped" : "running";
  return vm || disk || isMember(observed, controller) ? "missing" : "new";
}

function isMember({ last, controllers }: Observed, { index }: Controller): boolean {
  // If the first run failed, the other initial members may be waiting for this one.
  return last ? index < last.addresses.length : Object.values(controllers).some((other) => other.disk);
}

/** A larger data disk and a public address are the only changes to the fingerprint that leave the VM running. */
function changesInPlace(
  { last, controllers }: Observed,
  settings: Settings,
  controller: Controller,
): boolean {
  const { vm, disk } = controllers[controller.name] ?? {};
  const dataDiskSizeGb = last?.disks[controller.name]?.sizeGb ?? disk?.sizeGb ?? settings.dataDiskSizeGb;
  const sshReach = vm?.externalIp ? "external" : "internal";
  return isFingerprintOf(vm?.fingerprint, { ...settings, dataDiskSizeGb, sshReach }, controller);
}
