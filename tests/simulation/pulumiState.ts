import { isVmRunning } from "./google.ts";
import type { Controller, World } from "./world.ts";

// What Pulumi's state knows of the VMs and data disks. It learns nothing of a fault until it reads the resource again.

export function refreshVm(controller: Controller): void {
  controller.machineTypeInState = controller.machineType;
  controller.imageInState = controller.image;
  controller.desiresRunningInState &&= isVmRunning(controller);
}

export function refresh(controller: Controller): void {
  refreshVm(controller);
  controller.diskTypeInState = controller.diskType;
}

export function isOutdated(controller: Controller): boolean {
  return (
    controller.machineTypeInState !== controller.machineType ||
    controller.diskTypeInState !== controller.diskType ||
    (controller.desiresRunningInState && !isVmRunning(controller))
  );
}

/** Whether `--refresh` makes any difference. */
export function isStateOutdated({ controllers }: World): boolean {
  return controllers.some(isOutdated);
}
