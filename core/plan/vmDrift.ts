// Pulumi compares the settings with its state, so without `--refresh` it does not see what only Google shows. That
// happens after a change by hand, and after an update that fails halfway: the provider has then changed the VM's
// fingerprint and properties, but the state has the old ones.

import { type Controller, controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { seriesOf } from "../settings/machineSeries.ts";
import { isReplaced } from "./dataDisks.ts";
import { mayBeSameImage } from "./image.ts";
import type { LastRun } from "./lastRun.ts";
import { MAY_STAY_DOWN } from "./messages.ts";
import type { Observed, ObservedVm } from "./observed.ts";
import {
  describeDifferences,
  differingProperties,
  hardwareHash,
  hardwareOf,
  type VmHardware,
} from "./vmHardware.ts";
import { declaredDisk, isFingerprintOf, ownAccountId, vmFingerprint, vmShape } from "./vmShape.ts";

/** How a VM differs from the settings, apart from what a transform sets and what this run is going to change anyway. */
export interface VmDrift {
  /** The properties that were changed outside Pulumi. */
  readonly byHand: readonly string[];
  /** Says what a failed run with other settings has left on the VM, or is empty. */
  readonly warning: string;
}

/** One warning for each VM that reverted settings may not bring back by themselves. */
export function failedUpdateWarnings({ last, controllers }: Observed, settings: Settings): string[] {
  return controllersOf(settings).flatMap((controller) => {
    const { vm, disk } = controllers[controller.name] ?? {};
    // A new data disk comes with a new VM.
    if (!vm || (disk && isReplaced(disk, declaredDisk(settings, controller)))) return [];
    return driftOf(vm, last, settings, controller).warning || [];
  });
}

/** Compares a VM with the settings. Its fingerprint only tells which run has last changed it. */
export function driftOf(
  vm: ObservedVm,
  last: LastRun | undefined,
  settings: Settings,
  controller: Controller,
): VmDrift {
  const lastSettings = { ...settings, ...last?.settings };
  const declared = hardwareFor(settings, vm, controller);
  const deployed = hardwareFor(lastSettings, vm, controller);
  const differing = differingProperties(vm.hardware, declared);
  const changed = changedSinceLastRun(vm.hardware, deployed, last?.vms[controller.name]?.hardware);
  if (isFingerprintOf(vm.fingerprint, settings, controller))
    return { byHand: differing.filter((name) => changed?.includes(name) ?? true), warning: "" };
  // Without the last run's settings, an ordinary change would look like drift.
  if (last?.settings.machineType === undefined) return { byHand: [], warning: "" };

  // Pulumi sets a property whose value differs from the last run's even without a refresh.
  const isKept = (name: string) => declared[name] === deployed[name];
  if (isFingerprintOf(vm.fingerprint, lastSettings, { ...controller, zone: vm.zone }))
    return { byHand: differing.filter((name) => changed?.includes(name) && isKept(name)), warning: "" };

  // Only a run that did not finish can have written this fingerprint.
  const isFromTransform = (name: string) =>
    vm.hardware[name] !== deployed[name] && !(changed ?? mayHaveChanged(vm, last, controller)).includes(name);
  const wrong = differing.filter((name) => !isFromTransform(name));
  const left = wrong.filter(isKept);
  // If no property is wrong, the fingerprint still is. Settings with a new fingerprint overwrite it.
  const isRevert = isFingerprintOf(vmFingerprint(settings, controller), lastSettings, controller);
  const needsRefresh = (left.length > 0 || isRevert) && !isVmReplaced(vm, wrong, last, settings, controller);
  const differences = describeDifferences(left, vm.hardware, declared);
  return { byHand: [], warning: needsRefresh ? failedUpdateWarning(controller.name, vm, differences) : "" };
}

/** The properties that a failed run's settings can have changed, for a VM whose recorded hash does not tell. */
function mayHaveChanged({ instanceId }: ObservedVm, last: LastRun, { name }: Controller): string[] {
  const isNewVm = instanceId !== last.vms[name]?.instanceId;
  return ["machineType", "serviceAccount", "scopes", ...(isNewVm ? ["bootDiskSizeGb"] : [])];
}

/** @param wrong the properties that differ from the settings, and that no transform sets. */
function isVmReplaced(
  vm: ObservedVm,
  wrong: readonly string[],
  last: LastRun,
  { machineType, image }: Settings,
  { name }: Controller,
): boolean {
  const isSameLineage = seriesOf(vm.hardware.machineType ?? "")?.lineage === seriesOf(machineType)?.lineage;
  // If the last run left this very VM with another image than its setting, a transform sets the image.
  const mayImageChange = image !== last.settings.image || vm.instanceId !== last.vms[name]?.instanceId;
  return (
    wrong.includes("bootDiskSizeGb") ||
    (wrong.includes("machineType") && !isSameLineage) ||
    (mayImageChange && !mayBeSameImage(vm.image || image, image))
  );
}

/** The program cannot read Pulumi's state or flags, so it cannot tell whether this run is going to revert the VM. */
function failedUpdateWarning(name: string, { isStopped }: ObservedVm, differences: string): string {
  const found = differences
    ? `its VM has ${differences}`
    : "a run with other settings has begun to update its VM";
  const risk = isStopped ? `, ${MAY_STAY_DOWN}` : "";
  return (
    `${name}: ${found}. If the update failed halfway, Pulumi's state does not show it, and a run without --refresh does not change the VM back${risk}. ` +
    "Unless this run refreshes, apply these settings with `pulumi up --refresh`: docs/operate/repairs.md#the-vm-does-not-start"
  );
}

/** The properties that these settings give a VM, unless a transform overrides them. */
function hardwareFor(
  settings: Settings,
  { hardware, project }: ObservedVm,
  controller: Controller,
): VmHardware {
  const { scopes, ...shape } = vmShape(settings, controller);
  // The address of the cluster's own account has another form in a project whose ID includes a domain.
  const own = `${ownAccountId(settings.namePrefix)}@`;
  const ownEmail = hardware.serviceAccount?.startsWith(own)
    ? hardware.serviceAccount
    : `${own}${project}.iam.gserviceaccount.com`;
  return hardwareOf({
    ...shape,
    serviceAccount: { email: settings.serviceAccountEmail || ownEmail, scopes },
    bootDiskSizeGb: settings.bootDiskSizeGb,
  });
}

/**
 * Tells the properties that have changed since the last successful run from those that a transform sets. Both differ
 * from that run's settings, and the run has recorded only a hash, so this looks for the ones that reproduce the hash
 * when they are set back. There are few enough properties to try every combination.
 *
 * @returns undefined if none do, as when a transform's own value has changed.
 */
function changedSinceLastRun(
  shown: VmHardware,
  deployed: VmHardware,
  appliedHash: string | undefined,
): readonly string[] | undefined {
  const subsets = differingProperties(shown, deployed).reduce<string[][]>(
    (smaller, name) => smaller.flatMap((names) => [names, [...names, name]]),
    [[]],
  );
  return subsets.find((names) => {
    const setBack = Object.fromEntries(names.map((name) => [name, deployed[name] ?? ""]));
    return hardwareHash({ ...shown, ...setBack }) === appliedHash;
  });
}
