import type { Api } from "./api.ts";
import { placeOf, refuseOthers, setLabels } from "./compute.ts";
import type { Changes } from "./diff.ts";
import { type Json, type JsonObject, type Props, toRest } from "./fields.ts";
import { FIELDS } from "./instanceFields.ts";
import type { Change, Operations } from "./kind.ts";
import { relativeLink } from "./links.ts";

const FULL = { view: "FULL" };

/** The changes that the stand-in can make to an existing VM. */
const SUPPORTED = [
  "metadata|tags|\\w*[lL]abels|deletionProtection|canIpForward|allowStoppingForUpdate|desiredStatus",
  "machineType|minCpuPlatform|serviceAccount|enableDisplay",
  "networkInterfaces\\[0\\]\\.accessConfigs",
  "bootDisk\\.initializeParams\\.(size|labels)",
];

/**
 * Updates a VM in place, in the same order as the official plugin. That order decides what a failed run leaves half
 * done.
 */
export const updateInstance: Operations["update"] = async ({ compute }, change) => {
  const { id, state, wanted, changes, touches } = change;
  refuseOthers(changes, new RegExp(`^(${SUPPORTED.join("|")})`));
  const live = await compute.get(id, FULL);
  const body = toRest(FIELDS, wanted, placeOf(wanted));
  const call = (verb: string, what: string, sent?: JsonObject) => post(compute, `${id}/${verb}`, what, sent);
  if (touches("metadata")) {
    const { metadata } = await compute.get(id);
    await call("setMetadata", "metadata", {
      ...(body.metadata as JsonObject),
      fingerprint: fingerprint(metadata),
    });
  }
  if (touches("tags"))
    await call("setTags", "tags", {
      ...(body.tags as JsonObject),
      fingerprint: state.tagsFingerprint as string,
    });
  if (touches("effectiveLabels")) await setLabels(compute, id, wanted.effectiveLabels, state);
  if (touches("networkInterfaces")) await readdress(compute, id, live, body);
  if (touches("bootDisk")) await changeBootDisk(compute, changes, wanted, live);
  if (touches("deletionProtection")) {
    const verb = `setDeletionProtection?deletionProtection=${body.deletionProtection}`;
    await call(verb, "deletion protection flag");
  }
  if (touches("canIpForward")) {
    // This property has no API call of its own, so the whole VM is sent back.
    const whole = { ...(await compute.get(id, FULL)), canIpForward: body.canIpForward };
    const [refused, activity] = ["Error updating instance", "can_ip_forward, updating"];
    await compute.change({ method: "PUT", path: id, query: FULL, body: whole, refused, activity });
  }
  await changeWhileStopped(compute, change, live, body);
  if (touches("networkInterfaces"))
    await call("setSecurityPolicy", "security policies", { networkInterfaces: ["nic0"] });
};

function post(compute: Api, path: string, what: string, body?: JsonObject): Promise<void> {
  const sent = body ? { body } : {};
  return compute.change({ path, ...sent, refused: `Error updating ${what}`, activity: `${what} to update` });
}

const fingerprint = (value: Json) => (value as JsonObject).fingerprint;

/** An external address cannot be changed, only removed and added again. */
async function readdress(compute: Api, id: string, live: JsonObject, wanted: JsonObject): Promise<void> {
  if (live.status !== "RUNNING")
    throw new Error('Error to update security policy because the current instance status must be "RUNNING"');
  const configs = (instance: JsonObject) =>
    ((instance.networkInterfaces as JsonObject[])[0]?.accessConfigs ?? []) as JsonObject[];
  const at = "networkInterface=nic0";
  for (const { name } of configs(live)) {
    const query = `accessConfig=${encodeURIComponent(String(name))}&${at}`;
    await post(compute, `${id}/deleteAccessConfig?${query}`, "old access_config");
  }
  for (const config of configs(wanted))
    await post(compute, `${id}/addAccessConfig?${at}`, "new access_config", config);
  await compute.get(id);
}

async function changeBootDisk(
  compute: Api,
  changes: Changes,
  wanted: Props,
  live: JsonObject,
): Promise<void> {
  const { size, labels } = (wanted.bootDisk as { initializeParams: Props }).initializeParams;
  const boot = (live.disks as JsonObject[]).find((disk) => disk.boot === true);
  const disk = relativeLink(boot?.source);
  const before = await compute.get(disk);
  const changed = (property: string) =>
    Object.keys(changes).some((path) => path.startsWith(`bootDisk.initializeParams.${property}`));
  if (changed("size")) await post(compute, `${disk}/resize`, "disk", { sizeGb: size as number });
  if (changed("labels")) await setLabels(compute, disk, labels, before);
}

/** Applies the changes that need a stopped VM: it stops the VM, changes it, and starts it again if it was running. */
async function changeWhileStopped(
  compute: Api,
  { id, state, wanted, touches }: Change,
  live: JsonObject,
  { machineType, minCpuPlatform, serviceAccounts }: JsonObject,
): Promise<void> {
  const isRunning = live.status === "RUNNING";
  const staysOff = wanted.desiredStatus === "TERMINATED";
  if (["machineType", "minCpuPlatform", "serviceAccount", "enableDisplay"].some(touches)) {
    if (isRunning && !staysOff && wanted.allowStoppingForUpdate !== true) {
      throw new Error(
        "Changing the machine_type, service_account or shielded_instance_config on a started instance requires stopping " +
          "it. To acknowledge this, please set allow_stopping_for_update = true in your config.",
      );
    }
    if (live.status !== "TERMINATED") await post(compute, `${id}/stop`, "status");
    if (touches("minCpuPlatform"))
      await post(compute, `${id}/setMinCpuPlatform`, "min cpu platform", { minCpuPlatform });
    if (touches("machineType")) await post(compute, `${id}/setMachineType`, "machinetype", { machineType });
    if (touches("serviceAccount")) {
      const [account = { email: "" }] = (serviceAccounts ?? []) as JsonObject[];
      await post(compute, `${id}/setServiceAccount`, "service account", account);
    }
    if (touches("enableDisplay")) {
      await compute.change({
        method: "PATCH",
        path: `${id}/updateDisplayDevice`,
        body: { enableDisplay: wanted.enableDisplay === true },
        refused: "Error updating display device",
        activity: "updating display device",
      });
    }
    if (!staysOff && (isRunning || wanted.desiredStatus === "RUNNING")) await start(compute, id, live);
  } else if (touches("desiredStatus")) {
    if (staysOff) await post(compute, `${id}/stop`, "status");
    // A suspended VM is resumed only if the state knows that it was suspended.
    else if (state.desiredStatus === "SUSPENDED") await post(compute, `${id}/resume`, "status");
    else if (wanted.desiredStatus === "RUNNING") await start(compute, id, live);
  }
}

/** If disks are encrypted with a customer-managed key, the start call must name their keys. */
async function start(compute: Api, id: string, live: JsonObject): Promise<void> {
  const disks = (live.disks as JsonObject[]).flatMap(({ source, diskEncryptionKey: key }) => {
    const [kmsKeyName] = key ? String((key as JsonObject).kmsKeyName).split("/cryptoKeyVersions") : [];
    return kmsKeyName ? [{ source: relativeLink(source), diskEncryptionKey: { kmsKeyName } }] : [];
  });
  if (disks.length === 0) return post(compute, `${id}/start`, "status");
  return post(compute, `${id}/startWithEncryptionKey`, "status", { disks });
}
