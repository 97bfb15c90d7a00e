// What it means for a run that Google Cloud lacks something that the settings name.

import { type Controller, controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { seriesOf } from "../settings/machineSeries.ts";
import { pulumiCommand } from "../toolCommand.ts";
import type { ControllerPlan } from "./controllerPlan.ts";
import { isReplaced } from "./dataDisks.ts";
import { mayBeSameImage } from "./image.ts";
import { hasLocalSsds } from "./localSsd.ts";
import { listed } from "./messages.ts";
import type { Observed } from "./observed.ts";
import { DELETED_ACCOUNT_GUIDE } from "./ownAccount.ts";
import { unprotectCommands } from "./protection.ts";
import { pendingBackup } from "./restore.ts";
import { declaredDisk } from "./vmShape.ts";

/** What to do once Google has removed the image. `verify` gives the same advice. */
export const MISSING_IMAGE_ADVICE =
  "Set image to one that exists, which replaces the VMs one at a time: docs/operate/replace-member.md#another-image-or-machine-type";

/** Refuses a run that creates or changes a VM. A missing image only counts if a VM may have to be created from it. */
export function lookupProblem(
  observed: Observed,
  settings: Settings,
  plans: readonly ControllerPlan[],
): string {
  const { missingImage, lookupProblems } = observed;
  const affected = controllersOf(settings).filter(({ index }) => !plans[index]?.vm || plans[index].isChanged);
  if (affected.length === 0) return "";
  const keepsAllVms = affected.every((controller) => keepsVm(observed, settings, controller));
  return listed(
    "Google Cloud does not have what the settings ask for; no VM was touched:",
    [...(missingImage && !keepsAllVms ? [missingImage] : []), ...lookupProblems],
    ...lostVmSteps(observed, settings),
  );
}

/**
 * The usual way to a new image begins with a run that turns the protection off. With a VM lost, that run needs the image
 * too, so the protection has to be removed by hand.
 */
function lostVmSteps(observed: Observed, settings: Settings): string[] {
  const { missingImage, last, controllers } = observed;
  if (!missingImage || last?.settings.image !== settings.image) return [];
  const deployed = controllersOf(settings)
    .slice(0, last.addresses.length)
    .map(({ name }) => name);
  const lost = deployed.filter((name) => !controllers[name]?.vm);
  // A restore has steps of its own, which the refusal of the new image prints.
  if (lost.length === 0 || pendingBackup(observed, settings)) return [];
  const unprotect = unprotectCommands(
    deployed.filter((name) => controllers[name]?.vm?.isProtected),
    observed,
  );
  const isProtected = unprotect.length > 0;
  return [
    `To recreate ${lost.join(", ")}, set image to one that exists${isProtected ? " and deletionProtection to false" : ""}, and run:`,
    ...unprotect,
    `  ${pulumiCommand("up --refresh", observed)}`,
    `That also replaces the other VMs, and keeps their data disks.${isProtected ? " Turn the protection back on afterwards." : ""}`,
  ];
}

/** Refuses a replacement that the settings do not call for, which only a preview can find. */
export function irreplaceableVmProblem(
  controllers: readonly string[],
  { missingImage, missingAccount }: Pick<Observed, "missingImage" | "missingAccount">,
): string {
  const fix = missingImage
    ? MISSING_IMAGE_ADVICE
    : `Or first bring the account back: ${DELETED_ACCOUNT_GUIDE}`;
  return listed(
    `Pulumi would delete the VM of ${controllers.join(", ")}, and could not create a new one:`,
    [missingImage ?? [], missingAccount ?? []].flat(),
    `Leave out the --replace flag or the transform that asks for this, or run \`pulumi state untaint\` if the VM is tainted. ${fix}`,
  );
}

/** Google removes an image family after its end of life. Running VMs do not notice, until one has to be recreated. */
export function missingImageWarning({ missingImage }: Observed, { image }: Settings): string {
  if (!missingImage) return "";
  return `image: ${JSON.stringify(image)} does not exist in Google Cloud any more, so a VM that is lost cannot be recreated. ${MISSING_IMAGE_ADVICE}`;
}

/**
 * True only if the VM is sure to be changed in place, because Pulumi deletes a VM before it finds out that it cannot
 * create the new one. Pulumi compares the settings with its state, or with Google after a refresh, so they must agree
 * with both the last run and Google.
 */
export function keepsVm(observed: Observed, settings: Settings, controller: Controller): boolean {
  const { last, controllers } = observed;
  const { vm, disk } = controllers[controller.name] ?? {};
  if (!last || !vm?.image || hasLocalSsds(vm, observed, settings)) return false;
  const { lineage } = seriesOf(settings.machineType) ?? {};
  const types = [vm.hardware.machineType, last.settings.machineType];
  const bootDiskSizes = [Number(vm.hardware.bootDiskSizeGb), last.settings.bootDiskSizeGb];
  const dataDisks = [disk, last.disks[controller.name]];
  return (
    types.every((type = "") => seriesOf(type)?.lineage === lineage) &&
    bootDiskSizes.every((sizeGb) => sizeGb === settings.bootDiskSizeGb) &&
    dataDisks.every((one) => one && !isReplaced(one, declaredDisk(settings, controller))) &&
    last.settings.image === settings.image &&
    mayBeSameImage(vm.image, settings.image)
  );
}
