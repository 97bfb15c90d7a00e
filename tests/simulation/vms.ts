import type { VmOutcome } from "../../components/rollout/controllerSteps.ts";
import { StepFailed } from "./engine.ts";
import { deleteVm, deleteVmAndDisk, isVmRunning, stopVm } from "./google.ts";
import { refresh, refreshVm } from "./pulumiState.ts";
import { checkDiskDeletion, checkVmStop } from "./safety.ts";
import { type Controller, fingerprintOf, machineTypeOf, type Run, type World } from "./world.ts";

// How Pulumi's engine and Google's provider apply a VM and its data disk. They compare the program's inputs with the
// state, whatever the plan has predicted and whatever Google Cloud has by now. There is no preview, which could only
// refuse more. lab/plugins/gcp has a fuller model of the same provider.

/** The first half of applying a controller's disk and VM: stops or deletes what cannot change while it runs. */
export function takeVmDown(world: World, run: Run, controller: Controller): void {
  const { index, diskTypeInState, imageInState, machineTypeInState } = controller;
  const { settings, replace } = run.command;
  const replacesDisk =
    diskTypeInState !== "" && (diskTypeInState !== settings.dataDiskType || replace?.disk?.includes(index));
  const replacesVm = imageInState !== "" && (imageInState !== settings.image || replace?.vm?.includes(index));
  const stopsVm = isVmRunning(controller) && machineTypeInState !== machineTypeOf(run.command);
  controller.turn = "untouched";
  if (!replacesDisk && !replacesVm && !stopsVm) return;
  // Without `deleteBeforeReplace`, Pulumi creates the new disk first, and its name is taken.
  if (replacesDisk && !run.program.plan.controllers[index]?.mayReplaceDisk)
    throw new StepFailed(`controller-${index}: its disk already exists`);

  const what = replacesDisk ? "deletes the VM and disk" : replacesVm ? "deletes the VM" : "stops the VM";
  world.trace?.push(`  Pulumi ${what} of controller-${index}`);
  if (replacesDisk) checkDiskDeletion(world, run, controller);
  checkVmStop(world, run, controller);
  // Deleting something that is already gone succeeds.
  if (replacesDisk) {
    deleteVmAndDisk(controller);
    refresh(controller);
  } else if (replacesVm) {
    deleteVm(controller);
    refreshVm(controller);
  } else stopVm(controller);
  controller.turn = "changing";
}

/** The second half: creates or updates them. Returns what components/rollout/vmBoots.ts would report. */
export function bringVmUp(world: World, run: Run, controller: Controller): VmOutcome {
  const observed = run.program.plan.controllers[controller.index]?.vm;
  // The program sets `desiredStatus` only for a VM that it has found stopped.
  const desiresRunning = observed?.isStopped ?? false;
  if (controller.imageInState === "") createVm(world, run, controller);
  else updateVm(world, run, controller, desiresRunning);
  controller.desiresRunningInState = desiresRunning;
  controller.turn = controller.turn === "changing" && observed ? "restarted" : "untouched";
  if (isVmRunning(controller)) return controller.turn;
  return desiresRunning ? "not-started" : "not-running";
}

function createVm(world: World, { command }: Run, controller: Controller): void {
  const { settings } = command;
  if (controller.diskTypeInState === "") controller.diskType = settings.dataDiskType;
  if (controller.diskType === "")
    throw new StepFailed(`controller-${controller.index}: its disk was not found`);
  controller.image = settings.image;
  controller.machineType = machineTypeOf(command);
  controller.fingerprint = fingerprintOf(settings, controller.index);
  startVm(world, controller);
  refresh(controller);
}

function updateVm(world: World, { command }: Run, controller: Controller, desiresRunning: boolean): void {
  // If there is nothing to update, it is the program that notices, and ends the run.
  if (controller.vm === "none") throw new StepFailed(`controller-${controller.index}: its VM was not found`);
  const fingerprint = fingerprintOf(command.settings, controller.index);
  const changesType = controller.machineTypeInState !== machineTypeOf(command);
  const changesStatus = controller.desiresRunningInState !== desiresRunning;
  if (!changesType && !changesStatus && controller.fingerprint === fingerprint) return;
  controller.fingerprint = fingerprint;
  if (changesType) controller.machineType = machineTypeOf(command);
  if (controller.turn === "changing" || (desiresRunning && (changesType || changesStatus)))
    startVm(world, controller);
  // The provider reads the VM back after an update.
  refreshVm(controller);
}

function startVm(world: World, controller: Controller): void {
  world.trace?.push(`  Pulumi starts the VM of controller-${controller.index}`);
  controller.vm = "booting";
}
