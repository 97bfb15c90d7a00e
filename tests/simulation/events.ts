import type { Scenario } from "./changes.ts";
import { continueDefrag } from "./defrag.ts";
import { faultsFor } from "./faults.ts";
import { isStateOutdated } from "./pulumiState.ts";
import { Recovery } from "./recovery.ts";
import { finishBackgroundWork, hasBackgroundWork } from "./time.ts";
import { continueUp, endUp, startUp } from "./up.ts";
import { type Command, losesDisk, type RunOptions, type World } from "./world.ts";

/** One thing that can happen next. */
export interface Event {
  /** Empty for an event that is left out of a report, because it only lets a tool continue. */
  readonly name: string;
  readonly kind: "progress" | "fault" | "kill" | "recovery";
  isPossible(world: World): boolean;
  happen(world: World): Promise<void> | void;
}

const RUN_OPTIONS: readonly RunOptions[] = [false, true].flatMap((consents) =>
  [false, true].map((refreshes) => ({ refreshes, consents })),
);

/** False if the run would be the same without one of these options. */
function matter({ refreshes, consents }: RunOptions, world: World, command: Command): boolean {
  const replacesDisk = world.controllers.some((each) => losesDisk(each, command));
  return (!refreshes || isStateOutdated(world)) && (!consents || replacesDisk);
}

/** Everything that can happen in a scenario: what its tools do, what its operator does, and what goes wrong. */
export function eventsOf({ start, change, revert }: Scenario): Event[] {
  const isIdle = ({ up }: World) => !up;
  const isOver = (world: World) => isIdle(world) && (world.runsLeft === 0 || world.outcome === "succeeded");
  const isUnfinished = ({ outcome }: World) => outcome === "failed" || outcome === "killed";
  const runs = (name: string, command: Command, isWanted: (world: World) => boolean) =>
    RUN_OPTIONS.map(
      (options): Event => ({
        name,
        kind: "progress",
        isPossible: (world) =>
          isIdle(world) && world.runsLeft > 0 && isWanted(world) && matter(options, world, command),
        happen(world) {
          world.runsLeft--;
          world.earlyFaultsLeft = 0;
          return startUp(world, command, options);
        },
      }),
    );
  const hasRun = (world: World) => isIdle(world) && world.outcome !== "none";
  const recoveries = (name: string, way: Recovery): Event[] => [
    { name, kind: "recovery", isPossible: hasRun, happen: (world) => way.check(world) },
    { name, kind: "recovery", isPossible: hasRun, happen: (world) => way.checkPlainUp(world) },
  ];
  const faults = faultsFor(start.controllers.length).map(
    (fault): Event => ({
      name: fault.name,
      kind: "fault",
      isPossible: (world) =>
        world.earlyFaultsLeft + world.faultsLeft > 0 && !isOver(world) && fault.isPossible(world),
      happen(world) {
        if (world.earlyFaultsLeft > 0) world.earlyFaultsLeft--;
        else world.faultsLeft--;
        fault.strike(world);
      },
    }),
  );
  const canRevert = change.settings !== revert.settings || change.transform !== undefined;
  return [
    { name: "", kind: "progress", isPossible: ({ up }) => !!up, happen: continueUp },
    {
      name: "",
      kind: "progress",
      isPossible: (world) => !!world.defrag && !isOver(world),
      happen: continueDefrag,
    },
    { name: "", kind: "progress", isPossible: hasBackgroundWork, happen: finishBackgroundWork },
    ...runs("the operator makes the change", change, ({ outcome }) => outcome !== "succeeded"),
    ...(canRevert ? runs("the operator reverts the change", revert, isUnfinished) : []),
    {
      name: "Pulumi is killed",
      kind: "kill",
      isPossible: ({ up, killsLeft }) => !!up && killsLeft > 0,
      happen(world) {
        world.killsLeft--;
        endUp(world, "killed");
      },
    },
    ...faults,
    ...recoveries("every cause is removed", new Recovery(change, false)),
    ...(canRevert
      ? recoveries("the change is reverted, and every other cause is removed", new Recovery(revert, true))
      : []),
  ];
}
