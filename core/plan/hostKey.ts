// What a run can tell about a VM's SSH host key without connecting to it.

import type { ControllerPlan } from "./controllerPlan";
import type { Plan } from "./plan";

type Known = Pick<ControllerPlan, "vm" | "converged" | "expectsStop">;

/**
 * Whether the run has to check that a VM presents this key, because it may be offering a temporary one.
 *
 * @param instanceId the VM's ID after Pulumi has applied it.
 */
export function mayLackHostKey(
  { vm, converged, expectsStop }: Known,
  instanceId: string,
  hostKey: string,
): boolean {
  // Stopping a VM is how an operator gets its key reinstalled, and a boot disk can only be swapped while it is stopped.
  if (vm?.instanceId !== instanceId || vm.isStopped) return true;
  // This run has only just given the VM the startup script for this key, which does not run until the next boot.
  if (vm.hostKey !== hostKey) return expectsStop;
  return converged?.instanceId !== instanceId || converged.hostKey !== hostKey;
}

/** Up to format f8d4cd7d, the startup script contains the private host key. The state has it until a run has succeeded. */
export function mayHaveSecretScript({ vm, converged }: Known): boolean {
  return vm !== undefined && (vm.hostKey === undefined || converged?.hostKey === undefined);
}

/**
 * Whether a run would take something away before it finds out that a new VM cannot get its host key.
 *
 * @param getsNewVm tells whether Pulumi creates or replaces the VM of the controller with this index.
 */
export function needsConsoleCheck(
  { controllers, backupToRestore }: Pick<Plan, "controllers" | "backupToRestore">,
  getsNewVm: (index: number) => boolean,
): boolean {
  // A restore stops etcd before any VM is created.
  if (backupToRestore) return controllers.some((_, index) => getsNewVm(index));
  // A VM that does not exist is created first, and the run ends if its key does not arrive.
  if (controllers.some(({ vm, losesData }) => !vm && !losesData)) return false;
  return controllers.some(({ vm }, index) => vm !== undefined && getsNewVm(index));
}
