import { acceptsSsh, stepPhase } from "./machine.ts";
import { startOfPhase } from "./phases.ts";
import { isBusy, passTime } from "./time.ts";
import { controllerAt, type Defrag, type World } from "./world.ts";

// The second tool. `reboot` and another `up` ask the same rule, and stop a member in the same way. Unlike the real
// command, this one goes by index and makes no checks of its own, so that only the stop rule holds it back.

export function startDefrag(world: World): void {
  world.defrag = { index: 0, phase: undefined, askedAbout: -1, failedSince: 0 };
}

/** Continues up to the moment before it stops a member, starts it again, or turns to the next one. */
export async function continueDefrag(world: World): Promise<void> {
  const tool = world.defrag as Defrag;
  const { index } = tool;
  const controller = controllerAt(world, index);
  if (tool.phase ? controller.vm !== "running" : !acceptsSsh(controller)) return endDefrag(world);
  if (!tool.phase) {
    if (isBusy(world.up, index) || world.lockOwner === "up") return;
    const at = await startOfPhase("defrag", index, world.original, { holder: "defrag" });
    tool.phase = { name: "defrag", index, at };
  }
  for (;;) {
    if (tool.phase?.at.action.kind === "wait") await passTime(world);
    const exit = await stepPhase(world, tool);
    if (exit) return turnToNext(world, tool, exit.answer?.answer);
    if (["stop", "start"].includes(tool.phase?.at.action.kind ?? "")) return;
  }
}

async function turnToNext(world: World, tool: Defrag, verdict: unknown): Promise<void> {
  if (verdict === "wait") return passTime(world);
  tool.index++;
  if (verdict !== "yes" || tool.index === world.original.controllerCount) endDefrag(world);
}

function endDefrag(world: World): void {
  world.trace?.push("  defrag ends");
  world.defrag = undefined;
  if (world.lockOwner === "defrag") world.lockOwner = "nobody";
}
