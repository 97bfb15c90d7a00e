import type { HostSpec } from "../hosts/backend.ts";
import { nicOf } from "./addresses.ts";
import { diskId, persistentDisks } from "./disks.ts";
import { hostRelease } from "./images.ts";
import { linkedPath } from "./paths.ts";
import type { Resource, Store } from "./store.ts";

/** Extracts what the host backend needs to know about an instance. */
export function toHostSpec(instance: Resource, store: Store): HostSpec {
  const disks = persistentDisks(instance).map(({ boot, deviceName, source }) => {
    const disk = store.get(linkedPath(source)) ?? {};
    return { boot, deviceName, id: diskId(disk), release: hostRelease(disk) };
  });
  const boot = disks.find((disk) => disk.boot);
  if (!boot) throw new Error(`instance ${String(instance.name)} has no boot disk`);
  const { network, accessConfigs } = nicOf(instance);
  const externalIp = accessConfigs?.[0]?.natIP;
  return {
    name: String(instance.name),
    ip: instanceIp(instance),
    bootDiskId: boot.id,
    attachedDisks: disks.filter((disk) => !disk.boot).map(({ id, deviceName }) => ({ id, deviceName })),
    release: boot.release,
    network: linkedPath(network),
    ...(externalIp ? { externalIp: String(externalIp) } : {}),
    tags: (instance.tags as { items?: string[] }).items ?? [],
  };
}

/** True if the instance should be running, including while it is still starting. */
function isOn({ status }: Resource): boolean {
  return ["PROVISIONING", "STAGING", "RUNNING"].includes(String(status));
}

/** Every instance that should be running. One that hit a stockout has no boot disk, and is left out. */
export function runningHosts(store: Store): HostSpec[] {
  return store
    .list("projects/")
    .filter(({ resource }) => resource.kind === "compute#instance" && isOn(resource))
    .filter(({ resource }) => persistentDisks(resource).every((disk) => !disk.initializeParams))
    .map(({ resource }) => toHostSpec(resource, store));
}

/** A VM that powers itself off is TERMINATED, as is one whose power was cut by `lab power-off`. */
export function notePowerOff(name: string, store: Store): void {
  const vms = store.list("projects/").filter(({ resource }) => resource.kind === "compute#instance");
  const vm = vms.find(({ resource }) => resource.name === name && resource.status === "RUNNING");
  if (vm) store.put(vm.path, { ...vm.resource, status: "TERMINATED" });
}

/** The internal address of an instance. */
export function instanceIp(instance: Resource): string {
  return String(nicOf(instance).networkIP);
}
