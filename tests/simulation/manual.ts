import type { Settings } from "../../core/settings/index.ts";
import { settingsWith } from "./changes.ts";
import { isServing, removeMember, voters } from "./etcd.ts";
import { stopVm } from "./google.ts";
import { hasOnlyUnreadableDisks } from "./safety.ts";
import { runUp } from "./up.ts";
import { type Command, type Controller, declaredBy, losesDisk, type World } from "./world.ts";

// What docs/operate tells an operator to do about members that are down.

/** Does what the incident guide and replace-member.md say, and returns the output of the last run. */
export async function repair(world: World, goal: Command): Promise<string> {
  const options = { refreshes: true, consents: true };
  // "If the others have no quorum, bring them back first."
  const isDown = !voters(world).some((each) => isServing(world, each));
  if (isDown && membersToRemove(world, goal).length > 0) await runUp(world, goal, options);
  for (const member of membersToRemove(world, goal)) {
    world.trace?.push(`  etcdctl member remove controller-${member.index}`);
    removeMember(world, member);
  }
  // "Lost data"
  const converge = declaredBy(world, goal.settings)
    .filter(needsConverge)
    .map(({ index }) => index);
  return runUp(world, converge.length > 0 ? { ...goal, replace: { converge } } : goal, options);
}

/** The members that keep another controller from joining, until the operator removes them. */
function membersToRemove(world: World, goal: Command): Controller[] {
  const declared = declaredBy(world, goal.settings);
  // The advice for JOIN_UNFINISHED, about a learner that this run cannot promote.
  const isStuck = (each: Controller) =>
    declared.includes(each)
      ? each.role === "learner" && (!hasData(each) || losesDisk(each, goal))
      : each.role === "learner" || each.role === "added";
  const learners = world.controllers.filter(
    (each) => isStuck(each) && declared.some((other) => other !== each && !hasData(other)),
  );
  // "Two members without data, of five or seven"
  const isLost = (each: Controller) =>
    (!hasData(each) || learners.includes(each)) &&
    (each.role === "voter" || each.data === "removed" || each.index < world.original.controllerCount);
  return declared.filter(isLost).length > 1 ? [...voters(world).filter(isLost), ...learners] : learners;
}

/** Does what comes first: what the refusal advises for disks that may have data, and what security.md says. */
export async function takePrecautions(world: World, goal: Command): Promise<void> {
  const leftover =
    hasOnlyUnreadableDisks(world, goal) && world.controllers.find(({ hasServed }) => hasServed);
  if (leftover) await repair(world, { settings: settingsWith(goal.settings, matching(leftover)) });
  stopUnhealthyVms(world, goal);
}

/** The settings that keep its data disk. */
export function matching({ diskType }: Controller): Partial<Settings> {
  return { dataDiskType: diskType as Settings["dataDiskType"] };
}

/** In a change that the program cannot predict, only a stopped VM makes a member that is down go first. */
function stopUnhealthyVms(world: World, { transform }: Command): void {
  const { controllers, recorded } = world;
  // The program cannot see that a transform has been removed, either.
  const wasTransformed =
    recorded && declaredBy(world, recorded).some((each) => each.recordedMachineType !== recorded.machineType);
  if (!transform && !wasTransformed) return;
  for (const controller of controllers.filter((each) => each.vm === "running" && needsConverge(each))) {
    world.trace?.push(`  the operator stops the VM of controller-${controller.index}`);
    stopVm(controller);
  }
}

export const hasData = ({ data }: Controller) => data === "current";
export const isFullMember = (controller: Controller) => hasData(controller) && controller.role === "voter";

/** Whether a run without `--replace` may leave its member down: on a VM that exists, it starts neither etcd nor a join. */
export function needsConverge(controller: Controller): boolean {
  const { vm, etcd } = controller;
  return vm !== "none" && (!isFullMember(controller) || (vm === "running" && etcd === "stopped"));
}
