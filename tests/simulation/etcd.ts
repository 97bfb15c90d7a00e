import { type Controller, configOf, type World } from "./world.ts";

// The model of etcd and of its systemd unit. There is no raft log: a member that runs is up to date.

export function voters(world: World): Controller[] {
  return world.controllers.filter(({ role }) => role === "voter");
}

export function isMajority(world: World, counts: (member: Controller) => boolean): boolean {
  const all = voters(world);
  return all.filter(counts).length > all.length / 2;
}

function takesPart({ etcd }: Controller): boolean {
  return etcd === "starting" || etcd === "ready";
}

function hasQuorum(world: World): boolean {
  let lead = 0;
  for (const each of world.controllers) if (each.role === "voter") lead += takesPart(each) ? 1 : -1;
  return lead > 0;
}

export function isServing(world: World, { etcd, role }: Controller): boolean {
  return etcd === "ready" && role === "voter" && hasQuorum(world);
}

/** How a member's client port behaves, as seen from a controller. A learner keeps it closed to the others. */
export function portOf(world: World, index: number, from: Controller) {
  const controller = world.controllers[index];
  if (!controller || (controller.role !== "voter" && controller !== from)) return "closed";
  const { etcd } = controller;
  if (etcd === "stopped" || etcd === "crashing") return "closed";
  if (etcd !== "ready") return "silent";
  return isServing(world, controller) ? "healthy" : "answers";
}

/** `systemctl start etcd`, including the checks of remote/start-guard.sh. */
export function startEtcd(world: World, controller: Controller): void {
  const { etcd, data, role, hasPermit, configInPlace } = controller;
  if ((etcd !== "stopped" && etcd !== "crashing") || configInPlace === 0) return;
  controller.etcd = "stopped";
  controller.hasPermit = false;
  if (data === "removed" || (data === "none" && !hasPermit)) return;
  controller.startedConfig = configInPlace;
  // Without data, etcd only starts as a member that has never run.
  if (crashes(world, controller) || (data === "none" && role !== "added")) {
    world.trace?.push(`  etcd crashes on controller-${controller.index}`);
    controller.etcd = "crashing";
    return;
  }
  controller.etcd = "starting";
  controller.data = "current";
  if (role === "added") controller.role = "learner";
  settle(world);
}

function crashes(
  { original }: World,
  { crashesWith, configInPlace, machineType, image }: Controller,
): boolean {
  if (crashesWith !== "the new settings") return crashesWith === "any settings";
  return (
    configInPlace !== configOf(original) || machineType !== original.machineType || image !== original.image
  );
}

/** Members that have been waiting become ready as soon as there is a quorum. */
function settle(world: World): void {
  if (!hasQuorum(world)) return;
  for (const controller of world.controllers) if (controller.etcd === "starting") controller.etcd = "ready";
}

/** etcd accepts one learner at a time, and only while every voting member is connected. */
export function addLearner(world: World, controller: Controller): boolean {
  const hasLearner = world.controllers.some(({ role }) => role === "added" || role === "learner");
  if (hasLearner || controller.role !== "none" || !voters(world).every(takesPart)) return false;
  controller.role = "added";
  return true;
}

export function promoteLearner(world: World, controller: Controller): boolean {
  if (controller.role !== "learner" || controller.etcd !== "ready" || !hasQuorum(world)) return false;
  controller.role = "voter";
  return true;
}

/** etcd refuses to remove a connected member if the remaining ones would have no quorum. */
export function removeMember(world: World, controller: Controller): boolean {
  const remaining = voters(world).filter((other) => other !== controller);
  if (controller.role === "none" || remaining.filter(takesPart).length <= remaining.length / 2) return false;
  controller.role = "none";
  controller.etcd = "stopped";
  if (controller.data === "current") controller.data = "removed";
  return true;
}
