import { contentHash } from "../controller/contentHash.ts";
import type { Settings } from "../settings/index.ts";
import { listed } from "./messages.ts";

/** The properties of a controller's data disk. */
export interface DataDisk {
  readonly zone: string;
  readonly type: string;
  readonly sizeGb: number;
  /** The Cloud KMS key, or empty for a Google-managed key. */
  readonly kmsKey: string;
}

/** Data disks by controller name. */
export type DataDisks = Readonly<Record<string, DataDisk>>;

/** The provider's properties that name what a disk was copied from. The program creates only blank disks. */
export const DISK_SOURCES = ["snapshot", "sourceInstantSnapshot", "sourceDisk", "image"] as const;

/** What a refusal says about disks with which no run is known to have succeeded. */
export const MAY_BE_LEFTOVERS =
  "The stack records no successful run with these disks. They may be the empty leftovers of a failed first `pulumi up`, but they may also have data.";

/** Whether this change cannot be made in place, and so needs a new, empty disk. */
export function isReplaced(was: DataDisk, now: DataDisk): boolean {
  return replacingSettings(was, now).length > 0;
}

/** The settings behind the differences that need a new disk. */
export function replacingSettings(was: DataDisk, now: DataDisk): (keyof Settings)[] {
  const causes: (keyof Settings)[] = [];
  if (was.zone !== now.zone) causes.push("zones");
  if (was.type !== now.type) causes.push("dataDiskType");
  if (was.kmsKey !== now.kmsKey) causes.push("diskKmsKey");
  if (now.sizeGb < was.sizeGb) causes.push("dataDiskSizeGb");
  return causes;
}

/** Returns one line per disk that would be replaced, with its current and its new properties. */
export function replacedDisks(present: DataDisks, declared: DataDisks): string[] {
  return Object.entries(present).flatMap(([controller, disk]) => {
    const next = declared[controller];
    return next && isReplaced(disk, next)
      ? [`${controller}: ${describeDisk(disk)}, would be ${describeDisk(next)}`]
      : [];
  });
}

function sortedDescriptions(disks: DataDisks): string[] {
  return Object.entries(disks)
    .map(([controller, disk]) => `${controller}: ${describeDisk(disk)}`)
    .sort();
}

function describeDisk({ zone, type, sizeGb, kmsKey }: DataDisk): string {
  return `${type} of ${sizeGb} GB in ${zone}${kmsKey ? `, encrypted by ${kmsKey}` : ""}`;
}

/**
 * Returns the refusal for a run that replaces data disks, or an empty string if `acceptDataLoss` confirms this change.
 *
 * @param before the disks of the last successful run. The confirmation value is derived from them, so it stays valid
 *   for a retry and expires once the change has succeeded. Undefined if the stack has no outputs.
 */
export function dataLossProblem(
  present: DataDisks,
  declared: DataDisks,
  acceptDataLoss: string,
  before?: DataDisks,
): string {
  const lines = replacedDisks(present, declared);
  const consent = contentHash([
    ...sortedDescriptions(before ?? present),
    "",
    ...sortedDescriptions(declared),
  ]);
  if (lines.length === 0 || acceptDataLoss === consent) return "";
  const count = Object.keys(present).length;
  const what =
    count > 1
      ? `the data on them is deleted, their members rejoin one at a time${lines.length === count ? "" : ", and the other members keep their data"}`
      : "all of the cluster's data is deleted";
  // Without outputs, the disks go all at once unless a member answers that it has served clients.
  const mayGoTogether = !before && count > 1;
  return listed(
    `this change replaces data disks: ${mayGoTogether ? "all of the cluster's data may be deleted" : what}. No VM or data disk was touched:`,
    lines,
    ...(before ? [] : [MAY_BE_LEFTOVERS]),
    "Set zones, dataDiskType, diskKmsKey and dataDiskSizeGb to match the existing disks, and run `pulumi up --refresh`. To delete the data anyway, take a snapshot, and allow this one change:",
    `  pulumi config set etcd-on-gce:acceptDataLoss ${consent}`,
  );
}

/** The refusal for a data disk that Pulumi wants to recreate although the settings keep it. */
export function lastCopyProblem(controller: string): string {
  return (
    `${controller}: Pulumi would replace its data disk, which may hold the last copy of the data, although the settings keep it. ` +
    "Leave out --replace, undo the transform, or run `pulumi state untaint` if the disk is tainted. To give this member an empty disk, follow docs/operate/replace-member.md#replace-one-data-disk. " +
    "If the state is out of date, run `pulumi up --refresh`; after a killed run, see docs/operate/troubleshooting.md#recover-from-a-killed-run"
  );
}
