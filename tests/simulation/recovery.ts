import { settingsWith } from "./changes.ts";
import { continueDefrag } from "./defrag.ts";
import { DETOURS } from "./detours.ts";
import { isMajority, isServing, startEtcd, voters } from "./etcd.ts";
import { hasData, needsConverge, repair, takePrecautions } from "./manual.ts";
import { isOutdated, isStateOutdated, refresh } from "./pulumiState.ts";
import { Violation } from "./safety.ts";
import { keyOf } from "./stateKey.ts";
import { runUp } from "./up.ts";
import { type Command, type Controller, configOf, declaredBy, machineTypeOf, type World } from "./world.ts";

// The second half of the promise: while a majority of the disks has the data, removing the cause of a failure or
// reverting the setting, followed by the documented command, ends in a healthy cluster.

/** Checks that the documented command leads to a healthy cluster with the settings and the transform of `goal`. */
export class Recovery {
  private readonly isRevert: boolean;
  private readonly triedPlainUp = new Set<number>();
  private readonly recovered = new Set<number>();
  private readonly goal: Command;

  constructor({ settings, transform }: Command, isRevert: boolean) {
    this.isRevert = isRevert;
    this.goal = { settings, ...(transform && { transform }) };
  }

  /** The operator goes straight to the manual. */
  async check(world: World): Promise<void> {
    await this.removeCauses(world);
    // The manual's command refreshes anyway. Doing it here leaves fewer different states to check.
    world.controllers.forEach(refresh);
    await this.once(this.recovered, world, () => followManual(world, this.goal));
  }

  /** The operator first tries a plain `up`. */
  async checkPlainUp(world: World): Promise<void> {
    const { goal } = this;
    await this.removeCauses(world);
    // Otherwise the manual's command is no different.
    if (!isStateOutdated(world) && !world.controllers.some(needsConverge)) return;
    await this.once(this.triedPlainUp, world, async () => {
      await tryPlainUp(world, goal);
      if (!keepsItsData(world, goal)) throw new Violation("a plain up leaves no majority with the data");
      await this.check(world);
    });
  }

  /** Many states are the same once their faults are gone, and need only one check. */
  private async once(passed: Set<number>, world: World, check: () => Promise<void>): Promise<void> {
    const key = keyOf(world);
    if (passed.has(key) || !keepsItsData(world, this.goal)) return;
    await check();
    passed.add(key);
  }

  private async removeCauses(world: World): Promise<void> {
    while (world.defrag) await continueDefrag(world);
    for (const controller of world.controllers) {
      controller.isSshBlocked = false;
      // After a revert, the new settings would still keep a member from starting.
      if (controller.crashesWith === "any settings" || !this.isRevert) controller.crashesWith = "nothing";
      if (controller.etcd === "hung") controller.etcd = "stopped";
      if (controller.vm === "running") startEtcd(world, controller);
    }
    Object.assign(world, { outcome: "none", faultsLeft: 0, killsLeft: 0, runsLeft: 0 });
  }
}

/** A plain `up` has to succeed, or name a command that fits what is wrong. */
async function tryPlainUp(world: World, goal: Command): Promise<void> {
  await takePrecautions(world, goal);
  const detours = DETOURS.filter(({ applies }) => applies(world, goal));
  const output = await runUp(world, goal, { refreshes: false, consents: true });
  const declared = declaredBy(world, goal.settings);
  const stopped = declared.find(({ vm }) => vm === "stopped");
  if (stopped && world.outcome === "succeeded")
    throw new Violation(
      `a plain up has succeeded, but has left the VM of controller-${stopped.index} stopped`,
    );
  const outdated = declared.filter(isOutdated);
  const fitting = outdated.map(
    ({ index }) => new RegExp(`^controller-${index}: .*\`pulumi up --refresh\``, "m"),
  );
  if (world.outcome === "failed") {
    fitting.push(...detours.map(({ advice }) => advice));
    // `status` prints the command with `--replace`.
    if (declared.some(needsConverge))
      fitting.push(/etcd-on-gce status|pulumi up --replace|etcdctl member remove/);
  } else if (outdated.length === 0) return;
  if (!fitting.some((advice) => advice.test(output)))
    throw new Violation(`a plain up has ${world.outcome} without naming the command that is needed`);
}

/** @param untried the detours that the operator is not already on, so that advice cannot lead in a circle. */
async function followManual(world: World, goal: Command, untried = DETOURS): Promise<void> {
  await takePrecautions(world, goal);
  const ways = untried
    .filter(({ applies }) => applies(world, goal))
    .map((detour) => ({ detour, changes: detour.settings(world, goal) }));
  const output = await repair(world, goal);
  if (world.outcome === "failed" && ways[0]) {
    const way = ways.find(({ detour }) => detour.advice.test(output));
    if (!way) throw new Violation(`the run does not name the way out when ${ways[0].detour.name}`);
    const step = { ...goal, settings: settingsWith(goal.settings, way.changes) };
    const remaining = untried.filter((other) => other !== way.detour);
    await followManual(world, step, remaining);
    await repair(world, goal);
  }
  if (world.outcome !== "succeeded") throw new Violation("the documented command fails");
  const wrong = world.controllers.find((each) => !isAsDeclared(world, each, goal));
  if (wrong) throw new Violation(`controller-${wrong.index} is not as declared after the documented command`);
}

/** A majority of the disks has the data, and the operator has not agreed to delete the only one. */
function keepsItsData(world: World, { settings }: Command): boolean {
  const isOnlyMember = voters(world).length === 1 && settings.controllerCount === 1;
  return isMajority(
    world,
    (each) => hasData(each) && (!isOnlyMember || each.diskType === settings.dataDiskType),
  );
}

function isAsDeclared(world: World, controller: Controller, goal: Command): boolean {
  const { settings } = goal;
  if (controller.index >= settings.controllerCount)
    return controller.role === "none" && controller.vm === "none";
  return (
    isServing(world, controller) &&
    controller.startedConfig === configOf(settings) &&
    controller.machineType === machineTypeOf(goal) &&
    controller.image === settings.image &&
    controller.diskType === settings.dataDiskType
  );
}
