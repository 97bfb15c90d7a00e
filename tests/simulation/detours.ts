import type { Settings } from "../../core/settings/index.ts";
import { isMajority, voters } from "./etcd.ts";
import { hasData, isFullMember, matching } from "./manual.ts";
import {
  type Command,
  type Controller,
  configOf,
  controllerAt,
  declaredBy,
  losesDisk,
  type World,
} from "./world.ts";

/** A case in which the usual repair may fail safely, and another step has to come first. */
export interface Detour {
  readonly name: string;
  /** Outside these states, the usual repair has to succeed at once. */
  applies(world: World, goal: Command): boolean;
  /** The words with which the failed run has to name the step. */
  readonly advice: RegExp;
  /** The step: a run in which these settings differ from the goal. */
  settings(world: World, goal: Command): Partial<Settings>;
}

const GO_BACK = /first go back to the settings that keep it, and run .pulumi up --refresh/;

/** docs/operate/troubleshooting.md#finish-a-run-that-failed describes each of them. */
export const DETOURS: readonly Detour[] = [
  {
    name: "a single member is to get a new data disk and more members",
    applies: (world, goal) =>
      world.recorded?.controllerCount === 1 &&
      goal.settings.controllerCount > 1 &&
      losesDisk(controllerAt(world, 0), goal),
    advice: /first add the members with the settings that match that disk/,
    settings: (world) => matching(controllerAt(world, 0)),
  },
  {
    name: "the only member that stays is to get a new data disk",
    applies: (world, goal) =>
      world.recorded?.controllerCount === 3 &&
      goal.settings.controllerCount === 1 &&
      losesDisk(controllerAt(world, 0), goal),
    advice: /first replace the disks with controllerCount 3/,
    settings: () => ({ controllerCount: 3 }),
  },
  {
    name: "a member that is being removed is still needed",
    applies(world, goal) {
      const { settings } = goal;
      const isDeclared = ({ index }: Controller) => index < settings.controllerCount;
      if (world.controllers.every((each) => isDeclared(each) || each.role === "none")) return false;
      const canRun = (member: Controller) =>
        hasData(member) && (isDeclared(member) || member.etcd !== "stopped");
      const declared = declaredBy(world, settings);
      // To join or to stop, a member needs all the others. Otherwise a quorum is enough.
      const needsAll = declared.some((each) => !isFullMember(each) || losesDisk(each, goal));
      if (!needsAll) return !isMajority(world, canRun);
      const leaving = world.controllers.filter((each) => !isDeclared(each) && each.role !== "none");
      // A member only copies the data from those that stay.
      return !declared.some(isFullMember) || leaving.some((each) => !isFullMember(each) || !canRun(each));
    },
    advice: GO_BACK,
    settings: ({ controllers }) => ({ controllerCount: controllers.length }),
  },
  {
    name: "a member whose data disk is being replaced is still needed",
    applies(world, goal) {
      const down = declaredBy(world, goal.settings).filter(
        (each) => staysDown(each, goal) || !isFullMember(each),
      );
      return down.length > 1 && down.some((each) => staysDown(each, goal));
    },
    advice: GO_BACK,
    settings: ({ controllers }, goal) =>
      matching(controllers.find((each) => staysDown(each, goal)) as Controller),
  },
  {
    name: "a member has to restart after its join, while a second one is down",
    applies: (world, { settings }) =>
      voters(world).some((each) => !hasData(each)) &&
      world.controllers.some(
        (each) => each.role === "learner" && hasData(each) && each.configInPlace !== configOf(settings),
      ),
    advice: /MEMBER_UNHEALTHY.*run 'pulumi up' again/,
    settings: () => ({}),
  },
];

function staysDown(controller: Controller, goal: Command): boolean {
  return controller.etcd === "stopped" && losesDisk(controller, goal);
}
