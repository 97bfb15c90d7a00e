import { addLearner, promoteLearner, removeMember, startEtcd } from "./etcd.ts";
import type { PhaseAction, PhaseDecision, PhaseExit } from "./phases.ts";
import { EARLIER_RUN_ID } from "./program.ts";
import { checkStop } from "./safety.ts";
import { type Controller, controllerAt, type Tool, type World } from "./world.ts";

// Carries out the actions of a phase on a controller.

export function acceptsSsh({ vm, isSshBlocked }: Controller): boolean {
  return vm === "running" && !isSshBlocked;
}

/** Returns what the phase gets as the action's result, if anything. */
function carryOut(world: World, tool: Tool, own: Controller, action: PhaseAction): unknown {
  switch (action.kind) {
    case "ask":
      tool.askedAbout = action.index;
      tool.failedSince = 0;
      break;
    case "lock":
      if (world.lock === "" || world.lock === action.holder) {
        world.lock = action.holder;
        if (!action.holder.endsWith(EARLIER_RUN_ID)) world.lockOwner = tool === world.up ? "up" : "defrag";
      }
      return world.lock;
    case "unlock":
      if (world.lock === action.holder) freeLock(world);
      return true;
    case "stop":
      world.trace?.push(`  ${tool.phase?.name} stops etcd on controller-${own.index}`);
      checkStop(world, tool, own);
      own.etcd = "stopped";
      break;
    case "start":
      startEtcd(world, own);
      break;
    case "configure":
      own.configInPlace = own.deliveredConfig;
      break;
    case "permit":
      own.hasPermit = true;
      break;
    case "served":
      own.hasServed = true;
      break;
    case "archive":
      checkStop(world, tool, own);
      own.etcd = "stopped";
      own.data = "none";
      break;
    case "add":
      return addLearner(world, own);
    case "promote":
      return promoteLearner(world, own);
    case "remove":
      return removeMember(world, controllerAt(world, action.index));
  }
  return undefined;
}

export function freeLock(world: World): void {
  world.lock = "";
  world.lockOwner = "nobody";
}

/** Carries out the next action of the tool's phase. Returns its exit, once it has ended. */
export async function stepPhase(world: World, tool: Tool): Promise<PhaseExit | undefined> {
  const phase = tool.phase as NonNullable<Tool["phase"]>;
  const own = controllerAt(world, phase.index);
  const result = carryOut(world, tool, own, phase.at.action);
  const at = await phase.at.next({ world, own, result });
  tool.phase = at.action.kind === "exit" ? undefined : { ...phase, at };
  return at.action.kind === "exit" ? at.action : undefined;
}

/** Runs a phase that never waits, with nothing else happening meanwhile. */
export async function runAtOnce(
  world: World,
  tool: Tool,
  own: Controller,
  start: PhaseDecision,
): Promise<PhaseExit> {
  let at = start;
  while (at.action.kind !== "exit")
    at = await at.next({ world, own, result: carryOut(world, tool, own, at.action) });
  return at.action;
}
