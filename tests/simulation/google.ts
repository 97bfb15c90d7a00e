import { startEtcd } from "./etcd.ts";
import type { Controller, World } from "./world.ts";

// The model of Compute Engine: what survives when a VM or a disk goes away.

/** The fields of a controller that has no VM. */
export const NO_VM = {
  vm: "none",
  machineType: "",
  image: "",
  fingerprint: "",
  etcd: "stopped",
  deliveredConfig: 0,
  configInPlace: 0,
  startedConfig: 0,
  hasPermit: false,
  // The next VM has another ID, which is an input of every Command.
  installedConfig: 0,
  isRecordedVm: false,
} as const satisfies Partial<Controller>;

/** The fields of a controller that has no data disk. */
export const NO_DISK = {
  diskType: "",
  data: "none",
  hasServed: false,
} as const satisfies Partial<Controller>;

export function isVmRunning({ vm }: Controller): boolean {
  return vm === "booting" || vm === "running";
}

export function stopVm(controller: Controller): void {
  if (controller.vm !== "none")
    Object.assign(controller, { vm: "stopped", etcd: "stopped", startedConfig: 0 });
}

export function deleteVm(controller: Controller): void {
  Object.assign(controller, NO_VM);
}

export function deleteVmAndDisk(controller: Controller): void {
  Object.assign(controller, NO_VM, NO_DISK);
}

/** systemd starts etcd at boot, if a phase has installed its unit. */
export function finishBoot(world: World, controller: Controller): void {
  if (controller.vm !== "booting") return;
  controller.vm = "running";
  startEtcd(world, controller);
}
