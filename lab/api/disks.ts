import { alreadyExists, invalid, requireUnused } from "./errors.ts";
import { fingerprint, setLabels } from "./fingerprint.ts";
import { imageOf, inherited } from "./images.ts";
import type { Context, Kind, Target } from "./kind.ts";
import { checkArchitecture, checkDiskFits } from "./machineTypes.ts";
import { mustExist } from "./operations.ts";
import { baseName, linkedPath, selfLink, toPath } from "./paths.ts";
import { newResource, type Resource, type Store, withoutUnset } from "./store.ts";

/**
 * The disk types, each with its default size in GB.
 * https://cloud.google.com/compute/docs/disks#disk-types
 */
const TYPES: Readonly<Record<string, number>> = {
  "pd-standard": 500,
  "pd-balanced": 100,
  "pd-ssd": 100,
  "hyperdisk-balanced": 100,
};

export const disks: Kind = {
  scope: "zones",
  fields:
    "name description sizeGb type zone labels sourceImage sourceSnapshot diskEncryptionKey physicalBlockSizeBytes",
  required: "name",
  complete(body, at, context) {
    const image = body.sourceImage ? imageOf(body.sourceImage, at.project, context) : undefined;
    const snapshot = body.sourceSnapshot
      ? mustExist(toPath(body.sourceSnapshot, at.project, "resource.sourceSnapshot"), context)
      : undefined;
    const source = image ?? snapshot;
    const type = baseName(String(body.type ?? "pd-standard"));
    if (!Object.hasOwn(TYPES, type))
      throw invalid("resource.type", body.type, `The disk type '${type}' was not found.`);
    const sizeGb = Number(body.sizeGb ?? source?.diskSizeGb ?? TYPES[type]);
    if (!Number.isInteger(sizeGb) || sizeGb < 1)
      throw invalid("resource.sizeGb", body.sizeGb, "Disk size must be at least 1 GB.");
    const sourceGb = Number(source?.diskSizeGb ?? 0);
    if (sizeGb < sourceGb) {
      const why = `Requested disk size cannot be smaller than the ${image ? "image" : "snapshot"} size (${sourceGb} GB)`;
      throw invalid("resource.sizeGb", sizeGb, why);
    }
    const key = body.diskEncryptionKey as { kmsKeyName: string } | undefined;
    return {
      ...body,
      ...(image ? { ...inherited(image), sourceImage: image.selfLink, sourceImageId: image.id } : {}),
      ...(snapshot ? { sourceSnapshot: snapshot.selfLink, sourceSnapshotId: snapshot.id } : {}),
      // Google answers with the key's primary version. The lab encrypts nothing.
      ...(key ? { diskEncryptionKey: { kmsKeyName: `${key.kmsKeyName}/cryptoKeyVersions/1` } } : {}),
      type: selfLink(`projects/${at.project}/${at.scope}/diskTypes/${type}`),
      sizeGb: String(sizeGb),
      status: "READY",
      physicalBlockSizeBytes: "4096",
      labelFingerprint: fingerprint(body.labels),
    };
  },
  provision: (disk, _at, { backend }) =>
    backend.createDisk({
      id: diskId(disk),
      sizeGb: Number(disk.sizeGb),
      copyOf: disk.sourceSnapshotId ? diskId({ id: disk.sourceSnapshotId }) : undefined,
    }),
  deprovision: (disk, _at, { backend }) => backend.deleteDisk(diskId(disk)),
  actions: {
    setLabels,
    async resize({ resource, body }, { backend }) {
      const [before, after] = [Number(resource.sizeGb), Number(body.sizeGb)];
      if (!(after > before)) {
        const why = `New disk size '${after}' must be larger than existing size '${before}'.`;
        throw invalid("sizeGb", body.sizeGb, why);
      }
      await backend.resizeDisk({ id: diskId(resource), sizeGb: after });
      return { ...resource, sizeGb: String(after) };
    },
  },
};

/** Names the disk's file after its GCE ID, so that a disk that is deleted and recreated starts empty. */
export function diskId(disk: Resource): string {
  return `disk-${String(disk.id)}`;
}

/** A disk as an instance lists it. */
export interface AttachedDisk extends Resource {
  readonly boot: boolean;
  readonly autoDelete: boolean;
  readonly source: string;
  readonly deviceName: string;
  /** Set if the disk is created together with the instance. */
  readonly initializeParams?: Resource;
}

/** An instance's disks without its Local SSDs, which the lab only lists. */
export function persistentDisks({ disks: all }: Resource): AttachedDisk[] {
  return (all as AttachedDisk[]).filter(({ type }) => type !== "SCRATCH");
}

/** A Local SSD as an instance lists it. It has no resource of its own. */
export function localSsd(index: number): Resource {
  return {
    kind: "compute#attachedDisk",
    index,
    boot: false,
    autoDelete: true,
    mode: "READ_WRITE",
    type: "SCRATCH",
    deviceName: "local-ssd-0",
    interface: "NVME",
    diskSizeGb: "375",
  };
}

/**
 * Validates a disk of a new instance. A disk with `initializeParams` is created with the instance and named after it. A
 * disk with a `source` must not be in use.
 */
export function attachedDisk(
  disk: Resource,
  index: number,
  machineType: unknown,
  at: Target,
  context: Context,
): AttachedDisk {
  const boot = disk.boot === true;
  const params = disk.initializeParams as Resource | undefined;
  const path = params
    ? at.path.replace(/instances\/(.*)$/, boot ? "disks/$1" : `disks/$1-${index}`)
    : toPath(disk.source, at.project, "resource.disks[].source");
  if (params && context.store.get(path)) throw alreadyExists(path);
  const made = params && newDisk(disk, params, at, context);
  const resource = made ?? mustExist(path, context);
  requireUnused(path, resource.users);
  if (!path.includes(`/${at.scope}/`))
    throw invalid("resource.disks[].source", disk.source, "The disk is not in the instance's zone.");
  checkDiskFits(machineType, resource.type);
  if (boot) checkArchitecture(machineType, resource.architecture);
  return {
    kind: "compute#attachedDisk",
    index,
    boot,
    autoDelete: disk.autoDelete === true,
    mode: disk.mode ?? "READ_WRITE",
    type: "PERSISTENT",
    deviceName: String(disk.deviceName || `persistent-disk-${index}`),
    source: selfLink(path),
    interface: "SCSI",
    diskSizeGb: resource.sizeGb,
    ...(resource.diskEncryptionKey ? { diskEncryptionKey: resource.diskEncryptionKey } : {}),
    ...(boot ? inherited(resource) : {}),
    ...(made ? { initializeParams: made } : {}),
  };
}

function newDisk({ diskEncryptionKey }: Resource, params: Resource, at: Target, context: Context): Resource {
  const { diskType: type, diskSizeGb: sizeGb, ...rest } = params;
  return disks.complete(withoutUnset({ ...rest, type, sizeGb, diskEncryptionKey }), at, context);
}

/** Creates the disk if it comes with the instance, and records the instance as its user. */
export async function takeDisk(disk: AttachedDisk, user: Target, context: Context): Promise<AttachedDisk> {
  const { store } = context;
  const { initializeParams, ...attached } = disk;
  const path = linkedPath(disk.source);
  if (initializeParams) {
    const made = newResource(initializeParams, { ...user, path }, store);
    store.put(path, made);
    await disks.provision?.(made, { ...user, path }, context);
  }
  store.put(path, { ...store.get(path), users: [selfLink(user.path)] });
  return attached as AttachedDisk;
}

/** Marks a disk as unused. */
export function freeDisk(path: string, store: Store): void {
  const { users: _users, ...disk } = store.get(path) ?? {};
  if (disk.id) store.put(path, disk);
}
