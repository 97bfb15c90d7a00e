import { installAndBootstrap, isBootstrapPending } from "./engine.ts";
import { startEtcd } from "./etcd.ts";
import { finishBoot } from "./google.ts";
import { acceptsSsh, freeLock } from "./machine.ts";
import type { Controller, Tool, World } from "./world.ts";

// What happens by itself. It takes as long as it may: until somebody waits, or until the search lets it happen earlier.

/** Whether this tool is running a phase on the controller. Another phase would have to wait for it there. */
export function isBusy(tool: Tool | undefined, index: number): boolean {
  return tool?.phase?.index === index && tool.phase.at.action.kind !== "begin";
}

function canBootstrap(world: World, controller: Controller): boolean {
  const { up, defrag } = world;
  return (
    !!up && isBootstrapPending(up, controller) && acceptsSsh(controller) && !isBusy(defrag, controller.index)
  );
}

export function hasBackgroundWork(world: World): boolean {
  return world.controllers.some(
    (controller) => controller.vm === "booting" || canBootstrap(world, controller),
  );
}

/** VMs finish booting, and Pulumi runs the Commands that need not wait for their turn. */
export async function finishBackgroundWork(world: World): Promise<void> {
  for (const controller of world.controllers) {
    finishBoot(world, controller);
    if (world.up && canBootstrap(world, controller)) await installAndBootstrap(world, world.up, controller);
  }
}

/** A tool waits for some minutes. systemd restarts what has crashed, and an abandoned lock expires. */
export async function passTime(world: World): Promise<void> {
  await finishBackgroundWork(world);
  for (const controller of world.controllers)
    if (controller.etcd === "crashing") startEtcd(world, controller);
  if (world.lockOwner === "nobody") freeLock(world);
}
