import { diskId } from "./disks.ts";
import type { Kind } from "./kind.ts";
import { mustExist } from "./operations.ts";
import { toPath } from "./paths.ts";

/** Snapshots of disks. Each is kept as a disk that no host uses. */
export const snapshots: Kind = {
  scope: "global",
  fields: "name description sourceDisk",
  required: "name sourceDisk",
  complete(body, at, context) {
    const disk = mustExist(toPath(body.sourceDisk, at.project, "resource.sourceDisk"), context);
    return {
      ...body,
      sourceDisk: disk.selfLink,
      sourceDiskId: disk.id,
      diskSizeGb: disk.sizeGb,
      status: "READY",
    };
  },
  provision: (snapshot, _at, { backend }) =>
    backend.createDisk({
      id: diskId(snapshot),
      sizeGb: Number(snapshot.diskSizeGb),
      copyOf: diskId({ id: snapshot.sourceDiskId }),
    }),
  deprovision: (snapshot, _at, { backend }) => backend.deleteDisk(diskId(snapshot)),
};
