// What a run can tell about a VM's SSH host key without connecting to it.

import type { ControllerPlan } from "./controllerPlan.ts";
import type { Plan } from "./plan.ts";

type Known = Pick<ControllerPlan, "vm" | "converged">;

/**
 * Whether a running VM may lack this key, because the last successful run has not seen it present that.
 *
 * @param hostKey undefined in a preview that replaces the key.
 */
export function mayLackHostKey({ vm, converged }: Known, hostKey: string | undefined): boolean {
  if (!vm || vm.isStopped) return false;
  if (hostKey === undefined) return true;
  // Up to format f8d4cd7d, nothing records the key, and the startup script installs it.
  if (vm.hostKey === undefined && converged?.hostKey === undefined) return false;
  return converged?.instanceId !== vm.instanceId || converged.hostKey !== hostKey;
}

/** Whether the key has been replaced in Pulumi's state, and a running VM's metadata does not name the new one yet. */
export function isHostKeyReplaced(known: Known, hostKey: string | undefined): boolean {
  return mayLackHostKey(known, hostKey) && (hostKey === undefined || known.vm?.hostKey !== hostKey);
}

/** The keys that this one has replaced, and that the VM may still present. They may have leaked. */
export function oldHostKeys({ vm, converged }: Known, hostKey: string | undefined): string[] {
  return [...new Set([vm?.hostKey, converged?.hostKey])].flatMap((key) =>
    key && key !== hostKey ? key : [],
  );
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
