import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { controllersOf, initialCluster } from "../../core/etcd/topology.ts";
import type { Settings } from "../../core/settings/index.ts";
import { cached, Decision, type Facts, type View } from "./decisions.ts";
import { portOf } from "./etcd.ts";
import { type Controller, INDEXES, type World } from "./world.ts";

// Runs the real Python program of remote/. tests/python/simulated_controller.py is the other end.

/** A phase or a request, by its name in remote/main.py. */
export type PhaseName = string;

/** What a phase does to its controller or to the cluster. */
export type PhaseAction =
  | { readonly kind: "begin" | "wait" | "stop" | "start" | "configure" | "permit" | "archive" | "served" }
  | { readonly kind: "ask" | "add" | "promote" | "remove"; readonly index: number }
  | { readonly kind: "lock" | "unlock"; readonly holder: string }
  | PhaseExit;

export interface PhaseExit {
  readonly kind: "exit";
  readonly answer?: Readonly<Record<string, unknown>>;
  readonly error?: string;
}

/** Where a phase is after an action, and what that action has returned. */
interface Situation {
  readonly world: World;
  readonly own: Controller;
  readonly result: unknown;
}

export type PhaseDecision = Decision<PhaseAction, Situation>;

/** All that a phase can see from its controller. */
const FACTS: Facts<Situation> = {
  result: ({ result }) => result ?? null,
  unit: ({ own }) => (own.etcd === "hung" ? "ready" : own.etcd),
  isDefragmenting: ({ world, own }) =>
    world.defrag?.phase?.index === own.index && world.defrag.phase.at.action.kind === "start",
  hasUnit: ({ own }) => own.configInPlace !== 0,
  isInPlace: ({ own }) => own.configInPlace === own.deliveredConfig,
  wasStartedWith: ({ own }) => own.startedConfig === own.deliveredConfig,
  hasData: ({ own }) => own.data !== "none",
  hasServed: ({ own }) => own.hasServed,
  ...Object.fromEntries(
    INDEXES.flatMap((index): [string, Facts<Situation>[string]][] => [
      [`role${index}`, ({ world }) => world.controllers[index]?.role ?? "none"],
      [`port${index}`, ({ world, own }) => portOf(world, index, own)],
    ]),
  ),
};

let python: ReturnType<typeof startPython> | undefined;

function startPython() {
  const script = join(import.meta.dirname, "../python/simulated_controller.py");
  const child = spawn("python3", ["-B", script], { stdio: ["pipe", "pipe", "inherit"] });
  return { child, lines: createInterface({ input: child.stdout })[Symbol.asyncIterator]() };
}

export async function stopPython(): Promise<void> {
  const child = python?.child;
  python = undefined;
  if (child?.exitCode !== null) return;
  child.stdin.end();
  await once(child, "exit");
}

const firstDecisions = new Map<string, Promise<PhaseDecision>>();

/** The start of a phase on one controller. `input` has the fields of its document that are not about the cluster. */
export function startOfPhase(name: PhaseName, index: number, settings: Settings, input: object = {}) {
  const key = `${name} ${index} ${settings.controllerCount} ${JSON.stringify(input)}`;
  return cached(firstDecisions, key, () => {
    const members = initialCluster(controllersOf(settings));
    const document = { name: `controller-${index}`, version: settings.etcdVersion, members, ...input };
    const replay = async (views: readonly View[]) => {
      python ??= startPython();
      python.child.stdin.write(`${JSON.stringify([name, document, views])}\n`);
      const { value, done } = await python.lines.next();
      if (done) throw new Error(`Python exited during ${name}: see its traceback above`);
      return JSON.parse(value) as { action: PhaseAction; read: string[] };
    };
    return Decision.first({ facts: FACTS, replay });
  });
}
