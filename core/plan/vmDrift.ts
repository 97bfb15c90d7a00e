// Pulumi compares the settings with its state, so without `--refresh` it does not see what only Google shows. That
// happens after a change by hand, and after an update that fails halfway: the provider has then changed the VM's
// fingerprint and properties, but the state has the old ones.

import { type Controller, controllersOf } from "../etcd/topology";
import type { Settings } from "../settings";
import { seriesOf } from "../settings/machineSeries";
import type { LastRun } from "./lastRun";
import { MAY_STAY_DOWN } from "./messages";
import type { Observed, ObservedVm } from "./observed";
import {
  describeDifferences,
  differingProperties,
  hardwareHash,
  hardwareOf,
  type VmHardware,
} from "./vmHardware";
import { isFingerprintOf, ownAccountId, vmShape } from "./vmShape";

/** The properties that a change of settings updates by stopping the VM. */
const UPDATED_BY_SETTINGS = ["machineType", "serviceAccount", "scopes"];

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
    const { vm } = controllers[controller.name] ?? {};
    return (vm && driftOf(vm, last, settings, controller).warning) || [];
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

  const isKept = (name: string) => declared[name] === deployed[name];
  if (isFingerprintOf(vm.fingerprint, lastSettings, { ...controller, zone: vm.zone }))
    return { byHand: differing.filter((name) => changed?.includes(name) && isKept(name)), warning: "" };

  // An update that fails halfway leaves the VM stopped, so that is evidence enough if the hash gives none.
  const suspects = changed ?? (vm.isStopped ? differingProperties(vm.hardware, deployed) : []);
  const isSameLineage =
    seriesOf(vm.hardware.machineType ?? "")?.lineage === seriesOf(settings.machineType)?.lineage;
  // Pulumi sets a property whose value differs from the last run's even without a refresh.
  const left = differing.filter(
    (name) => UPDATED_BY_SETTINGS.includes(name) && suspects.includes(name) && isKept(name),
  );
  // A VM that is going to be replaced keeps none of them.
  if (left.length === 0 || !isSameLineage) return { byHand: [], warning: "" };
  return {
    byHand: [],
    warning: failedUpdateWarning(controller.name, vm, describeDifferences(left, vm.hardware, declared)),
  };
}

/** The program cannot read Pulumi's state or flags, so it cannot tell whether this run is going to revert them. */
function failedUpdateWarning(name: string, { isStopped }: ObservedVm, differences: string): string {
  const risk = isStopped ? `, ${MAY_STAY_DOWN}` : "";
  return (
    `${name}: its VM has ${differences}. If its update failed halfway, Pulumi's state does not show that, and a run without --refresh does not change it back${risk}. ` +
    "Unless this run refreshes, apply these settings with `pulumi up --refresh`: docs/operate/incidents.md#the-vm-does-not-start"
  );
}

/** The properties that these settings give a VM, unless a transform overrides them. */
function hardwareFor(
  settings: Settings,
  { hardware, project }: ObservedVm,
  controller: Controller,
): VmHardware {
  const { machineType, scopes, shieldedInstanceConfig } = vmShape(settings, controller);
  // The address of the cluster's own account has another form in a project whose ID includes a domain.
  const own = `${ownAccountId(settings.namePrefix)}@`;
  const ownEmail = hardware.serviceAccount?.startsWith(own)
    ? hardware.serviceAccount
    : `${own}${project}.iam.gserviceaccount.com`;
  return hardwareOf({
    machineType,
    serviceAccount: { email: settings.serviceAccountEmail || ownEmail, scopes },
    shieldedInstanceConfig,
    bootDiskSizeGb: settings.bootDiskSizeGb,
  });
}

/**
 * Tells the properties that have changed since the last successful run from those that a transform sets. Both differ
 * from that run's settings, and the run has recorded only a hash, so this looks for the ones that reproduce the hash
 * when they are set back. There are at most eight properties.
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
