import { addressOf, controllers } from "./cluster.ts";
import { type Fault, repair, untilPeersAreReconnected } from "./faults.ts";
import type { Lab } from "./lab.ts";

/** A change that can be repeated any number of times. */
export interface Change {
  readonly name: string;
  /** Declares a new variant of the change, and returns a description of it. */
  declare(round: number, fault: Fault): Promise<string>;
  /**
   * Whether it deletes a member's data. Three members need two data directories for a quorum, so such a change must
   * finish before a fault deletes another member's data.
   */
  readonly takesData?: true;
  readonly flags?: readonly string[];
}

/** The result of injecting a fault into a change. */
export interface Encounter {
  readonly fault: string;
  readonly declared: string;
  readonly during: string;
  readonly victim: string;
  /** `done`, or what the failed run said about the victim. Undefined if it failed without naming the victim. */
  readonly outcome: string | undefined;
}

/**
 * Runs a change once for each fault. As soon as a member's turn begins, the fault hits the next controller in the
 * rollout. If the fault stops the change, it resumes with the next fault. If the change finishes, it is declared again.
 *
 * @throws Error at the end, with the output of every run that failed without naming the faulty controller; or
 * immediately if a member stays unhealthy after its fault has ended.
 */
export async function meetEveryFault(
  lab: Lab,
  change: Change,
  faults: readonly Fault[],
  hosts: () => Promise<readonly string[]>,
): Promise<Encounter[]> {
  const encounters: Encounter[] = [];
  const unexplained: string[] = [];
  let round = 0;
  let isDone = true;
  let declared = "";
  let settingsBefore = lab.settings();
  for (const fault of faults) {
    // `pulumi up` can repair the next victim only if the other members have a quorum without it.
    if (fault.needsUp) await untilPeersAreReconnected(lab, await hosts());
    if (!isDone && change.takesData && fault.takesData) {
      await lab.mustUp({}, ...(change.flags ?? []));
      isDone = true;
    }
    let encounter: Encounter | undefined;
    // A change that was stopped at its very end may have nothing left to do. In that case, declare it again.
    for (let attempt = 0; !encounter && attempt < 3; attempt++) {
      if (isDone) {
        settingsBefore = lab.settings();
        declared = await change.declare(round++, fault);
      }
      const result = await injectFault(lab, change, fault, await hosts(), settingsBefore);
      if (!result) {
        isDone = true;
        continue;
      }
      encounter = { ...result.encounter, declared };
      if (encounter.outcome === undefined)
        unexplained.push(`${row(change.name, encounter)}\n${result.output}`);
      isDone = encounter.outcome === "done";
    }
    if (!encounter) throw new Error(`${change.name} never reached a member`);
    encounters.push(encounter);
    process.stderr.write(`${row(change.name, encounter)}\n`);
  }
  if (unexplained.length > 0)
    throw new Error(`these runs failed without naming the victim:\n${unexplained.join("\n")}`);
  return encounters;
}

async function injectFault(
  lab: Lab,
  { name, flags = [] }: Change,
  fault: Fault,
  hosts: readonly string[],
  settingsBefore: string,
): Promise<{ readonly encounter: Omit<Encounter, "declared">; readonly output: string } | undefined> {
  const running = lab.startUp(...flags);
  const turn = await running.shows(
    (output) => /member-(\d+)-converge (?:creating|updating|replacing)/.exec(output)?.[1],
  );
  if (turn === undefined) {
    const { status, output } = await running.ended;
    if (status === 0) return undefined;
    throw new Error(`${name} failed before any fault:\n${output}`);
  }
  const victim = hosts[(hosts.indexOf(`controller-${turn}`) + 1) % hosts.length] ?? "controller-0";
  await fault.strike(lab, victim);
  const { status, output } = await running.ended;
  const outcome = status === 0 ? "done" : reasonOf(output, victim);
  await repair(lab, victim, fault, settingsBefore);
  return { encounter: { fault: fault.name, during: `member-${turn}-converge`, victim, outcome }, output };
}

/** Returns the line in which a failed run names the victim, if there is one. */
function reasonOf(output: string, victim: string): string | undefined {
  const address = addressOf(victim);
  const lines = output.split("\n").filter((line) => line.includes(victim) || line.includes(address));
  return (
    lines
      .filter((line) => /ERROR|not healthy|not running|dial tcp|does not answer|CA_STILL_USED/.test(line))
      // The health summary lists every other member, so it counts only if it reports the victim as unhealthy.
      .filter((line) => !line.includes("other members: ") || line.includes(`${address}:2379 not healthy`))
      .at(-1)
      ?.trim()
  );
}

function row(change: string, { fault, declared, during, victim, outcome }: Encounter): string {
  return `  ${change} (${declared}), ${during}, ${victim} ${fault}: ${outcome ?? "VICTIM NOT NAMED"}`;
}

/** Returns the stack's current controllers. */
export async function presentControllers(lab: Lab): Promise<string[]> {
  return controllers(((await lab.outputs()).endpoints as string[]).length);
}
