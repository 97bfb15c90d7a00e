import type { Lab } from "./lab.ts";
import type { Sample } from "./sample.ts";

/** When to kill the engine during a Command: `afterMs` after the output shows one of the words. */
const MOMENTS = {
  starts: { words: ["creating", "updating", "replacing"], afterMs: 0 },
  // A converge with nothing to do takes a third of a second.
  "is at work": { words: ["creating", "updating", "replacing"], afterMs: 150 },
  "has ended": { words: ["created", "updated", "replaced"], afterMs: 0 },
} as const;

type Moment = keyof typeof MOMENTS;

/** One point at which a change can be interrupted. */
export interface KillPoint {
  readonly command: string;
  readonly moment: Moment;
  /** Whether the engine was killed here. For Commands that run in parallel, a point may never come up by itself. */
  readonly isKilled: boolean;
}

/**
 * Applies one change while killing the engine at the start, middle or end of the Commands that its preview lists. Each
 * run is killed at the first chosen point it reaches where no earlier run was killed, and the next run resumes from
 * there. The last run is allowed to finish. If a Google Cloud operation was pending too, the steps in
 * docs/operate/troubleshooting.md#finish-a-run-that-failed are run in between.
 *
 * @throws Error if a run fails without being killed: the next run must be able to finish whatever a kill leaves.
 */
export async function applyWithKills(
  lab: Lab,
  sample: Sample,
  change: string,
  flags: readonly string[] = [],
): Promise<KillPoint[]> {
  const points = choosePoints(await changedCommands(lab, flags), sample, change).map((point) => ({
    ...point,
    isKilled: false,
  }));
  for (let recovery: readonly string[] = []; ;) {
    const running = lab.startUp(...flags, ...recovery);
    const point = await running.shows((output) => firstPoint(output, points));
    if (point) {
      await pause(MOMENTS[point.moment].afterMs);
      // The run may have ended in the meantime, for example after the last Command.
      point.isKilled = lab.cutNow();
    }
    const { status, output } = await running.ended;
    if (point?.isKilled) {
      recovery = await recoverCloud(lab);
      continue;
    }
    if (status !== 0) throw new Error(`the run after a kill failed without being killed:\n${output}`);
    process.stderr.write(killTable(change, points));
    return points;
  }
}

/** A sample has one point in each phase, and two in `converge`, which is the phase that restarts members. */
function choosePoints(
  commands: readonly string[],
  sample: Sample,
  change: string,
): Omit<KillPoint, "isKilled">[] {
  const phaseOf = (command: string) => command.replace(/.*-/, "");
  return [...new Set(commands.map(phaseOf))].flatMap((phase) => {
    const points = commands
      .filter((command) => phaseOf(command) === phase)
      .flatMap((command) => (Object.keys(MOMENTS) as Moment[]).map((moment) => ({ command, moment })));
    return sample.take(`${change} ${phase}`, points, phase === "converge" ? 2 : 1);
  });
}

/** Returns the first point in the output at which no run has been killed yet. */
function firstPoint<P extends KillPoint>(output: string, points: readonly P[]): P | undefined {
  for (const [, command, word] of output.matchAll(/command:remote:Command (\S+) (\w+)/g)) {
    const point = points.find(
      (p) => !p.isKilled && p.command === command && MOMENTS[p.moment].words.some((w) => w === word),
    );
    if (point) return point;
  }
  return undefined;
}

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Unlocks the stack after a kill, recovers any pending Google Cloud operations, and returns the flags for the next `up`. */
export async function recoverCloud(lab: Lab): Promise<string[]> {
  await lab.unlock();
  const { stdout } = await lab.quietly("pulumi", "stack", "export");
  const { deployment } = JSON.parse(stdout) as {
    deployment: { pending_operations?: { resource: { type: string } }[] };
  };
  const pending = (deployment.pending_operations ?? []).map(({ resource }) => resource.type);
  if (!pending.some((type) => type.startsWith("gcp:"))) return [];
  await lab.recover();
  return ["--refresh"];
}

/** The names of the Commands that an `up` would run, in the order of the preview. */
async function changedCommands(lab: Lab, flags: readonly string[]): Promise<string[]> {
  const { stdout } = await lab.must("pulumi", "preview", "--json", "--non-interactive", ...flags);
  const { steps = [] } = JSON.parse(stdout) as { steps?: { op: string; urn: string }[] };
  const names = steps
    .filter(({ op, urn }) => /create|update|replace/.test(op) && urn.includes("command:remote:Command::"))
    .map(({ urn }) => urn.split("::").at(-1) ?? "");
  return [...new Set(names)];
}

/** A table of the points, for the log of a soak run. */
function killTable(change: string, points: readonly KillPoint[]): string {
  const killed = points.filter(({ isKilled }) => isKilled).length;
  const rows = [...new Set(points.map(({ command }) => command))].map((command) => {
    const cells = points
      .filter((point) => point.command === command)
      .map(({ moment, isKilled }) => `${moment}: ${isKilled ? "killed" : "-"}`.padEnd(20));
    return `  ${command.padEnd(20)} ${cells.join("")}`.trimEnd();
  });
  return [`${change}: killed at ${killed} of ${points.length} points`, ...rows, ""].join("\n");
}
