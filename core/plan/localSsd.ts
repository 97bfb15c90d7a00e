// Google attaches Local SSDs to some machine types by itself. The provider sees disks that nobody has declared, and
// replaces the VM in every run. Among the supported series, only the types with `-lssd` in their name have them:
// https://cloud.google.com/compute/docs/disks/add-local-ssd

import type { Settings } from "../settings/index.ts";
import type { Observed, ObservedVm } from "./observed.ts";
import { PROTECTION_GUIDE } from "./protection.ts";

/** A bare metal type has `-metal` after it. */
const LOCAL_SSD = /-lssd(?=-|$)/;

/** Whether the settings have given this VM Local SSDs. A transform that chooses such a type can also declare its disks. */
export function hasLocalSsds({ hardware }: ObservedVm, { last }: Observed, settings: Settings): boolean {
  const { machineType = "" } = hardware;
  const deployed = last?.settings.machineType ?? machineType;
  return LOCAL_SSD.test(machineType) && [settings.machineType, deployed].includes(machineType);
}

/** A stack that already runs the type is not refused, because it may need an `up` for a repair or a restore. */
export function localSsdProblem({ last, controllers }: Observed, { machineType }: Settings): string {
  const inUse = Object.values(controllers).map(({ vm }) => vm?.hardware.machineType);
  if (!LOCAL_SSD.test(machineType) || [last?.settings.machineType, ...inUse].includes(machineType)) return "";
  return `machineType: got "${machineType}"; etcd would not use this type's Local SSDs, and they would make every \`pulumi up\` replace the VMs; use ${withoutLocalSsds(machineType)}`;
}

/** Gives such a stack the way out. Turning the protection off takes a run too, so that has to be done by hand. */
export function localSsdWarning(observed: Observed, settings: Settings): string {
  const { machineType } = settings;
  if (localSsdProblem(observed, settings)) return "";
  const isProtected = Object.values(observed.controllers).some(
    ({ vm }) => vm?.isProtected && hasLocalSsds(vm, observed, settings),
  );
  const isKept = LOCAL_SSD.test(machineType);
  if (!isKept && !isProtected) return "";
  return [
    "machineType: the VMs have Local SSDs, so every `pulumi up` replaces them.",
    isKept
      ? `Set machineType to ${withoutLocalSsds(machineType)}, which replaces them one last time, and keeps their data disks.`
      : "",
    isProtected
      ? `Deletion protection makes every such run fail, even one that turns it off, so first remove the protection by hand: ${PROTECTION_GUIDE}`
      : "",
  ]
    .filter(Boolean)
    .join(" ");
}

function withoutLocalSsds(machineType: string): string {
  return machineType.replace(LOCAL_SSD, "");
}
