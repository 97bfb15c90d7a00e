import type { ApiEvent } from "../watch/record.ts";
import { diskId } from "./disks.ts";
import type { Resource } from "./store.ts";

const VM_EVENTS: Readonly<Record<string, "VM stopped" | "VM reset" | "VM deleted">> = {
  stop: "VM stopped",
  suspend: "VM stopped",
  reset: "VM reset",
  detachDisk: "VM reset",
  delete: "VM deleted",
};

/** Returns the event to record for an operation that stops a VM, or deletes a VM or disk. */
export function stopEventOf(operation: string, resource: Resource, isByHand: boolean): ApiEvent | undefined {
  if (resource.kind === "compute#disk" && operation === "delete")
    return { type: "disk deleted", disk: diskId(resource), isByHand };
  const type = resource.kind === "compute#instance" ? VM_EVENTS[operation] : undefined;
  return type && { type, host: String(resource.name), isByHand };
}
