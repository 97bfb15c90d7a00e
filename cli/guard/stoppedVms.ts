import { isDeepStrictEqual } from "node:util";
import { MAY_STAY_DOWN, WILL_BE_STARTED } from "../../core/plan/messages.ts";
import { HARDWARE_INPUTS } from "../../core/plan/vmHardware.ts";
import { type Change, changesIn, TYPES } from "./changes.ts";
import type { PreviewStep } from "./preview.ts";

/**
 * Warns of each VM that the plan wants to start, and that Pulumi is going to leave stopped. The program cannot see
 * this, because it cannot read Pulumi's state.
 *
 * @param planLines what the program says that the run does to the cluster.
 */
export function stoppedVmWarnings(planLines: readonly string[], steps: readonly PreviewStep[]): string[] {
  // With --refresh, a VM's first step starts from the outdated state, and its last one from what the refresh found.
  const changes = changesIn([...new Map(steps.map((step) => [step.urn, step])).values()]);
  const toStart = planLines
    .filter((line) => line.endsWith(WILL_BE_STARTED))
    .map((line) => line.slice(0, -WILL_BE_STARTED.length).replace(/^ *- /, ""));
  const started = new Set(changes.filter(startsVm).map(({ member }) => member));
  return toStart
    .filter((name) => !started.has(name))
    .map(
      (name) =>
        `${name}: Pulumi has no step that starts its VM, ${MAY_STAY_DOWN}. ` +
        "Apply these settings with `pulumi up --refresh`, and without --target: docs/operate/repairs.md#the-vm-does-not-start",
    );
}

/** If the state already asks for a running VM, the provider starts it only after changing its hardware. */
function startsVm({ type, op, old, new: now }: Change): boolean {
  if (type !== TYPES.vm || op === "same") return false;
  if (op !== "update" || old?.outputs?.desiredStatus !== "RUNNING") return true;
  return HARDWARE_INPUTS.some((name) => !isDeepStrictEqual(old.inputs?.[name], now?.inputs?.[name]));
}
