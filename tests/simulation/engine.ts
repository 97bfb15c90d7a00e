import { deleteVmAndDisk } from "./google.ts";
import { acceptsSsh, runAtOnce } from "./machine.ts";
import { startOfPhase } from "./phases.ts";
import { refresh } from "./pulumiState.ts";
import { checkDiskDeletion, checkVmStop } from "./safety.ts";
import { type Controller, configOf, declaredBy, fingerprintOf, type Run, type World } from "./world.ts";

// The model of Pulumi's engine: when it runs a Command, and what it records. vms.ts has the VMs and disks.

/** A step of the engine has failed, which ends the run. */
export class StepFailed {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

// A Command runs only if its inputs have changed, and they include the output of the Command before it.

/** Whether `install` or `bootstrap` is going to run. They follow the VM without waiting for the program. */
export function isBootstrapPending({ command }: Run, controller: Controller): boolean {
  const { turn, installedConfig, isBootstrapDue } = controller;
  const hasVm = turn === "untouched" || turn === "restarted";
  return hasVm && (isBootstrapDue || installedConfig !== configOf(command.settings));
}

export async function installAndBootstrap(world: World, run: Run, controller: Controller): Promise<void> {
  const { settings } = run.command;
  if (!acceptsSsh(controller)) throw new StepFailed(`controller-${controller.index}: install cannot connect`);
  world.trace?.push(`  install and bootstrap run on controller-${controller.index}`);
  controller.deliveredConfig = controller.installedConfig = configOf(settings);
  controller.isBootstrapDue = true;
  const start = await startOfPhase("bootstrap", controller.index, settings, { mode: "update" });
  const { error } = await runAtOnce(world, run, controller, start);
  if (error) throw new StepFailed(`controller-${controller.index}: bootstrap: ${error}`);
  controller.isBootstrapDue = controller.isRecordedBootstrap = false;
  controller.isConvergeDue = true;
}

export function isConvergeDue({ command }: Run, controller: Controller): boolean {
  const fingerprint = fingerprintOf(command.settings, controller.index);
  return controller.isConvergeDue || controller.convergedFingerprint !== fingerprint;
}

export function recordConverge(world: World, { command }: Run, controller: Controller): void {
  controller.isConvergeDue = false;
  controller.convergedFingerprint = fingerprintOf(command.settings, controller.index);
  world.isMembershipDue = true;
}

/** After the last phase, Pulumi saves the outputs. */
export function recordOutputs(world: World, { command: { settings } }: Run): void {
  world.recorded = settings;
  for (const controller of declaredBy(world, settings)) {
    controller.isRecordedVm = controller.vm !== "none";
    controller.isRecordedBootstrap = true;
    controller.recordedMachineType = controller.machineTypeInState;
  }
}

/** If the program has succeeded, Pulumi then deletes the controllers that are no longer declared. */
export function deleteUndeclared(world: World, run: Run): void {
  for (const controller of world.controllers.slice(run.command.settings.controllerCount)) {
    checkDiskDeletion(world, run, controller);
    checkVmStop(world, run, controller);
    deleteVmAndDisk(controller);
    refresh(controller);
  }
}
