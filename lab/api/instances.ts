import { refuseUnusable } from "./accounts.ts";
import { markAddresses, nicOf, takenAddress } from "./addresses.ts";
import { stockoutOf } from "./conditions/stockout.ts";
import { attachedDisk, disks, freeDisk, localSsd, persistentDisks, takeDisk } from "./disks.ts";
import { invalid, required } from "./errors.ts";
import { fingerprint } from "./fingerprint.ts";
import { enforceFirewall } from "./firewalls.ts";
import { toHostSpec } from "./hostSpec.ts";
import { INSTANCE_ACTIONS } from "./instanceActions.ts";
import type { Kind } from "./kind.ts";
import { checkMinCpuPlatform, comesWithLocalSsd, machineTypeLink } from "./machineTypes.ts";
import { networkInterface } from "./networkInterfaces.ts";
import { linkedPath } from "./paths.ts";
import type { Resource } from "./store.ts";

/** VMs. Each one runs as a host in the lab. */
export const instances: Kind = {
  scope: "zones",
  fields:
    "name description machineType zone canIpForward tags labels metadata disks networkInterfaces scheduling " +
    "serviceAccounts shieldedInstanceConfig deletionProtection params minCpuPlatform displayDevice keyRevocationActionType",
  required: "name machineType disks networkInterfaces",
  complete(body, at, context) {
    const machineType = machineTypeLink(body.machineType, at);
    checkMinCpuPlatform(machineType, body.minCpuPlatform);
    const nic = networkInterface(body, at, context);
    for (const { email } of (body.serviceAccounts ?? []) as Resource[]) refuseUnusable(email, context.store);
    const attached = (body.disks as Resource[]).map((disk, index) =>
      attachedDisk(disk, index, machineType, at, context),
    );
    if (!attached.some((disk) => disk.boot)) throw required("resource.disks[0].boot");
    const { params: _params, ...rest } = body;
    const [tags, metadata] = [body.tags, body.metadata] as { items?: unknown[] }[];
    return {
      canIpForward: false,
      deletionProtection: false,
      ...rest,
      machineType,
      status: "RUNNING",
      cpuPlatform: "Intel Broadwell",
      lastStartTimestamp: new Date().toISOString(),
      tags: { ...tags, fingerprint: fingerprint(tags?.items) },
      labelFingerprint: fingerprint(body.labels),
      metadata: { kind: "compute#metadata", ...metadata, fingerprint: fingerprint(metadata?.items) },
      scheduling: {
        onHostMaintenance: "MIGRATE",
        automaticRestart: true,
        preemptible: false,
        provisioningModel: "STANDARD",
        ...(body.scheduling as object | undefined),
      },
      disks: [...attached, ...(comesWithLocalSsd(machineType) ? [localSsd(attached.length)] : [])],
      networkInterfaces: [nic],
    };
  },

  insertError(instance, at, { store }) {
    const { networkIP = "" } = nicOf(instance);
    // Compare across all VPCs, because the lab's hosts share one bridge.
    const has = (other: Resource) => nicOf(other).networkIP === networkIP;
    return stockoutOf(instance, at, store) ?? takenAddress(networkIP, at.path, store, has);
  },

  async provision(instance, at, context) {
    // Claim all disks before the first await, so that no other VM can take one while the boot disk is created.
    const taken = persistentDisks(instance).map((disk) => takeDisk(disk, at, context));
    const localSsds = (instance.disks as Resource[]).slice(taken.length);
    const completed = { ...instance, disks: [...(await Promise.all(taken)), ...localSsds] };
    context.store.put(at.path, completed);
    markAddresses(at.path, completed, context);
    await context.backend.start(toHostSpec(completed, context.store));
  },

  checkDelete({ deletionProtection }, { path }) {
    if (deletionProtection === true)
      throw invalid("resource", path, "Resource cannot be deleted if it's protected against deletion.");
  },

  async deprovision(instance, at, context) {
    const { store, backend } = context;
    await backend.destroy(String(instance.name));
    for (const { source, autoDelete } of persistentDisks(instance)) {
      const path = linkedPath(source);
      const disk = store.get(path);
      if (disk && autoDelete) {
        await disks.deprovision?.(disk, { ...at, path }, context);
        store.remove(path);
      } else freeDisk(path, store);
    }
    markAddresses(at.path, {}, context);
  },

  changed: enforceFirewall,
  actions: INSTANCE_ACTIONS,
};
