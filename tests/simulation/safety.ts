import { isServing, voters } from "./etcd.ts";
import {
  type Command,
  type Controller,
  fingerprintOf,
  losesDisk,
  type Run,
  type Tool,
  type World,
} from "./world.ts";

// The first half of the promise (docs/operate/changes.md#never-two-members-down), and its exceptions
// (docs/operate/security.md#limits-of-the-safety-checks).

/** The product has broken its promise. */
export class Violation extends Error {}

/** The documented limit that the simulation can reach. There are no other exceptions. */
export const LIMITS = {
  /**
   * "If the program cannot predict a change, the first VM stops without a health check." The documented way around it
   * has to work: a member whose VM is stopped goes first, and no member that the run has seen serving stops before
   * it is back.
   */
  firstUnpredictedStop: (run: Run, controller: Controller, down: readonly Controller[]) =>
    isUnpredicted(run, controller) &&
    !run.hasStoppedVm &&
    (controller.hasReportedDown || !down.some(({ wasSeenDown }) => wasSeenDown)),
};

/** Whether the VM and the disk already have the settings, so that only a flag, a transform or the state changes them. */
function isUnpredicted({ command: { settings } }: Run, controller: Controller): boolean {
  const { index, fingerprint, machineType, recordedMachineType, diskType } = controller;
  if (diskType !== settings.dataDiskType) return false;
  if (controller.vm === "none") return true;
  const isKnownType = machineType === settings.machineType || machineType === recordedMachineType;
  return isKnownType && fingerprint === fingerprintOf(settings, index);
}

/** Notes that a member has gone down in a way that a tool which has already asked the stop rule cannot know. */
export function noteFailure({ up, defrag }: World, controller: Controller): void {
  const { index } = controller;
  controller.wasSeenDown = false;
  for (const tool of [up, defrag]) if (tool && tool.askedAbout >= 0) tool.failedSince |= 1 << index;
}

/** Whether `other` has failed after the tool asked the stop rule about this controller. */
function hasFailedSinceAsking(tool: Tool, controller: Controller, other: Controller): boolean {
  return tool.askedAbout === controller.index && (tool.failedSince & (1 << other.index)) !== 0;
}

/** The members that are down, and that should keep this tool from stopping the controller's member. */
function reasonsNotToStop(world: World, tool: Tool, controller: Controller): Controller[] {
  if (!isServing(world, controller)) return [];
  return voters(world).filter(
    (other) => !isServing(world, other) && !hasFailedSinceAsking(tool, controller, other),
  );
}

/** No serving member stops if another was down when the stop rule was asked, or if a tool has stopped another since. */
export function checkStop(world: World, tool: Tool, controller: Controller): void {
  const [down] = reasonsNotToStop(world, tool, controller);
  if (down)
    throw new Violation(`controller-${controller.index} is stopped while controller-${down.index} is down`);
  forgetAnswer(tool);
}

/** An answer of the stop rule is good for one stop. */
export function forgetAnswer(tool: Tool): void {
  tool.askedAbout = -1;
  tool.failedSince = 0;
}

/** The same, for a member that stops with its VM. */
export function checkVmStop(world: World, run: Run, controller: Controller): void {
  const down = reasonsNotToStop(world, run, controller);
  const isUnchecked =
    run.askedAbout !== controller.index && LIMITS.firstUnpredictedStop(run, controller, down);
  if (isUnchecked) noteFailure(world, controller);
  else checkStop(world, run, controller);
  if (controller.vm === "running") run.hasStoppedVm = true;
}

/** Whether the stack has no outputs, and this command replaces the disks of all members that could say they have served. */
export function hasOnlyUnreadableDisks({ recorded, controllers }: World, command: Command): boolean {
  return (
    !recorded &&
    controllers.every((each) => !each.hasServed || (each.vm === "none" && losesDisk(each, command)))
  );
}

/**
 * The last copy of the data is not deleted without consent. `acceptDataLoss` gives it only where its refusal says that
 * all data can be lost: for a single member, and for disks that cannot be read in a stack without outputs.
 */
export function checkDiskDeletion(world: World, run: Run, controller: Controller): void {
  const others = voters(world).filter((other) => other !== controller);
  if (controller.data !== "current" || others.some(({ data }) => data === "current")) return;
  if (others.length === 0 && run.program.hasConsent && run.command.settings.controllerCount === 1) return;
  if (run.program.hasConsent && hasOnlyUnreadableDisks(world, run.command)) return;
  const haveFailedSince = others.every((other) => hasFailedSinceAsking(run, controller, other));
  if (others.length > 0 && haveFailedSince) return;
  throw new Violation(`the last copy of the data is deleted, on controller-${controller.index}`);
}
