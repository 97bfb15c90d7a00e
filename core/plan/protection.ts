// Deletion protection makes a run fail only when it gets to the deletion, and a preview does not always notice. This
// refuses such a run at the start, but only if it is certain to fail. cli/guard/protection.ts explains the other cases.

import { type Controller, controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { seriesOf } from "../settings/machineSeries.ts";
import { pulumiCommand } from "../toolCommand.ts";
import { isReplaced, replacingSettings } from "./dataDisks.ts";
import { mayBeSameImage } from "./image.ts";
import { listed } from "./messages.ts";
import type { Observed, ObservedController, ObservedVm } from "./observed.ts";
import { pendingBackup } from "./restore.ts";
import { hardwareHash } from "./vmHardware.ts";
import { declaredDisk, isFingerprintOf } from "./vmShape.ts";

export const PROTECTION_GUIDE = "docs/operate/replace-member.md#deletion-protection";
const RESTORE_GUIDE = "docs/operate/restore.md#a-vm-is-protected";

/** How to make a change that `deletionProtection` prevents. */
export const PROTECTION_ADVICE: readonly string[] = [
  "First set deletionProtection to false in a run of its own, without this change. Then make the change, and turn the protection back on once that run has succeeded.",
  `If that first run cannot succeed, or leaves a VM protected, see ${PROTECTION_GUIDE}`,
];

/** The command that lets Compute Engine delete a VM. */
export function unprotectCommand(
  name: string,
  { project, zone }: Pick<ObservedVm, "project" | "zone">,
): string {
  return `gcloud compute instances update ${name} --project=${project} --zone=${zone} --no-deletion-protection`;
}

type SettingName = keyof Settings;

/**
 * Refuses a change of settings that would delete or replace a protected VM or its data disk. A VM that a failed run has
 * added is not among the leaving ones: it may be missing from the state, and then Pulumi would not delete it.
 */
export function protectionProblem(observed: Observed, settings: Settings): string {
  const declared = controllersOf(settings);
  const vmsBySetting = new Map<SettingName, string[]>();
  for (const [name, { vm }] of Object.entries({ ...observed.controllers, ...observed.leaving })) {
    if (!vm?.isProtected || (!observed.last && vm.isOfAnotherStack)) continue;
    const controller = declared.find((one) => one.name === name);
    const causes = controller
      ? causesOfReplacement(vm, controller, observed, settings)
      : (["controllerCount"] as const);
    for (const cause of causes) vmsBySetting.getOrInsert(cause, []).push(name);
  }
  return listed(
    "deletionProtection: this change would delete VMs that are protected:",
    [...vmsBySetting].map(([setting, vms]) => {
      const verb = setting === "controllerCount" ? "deletes" : "replaces";
      return `${setting}: got ${JSON.stringify(settings[setting])}, which ${verb} ${vms.join(", ")}`;
    }),
    ...adviceFor(vmsBySetting, observed, settings),
  );
}

function adviceFor(
  vmsBySetting: ReadonlyMap<SettingName, string[]>,
  observed: Observed,
  settings: Settings,
): readonly string[] {
  if (pendingBackup(observed, settings)) return restoreAdvice(vmsBySetting.get("image") ?? [], observed);
  if (observed.last) return PROTECTION_ADVICE;
  // Whatever has made the first run fail, such as a stockout, would also stop the run that turns the protection off.
  return [
    "The stack records no successful run, so remove the protection by hand. The last command makes the change, and applies deletionProtection again:",
    ...unprotectCommands([...new Set([...vmsBySetting.values()].flat())], observed),
    `  ${pulumiCommand("state unprotect --all", observed)}`,
    `  ${pulumiCommand("up --refresh", observed)}`,
  ];
}

/** The indented commands that unprotect those of these VMs that exist. */
export function unprotectCommands(names: readonly string[], { controllers }: Observed): string[] {
  return names.flatMap((name) => {
    const vm = controllers[name]?.vm;
    return vm ? [`  ${unprotectCommand(name, vm)}`] : [];
  });
}

/**
 * Says how to unprotect the replaced data disks that have no VM, as after a stockout. Only Pulumi's state knows whether
 * they are still protected, so this cannot refuse a run by itself. It goes with the refusal that asks for consent.
 */
export function protectedDisksAdvice(observed: Observed, settings: Settings): string {
  const names = controllersOf(settings).flatMap((controller) => {
    const { vm, disk } = observed.controllers[controller.name] ?? {};
    return !vm && disk && isReplaced(disk, declaredDisk(settings, controller)) ? [controller.name] : [];
  });
  if (!settings.deletionProtection || names.length === 0) return "";
  return [
    `deletionProtection also keeps Pulumi from replacing the data disk of ${names.join(", ")}. To allow that, remove Pulumi's protection, which the next run applies again:`,
    `  ${pulumiCommand("state unprotect --all", observed)}`,
  ].join("\n");
}

/**
 * A cluster that needs a restore may be unable to finish the run that turns the protection off, and the change can wait.
 * The exception is a new image, without which a lost VM may be impossible to recreate.
 */
function restoreAdvice(withNewImage: readonly string[], observed: Observed): string[] {
  const revert =
    "A restore also applies undeployed changes. Revert this change, or check out the deployed commit, and restore again.";
  const commands = unprotectCommands(withNewImage, observed);
  if (commands.length === 0) return [revert, `If the restore cannot work without it, see ${RESTORE_GUIDE}`];
  return [
    revert,
    "If that is refused because the deployed image no longer exists, keep the new image, set deletionProtection to false, and run:",
    ...commands,
    "The restore then replaces these VMs, and keeps their data disks. Turn the protection back on afterwards.",
  ];
}

/**
 * Returns the settings that replace this VM. Each must differ from its deployed value, or the difference is only drift.
 * It must also differ from what Google shows, or the change only adopts what was done by hand.
 */
function causesOfReplacement(
  vm: ObservedVm,
  controller: Controller,
  { last, controllers }: Observed,
  settings: Settings,
): SettingName[] {
  if (isFingerprintOf(vm.fingerprint, settings, controller)) return [];
  const { disk } = controllers[controller.name] ?? {};
  const shown = asShown(vm, disk, settings);
  const deployed = { ...shown, ...last?.settings };
  const isAsDeployed = isFingerprintOf(vm.fingerprint, deployed, { ...controller, zone: vm.zone });
  // If no run has recorded its settings, only the fingerprint can show that this VM has not drifted.
  if (last?.settings.machineType === undefined && !isAsDeployed) return [];

  const changed = replacingChanges(deployed, settings, controller);
  const missing = replacingChanges(shown, settings, controller);
  // If the last run itself left the VM different from its settings, a transform overrides those settings.
  const isAsApplied = hardwareHash(vm.hardware) === last?.vms[controller.name]?.hardware;
  const overridden = isAsApplied ? replacingVmChanges(shown, deployed) : [];
  return [
    ...changed.filter((setting) => missing.includes(setting) && !overridden.includes(setting)),
    ...(isAsDeployed && needsOtherImage(vm, deployed.image, settings.image) ? (["image"] as const) : []),
  ];
}

/** The settings that describe this VM and its disk as Google shows them. What it does not show is left as declared. */
function asShown(
  { hardware, zone }: ObservedVm,
  disk: ObservedController["disk"],
  settings: Settings,
): Settings {
  return {
    ...settings,
    zones: [zone],
    machineType: hardware.machineType || settings.machineType,
    bootDiskSizeGb: Number(hardware.bootDiskSizeGb) || settings.bootDiskSizeGb,
    ...(disk && {
      dataDiskType: disk.type as Settings["dataDiskType"],
      dataDiskSizeGb: disk.sizeGb,
      diskKmsKey: disk.kmsKey,
    }),
  };
}

/** The differences that need a new VM, apart from the image. A new data disk needs one too. */
function replacingChanges(from: Settings, to: Settings, controller: Controller): SettingName[] {
  const before = controllersOf(from)[controller.index] ?? controller;
  return [
    ...replacingVmChanges(from, to),
    ...replacingSettings(declaredDisk(from, before), declaredDisk(to, controller)),
  ];
}

/** This mirrors the VM's `replacementTrigger` and `replaceOnChanges` in components/resources/controllerVm.ts. */
function replacingVmChanges(from: Settings, to: Settings): SettingName[] {
  const causes: SettingName[] = [];
  if (seriesOf(from.machineType)?.lineage !== seriesOf(to.machineType)?.lineage) causes.push("machineType");
  if (from.bootDiskSizeGb !== to.bootDiskSizeGb) causes.push("bootDiskSizeGb");
  return causes;
}

/** Pinning the image that a VM already has replaces nothing, and neither does a setting that a transform overrides. */
function needsOtherImage(vm: ObservedVm, deployed: string, wanted: string): boolean {
  const current = vm.image || deployed;
  return mayBeSameImage(current, deployed) && !mayBeSameImage(current, wanted);
}
