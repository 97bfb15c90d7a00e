import { refuseUnusable } from "./accounts.ts";
import { markAddresses, nicOf } from "./addresses.ts";
import { type AttachedDisk, freeDisk, persistentDisks } from "./disks.ts";
import { ApiError, invalid, notImplemented } from "./errors.ts";
import { checkFingerprint, fingerprint, setLabels } from "./fingerprint.ts";
import { toHostSpec } from "./hostSpec.ts";
import type { Action, ActionRequest, Context } from "./kind.ts";
import { checkChangesInPlace, checkDiskFits, checkMinCpuPlatform, machineTypeLink } from "./machineTypes.ts";
import { addAccessConfig, deleteAccessConfig, withEphemeralAddress } from "./networkInterfaces.ts";
import { linkedPath } from "./paths.ts";
import type { Resource } from "./store.ts";

const now = () => new Date().toISOString();

/** `resume` works only on a suspended VM, and `start` on any other. */
const boot =
  (action: "start" | "resume"): Action =>
  async (request, { store, backend }) => {
    const { resource } = request;
    mustBe(request, action, (status) => (status === "SUSPENDED") === (action === "resume"));
    const started = {
      ...withEphemeralAddress(resource, true, store),
      status: "RUNNING",
      lastStartTimestamp: now(),
    };
    await backend.start(toHostSpec(started, store));
    return started;
  };

async function turnOff(
  { resource }: ActionRequest,
  status: string,
  { store, backend }: Context,
): Promise<Resource> {
  await backend.stop(String(resource.name));
  return { ...withEphemeralAddress(resource, false, store), status, lastStopTimestamp: now() };
}

/** Wraps a change that requires a stopped VM. */
const whileStopped =
  (change: Action): Action =>
  (request, context) => {
    const { path, resource } = request;
    if (resource.status === "TERMINATED") return change(request, context);
    const message = `The instance '${path}' must be stopped; it is ${String(resource.status)}.`;
    throw new ApiError(400, "resourceNotReady", message);
  };

/** Wraps a change of external addresses, and marks them as used or free afterwards. */
const readdressed =
  (change: Action): Action =>
  async (request, context) => {
    const changed = await change(request, context);
    markAddresses(request.path, changed, context);
    return changed;
  };

/** The caller sends back what it has read, with its changes. The lab applies only these, and the rest has its own actions. */
const update: Action = (request, context) => {
  const { resource, body } = request;
  const { keyRevocationActionType } = body;
  const { nicType } = nicOf(body);
  const changed = { ...resource, description: body.description, canIpForward: body.canIpForward === true };
  const isSame =
    keyRevocationActionType === resource.keyRevocationActionType && nicType === nicOf(resource).nicType;
  if (isSame) return changed;
  const networkInterfaces = [{ ...nicOf(resource), nicType }];
  return whileStopped(() => ({ ...changed, keyRevocationActionType, networkInterfaces }))(request, context);
};

/** Google pulls the disk from under the running system. A host cannot lose a device, so it boots again without it. */
const detachDisk: Action = async ({ resource, query: { deviceName } }, { store, backend }) => {
  const disk = persistentDisks(resource).find((one) => one.deviceName === deviceName);
  if (!disk) throw invalid("disk", deviceName, "No attached disk found with this device name.");
  if (disk.boot) throw notImplemented("detaching a boot disk");
  const changed = { ...resource, disks: (resource.disks as AttachedDisk[]).filter((one) => one !== disk) };
  if (resource.status === "RUNNING") {
    await backend.stop(String(resource.name));
    await backend.start(toHostSpec(changed, store));
  }
  freeDisk(linkedPath(disk.source), store);
  return changed;
};

/** The handlers for `POST …/instances/NAME/ACTION`. A PUT of the whole instance is handled by `update`. */
export const INSTANCE_ACTIONS: Readonly<Record<string, Action>> = {
  setLabels,
  update,
  detachDisk,
  setMetadata({ resource, body: { items = [], fingerprint: given } }) {
    // Google accepts metadata without a fingerprint, but rejects a wrong fingerprint.
    if (given !== undefined) checkFingerprint(given, (resource.metadata as Resource).fingerprint, "metadata");
    return { ...resource, metadata: { kind: "compute#metadata", items, fingerprint: fingerprint(items) } };
  },
  setTags({ resource, body: { items = [], fingerprint: given } }) {
    checkFingerprint(given, (resource.tags as Resource).fingerprint, "tags");
    return { ...resource, tags: { items, fingerprint: fingerprint(items) } };
  },
  setMachineType: whileStopped(({ resource, body, ...at }, { store }) => {
    const machineType = machineTypeLink(body.machineType, at);
    checkChangesInPlace(resource.machineType, machineType);
    checkMinCpuPlatform(machineType, resource.minCpuPlatform);
    for (const { source } of persistentDisks(resource))
      checkDiskFits(machineType, store.get(linkedPath(source))?.type);
    return { ...resource, machineType };
  }),
  setMinCpuPlatform: whileStopped(({ resource, body: { minCpuPlatform } }) => {
    checkMinCpuPlatform(resource.machineType, minCpuPlatform);
    return { ...resource, minCpuPlatform };
  }),
  updateDisplayDevice: whileStopped(({ resource, body }) => ({
    ...resource,
    displayDevice: { enableDisplay: body.enableDisplay === true },
  })),
  setServiceAccount: whileStopped(({ resource, body: { email, scopes = [] } }, { store }) => {
    refuseUnusable(email, store);
    return { ...resource, serviceAccounts: email ? [{ email, scopes }] : [] };
  }),
  setDeletionProtection: ({ resource, query }) => ({
    ...resource,
    deletionProtection: query.deletionProtection !== "false",
  }),
  start: boot("start"),
  // The keys in the request are ignored, because the lab's disks are not encrypted.
  startWithEncryptionKey: boot("start"),
  resume: boot("resume"),
  stop: (request, context) => turnOff(request, "TERMINATED", context),
  // https://cloud.google.com/compute/docs/troubleshooting/troubleshooting-suspend-resume
  suspend(request, context) {
    mustBe(request, "suspend", (status) => status === "RUNNING");
    return turnOff(request, "SUSPENDED", context);
  },
  async reset(request, { backend }) {
    mustBe(request, "reset", (status) => status === "RUNNING");
    await backend.reset(String(request.resource.name));
    return request.resource;
  },
  /** The provider clears it on every interface whenever an external address changes. */
  setSecurityPolicy({ resource, body }) {
    if (body.securityPolicy) throw notImplemented("security policies");
    return resource;
  },
  addAccessConfig: readdressed(addAccessConfig),
  deleteAccessConfig: readdressed(deleteAccessConfig),
};

/** @throws 400 if the VM's status does not allow the action. */
function mustBe(
  { path, resource }: ActionRequest,
  action: string,
  isRight: (status: unknown) => boolean,
): void {
  if (isRight(resource.status)) return;
  const message = `You cannot ${action} the instance '${path}': it is ${String(resource.status)}.`;
  throw new ApiError(400, "unsupportedOperation", message);
}
