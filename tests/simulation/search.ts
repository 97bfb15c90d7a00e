import { createHash } from "node:crypto";
import type { Scenario } from "./changes.ts";
import { type Event, eventsOf } from "./events.ts";
import { Violation } from "./safety.ts";
import { keyOf } from "./stateKey.ts";
import { copyOf, type World } from "./world.ts";

/** How much may go wrong, and how often the operator runs `pulumi up` before turning to the documented recovery. */
export interface Bounds {
  /** Faults that strike before the first run. They are much cheaper to search than the others. */
  readonly earlyFaults: number;
  /** Faults that strike at any moment. */
  readonly faults: number;
  readonly kills: number;
  readonly runs: number;
}

export interface Result {
  readonly states: number;
  /** One report for each kind of violation: what was violated, and the events that lead to it. */
  readonly failures: readonly string[];
}

/** The events that lead to a state, last one first. */
type Path = { readonly event: Event; readonly before: Path } | undefined;

function startOf({ start }: Scenario, { earlyFaults, faults, kills, runs }: Bounds): World {
  return {
    ...copyOf(start),
    earlyFaultsLeft: earlyFaults,
    faultsLeft: faults,
    killsLeft: kills,
    runsLeft: runs,
  };
}

/** Lets events happen, and keeps a report of the first path to each kind of violation. */
class Checker {
  private readonly scenario: Scenario;
  private readonly bounds: Bounds;
  readonly failures = new Map<string, string>();

  constructor(scenario: Scenario, bounds: Bounds) {
    this.scenario = scenario;
    this.bounds = bounds;
  }

  /** Returns the world after the path's last event, or undefined if the path ends there. */
  async after(world: World, path: NonNullable<Path>): Promise<World | undefined> {
    const { event } = path;
    const next = copyOf(world);
    try {
      await event.happen(next);
      return event.kind === "recovery" ? undefined : next;
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      const kind = `${event.kind === "recovery" && event.name} ${error.message.replace(/\d/g, "")}`;
      if (!this.failures.has(kind)) this.failures.set(kind, await this.report(path, error));
      return undefined;
    }
  }

  /** Replays the path, this time with a trace. */
  private async report(path: Path, violation: Violation): Promise<string> {
    const events: Event[] = [];
    for (let step = path; step; step = step.before) events.unshift(step.event);
    const trace: string[] = [];
    const world = { ...startOf(this.scenario, this.bounds), trace };
    try {
      for (const event of events) {
        if (event.name) trace.push(event.name);
        await event.happen(world);
      }
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
    }
    return [
      `${this.scenario.name}: ${violation.message}`,
      ...trace.map((entry) => entry.replaceAll("\n", "\n      ")),
    ].join("\n  ");
  }
}

/** Visits every state within the bounds. It goes breadth first, so that each report is as short as it can be. */
export async function searchAll(scenario: Scenario, bounds: Bounds): Promise<Result> {
  const events = eventsOf(scenario);
  const checker = new Checker(scenario, bounds);
  const seen = new Set<number>();
  let frontier: { world: World; path: Path }[] = [{ world: startOf(scenario, bounds), path: undefined }];
  while (frontier.length > 0) {
    const following: typeof frontier = [];
    for (const { world, path: before } of frontier) {
      for (const event of events) {
        if (!event.isPossible(world)) continue;
        const path = { event, before };
        const next = await checker.after(world, path);
        if (next && seen.size < seen.add(keyOf(next)).size) following.push({ world: next, path });
      }
    }
    frontier = following;
  }
  return { states: seen.size, failures: [...checker.failures.values()] };
}

/** How likely each step of a random walk is to be a fault or a kill, while there are any left. */
const CHANCE = { fault: 0.12, kill: 0.03 };

/** Takes random walks until it has passed this many states. The same seed gives the same walks. */
export async function sample(
  scenario: Scenario,
  bounds: Bounds,
  states: number,
  seed: number,
): Promise<Result> {
  const events = eventsOf(scenario);
  const checker = new Checker(scenario, bounds);
  const random = randomNumbers(`${scenario.name} ${seed}`);
  let world: World | undefined;
  let path: Path;
  for (let count = 0; count < states; count++) {
    if (!world) [world, path] = [startOf(scenario, bounds), undefined];
    const current = world;
    const possible = (kind: Event["kind"]) =>
      events.filter((event) => event.kind === kind && event.isPossible(current));
    for (const event of possible("recovery")) await checker.after(world, { event, before: path });
    const draw = random();
    const mishaps =
      draw < CHANCE.kill ? possible("kill") : draw < CHANCE.kill + CHANCE.fault ? possible("fault") : [];
    const choices = mishaps.length > 0 ? mishaps : possible("progress");
    const event = choices[Math.floor(random() * choices.length)];
    path = event && { event, before: path };
    world = path && (await checker.after(world, path));
  }
  return { states, failures: [...checker.failures.values()] };
}

/** A linear congruential generator with the constants from Numerical Recipes. It returns numbers from 0 up to 1. */
function randomNumbers(seed: string): () => number {
  let state = createHash("sha256").update(seed).digest().readUInt32BE();
  return () => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return state / 2 ** 32;
  };
}
