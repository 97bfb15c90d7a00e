// Disks that are running out of space or inodes.

import type { MemberStatus } from "../../client/requests.ts";
import { BOOT_DISK_MIN_FREE_PERCENT, DATA_DISK_MIN_FREE_PERCENT } from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import type { Reached } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";

const DATA_DISK = {
  id: "data-disk-full",
  label: "data disk",
  mountPoint: "/mnt/disks/etcd",
  minFreePercent: DATA_DISK_MIN_FREE_PERCENT,
  advice:
    "etcd exits when it is full. Remove old snapshots, or raise dataDiskSizeGb. You can also remove `archive-TIME` folders, but each may hold the only copy of some writes: docs/operate/repairs.md#a-full-disk",
} as const;

const BOOT_DISK = {
  id: "boot-disk-full",
  label: "boot disk",
  mountPoint: "/",
  minFreePercent: BOOT_DISK_MIN_FREE_PERCENT,
  advice:
    "Backups and `pulumi up` fail when it is full. Delete what is filling it, or raise bootDiskSizeGb: docs/operate/repairs.md#disk-space",
} as const;

export function diskSpaceFindings(
  { controller: { name }, status }: Reached,
  { target }: Evidence,
): Finding[] {
  const findingsFor = (
    disk: typeof DATA_DISK | typeof BOOT_DISK,
    used: MemberStatus["bootDisk"],
  ): Finding[] => {
    if (!used) return [];
    const percent = Math.max(used.spacePercent, used.inodesPercent);
    if (100 - percent >= disk.minFreePercent) return [];
    const [resource, largeOnes] =
      used.inodesPercent > used.spacePercent ? ["inodes", "--inodes -t 10000"] : ["space", "-ah -t 100M"];
    return [
      {
        id: disk.id,
        member: name,
        problem: `The ${disk.label} of ${name} has used ${percent}% of its ${resource}.`,
        advice: disk.advice,
        traits: percent >= 100 ? ["no-room"] : [],
        command: toolCommand(`ssh ${name} sudo du -x ${largeOnes} ${disk.mountPoint}`, target),
        onlyLooks: true,
      },
    ];
  };
  return [...findingsFor(DATA_DISK, status.dataDisk), ...findingsFor(BOOT_DISK, status.bootDisk)];
}
