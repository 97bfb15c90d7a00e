// What to do when the first attempt to bring a VM back fails. The tool cannot tell why it will fail, so each sentence names
// its condition. `status` and `restore` both use them, so that they agree with each other and with the guide.

import type { FailureKind } from "../../client/errors.ts";
import type { Machines } from "./machines.ts";
import { reached, type Surveyed } from "./survey.ts";

export const VM_GUIDE = "docs/operate/repairs.md#a-vm-does-not-come-back";

export const IF_NO_CAPACITY =
  "If the zone has no capacity, wait, or choose another machineType, to which the existing VMs can switch in place. Changing it causes a rolling restart: docs/operate/repairs.md#the-zone-has-no-capacity";

export const IF_ACCESS_WORKS = `If your access is not the cause, read the VMs' consoles: ${VM_GUIDE}`;

/** @param recreate the step that creates a new VM, such as "continue the restore". */
export function ifMemberIsDown(recreate: string): string {
  return (
    "If the VM is running, but its console or its peers show that the member is down, reset the VM. " +
    `If that does not help, delete the VM, which keeps its data disk, and ${recreate}: ${VM_GUIDE}`
  );
}

const SIGNS_OF_A_HANG: readonly FailureKind[] = ["timeout", "port-closed", "disconnected", "time-limit"];

/** A failure of the user's own login or route is no reason to touch a VM. If no controller answers, that is the likely cause. */
export function mayBeHung(member: Surveyed, members: readonly Surveyed[]): boolean {
  return !member.status && SIGNS_OF_A_HANG.includes(member.kind) && reached(members).length > 0;
}

/** Without an answer from Google, this goes by the stack's state. */
export function isVmGone(member: Surveyed, machines: Machines): boolean {
  const machine = machines.get(member.controller.name);
  return machine ? machine.vmStatus === null : !member.status && member.kind === "no-vm";
}

/** Whether its VM has to be created or started. */
export function needsCapacity(member: Surveyed, machines: Machines): boolean {
  const machine = machines.get(member.controller.name);
  return machine ? machine.vmStatus !== "RUNNING" : isVmGone(member, machines);
}
