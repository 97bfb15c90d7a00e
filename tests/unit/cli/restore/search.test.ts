import { assess, type Health } from "../../../../cli/health/health.ts";
import { IS_SAMPLE } from "../../../sample.ts";
import { evidenceOf } from "../health/evidence.ts";
import { type Member, OWN_DATA } from "./member.ts";
import { Operator } from "./operator.ts";
import { NEW, OLD, World } from "./world.ts";

// At every step of a command, its process is killed or merely slow, a controller may fall silent, and a second operator
// runs a command from another checkout. Then comes one of the sequels, and a third operator does what `status` says.

const FORGOTTEN = "gs://bucket/20260101T000000Z-controller-0-3.5.33.db";

type Command = (operator: Operator) => Promise<void>;

/** Runs the command only up to a step, so that the other operator meets a restore that is under way. */
function until(step: string, command: Command): Command {
  return async (operator) => {
    operator.before = (call) => (operator.isKilled ||= call === step);
    await command(operator).catch(() => undefined);
  };
}

const restore: Command = (operator) => operator.restore(OLD);
const restoreOther: Command = (operator) => operator.restore(NEW, { ignoreSurvivors: true });
const resume: Command = (operator) => operator.restore();
const abort: Command = (operator) => operator.abort();
/** Runs `pulumi up` from a checkout in which `restoreFrom` was left behind. */
const upWith =
  (configured: string): Command =>
  (operator) =>
    Object.assign(operator, { configured }).up();
const nothing: Command = async () => undefined;

const SECOND_COMMANDS = Object.entries({
  nothing,
  "the same restore": restore,
  "another restore": restoreOther,
  "another restore, up to the stop": until("up", restoreOther),
  "--continue": resume,
  "--continue, up to the stop": until("up", resume),
  "--abort": abort,
  "pulumi up with another backup": upWith(FORGOTTEN),
});

const SEQUELS = [
  "the controller answers again",
  "the controller stays silent",
  "every member crashes",
  "the members are started by hand, and crash",
  "the other VMs are deleted",
] as const;

interface Scenario {
  /** What has happened before the first operator's command. */
  readonly earlier: Command;
  readonly first: Command;
  readonly hasOwnGrant: boolean;
}

interface Disturbance {
  readonly step: number;
  readonly isKilled: boolean;
  readonly silent: number | undefined;
  readonly second: Command;
  readonly sequel: (typeof SEQUELS)[number];
}

/** One run of a scenario, and the promises that it has broken. */
class Trial {
  private readonly scenario: Scenario;
  readonly world = new World({}, {}, {});
  readonly broken = new Set<string>();
  /** How many steps the first operator's command has taken. */
  steps = 0;
  /** Clients write as soon as the members have started. This counts those writes. */
  private writes = 0;
  private wasServing = true;
  private hasServedBackup = false;
  private lastError = "";

  constructor(scenario: Scenario) {
    this.scenario = scenario;
    this.world.canRead = scenario.hasOwnGrant;
  }

  async run(disturbance?: Disturbance): Promise<this> {
    const { world, scenario } = this;
    onOutput = (text) => this.checkOutput(text);
    await this.type(scenario.earlier);
    const first = new Operator(world);
    first.before = async () => {
      if (this.steps++ !== disturbance?.step) return;
      for (const [index, member] of world.members.entries()) member.isSilent = index === disturbance.silent;
      first.isKilled = disturbance.isKilled;
      if (!first.isKilled) await this.type(disturbance.second);
    };
    await this.type(scenario.first, first);
    if (disturbance?.isKilled) await this.type(disturbance.second);

    const sequel = disturbance?.sequel;
    if (sequel === "the controller stays silent") await this.withoutSilentController();
    const others = world.members.filter(({ isSilent }) => !isSilent);
    for (const member of world.members) member.isSilent = false;
    const isStartedByHand = sequel === "the members are started by hand, and crash";
    if (isStartedByHand) for (const member of world.members) member.startByHand();
    if (isStartedByHand || sequel === "every member crashes")
      return this.unrelatedOutage(world.members, (member) => (member.isRunning = false));
    if (sequel === "the other VMs are deleted")
      return this.unrelatedOutage(others, (member) => member.deleteVm());
    await this.followStatus();
    // The first operator's stack file may still name the backup.
    if (first.configured !== world.last)
      await this.type(abort, Object.assign(new Operator(world), { configured: first.configured }));
    if (!world.members.every(({ isRunning, marker }) => isRunning && !marker))
      this.broken.add("status did not lead to a serving cluster");
    if (scenario.hasOwnGrant && world.calls.includes("revoke"))
      this.broken.add("the user's grant was revoked");
    if (!scenario.hasOwnGrant && world.canRead) this.broken.add("the restore's grant was left behind");
    return this;
  }

  /** The operator deletes the VM only if the error says so. */
  private async withoutSilentController(): Promise<void> {
    const { world } = this;
    if (world.hasQuorum()) return;
    await this.followStatus();
    for (const [index, member] of world.members.entries())
      if (new RegExp(`^controller-${index} did not answer.*delete the VM`, "m").test(this.lastError))
        member.deleteVm();
    await this.followStatus();
    // Only the new VM shows that an abort has put the old data back there, and the error says to run the restore again.
    if (this.lastError.includes("not every controller has the data")) await this.followStatus();
    if (!world.hasQuorum()) this.broken.add("there was no way out without the silent controller");
  }

  /** The cluster has gone on serving its old data, whatever the restore has left behind, and now loses its quorum. */
  private async unrelatedOutage(victims: readonly Member[], fail: (member: Member) => void): Promise<this> {
    const { world } = this;
    if (!world.hasQuorum() || this.hasServedBackup) return this;
    victims.forEach(fail);
    const { findings } = await this.status();
    if (!findings.some(({ id }) => id === "no-quorum" || id === "vm-missing"))
      this.broken.add("a leftover marker hid an outage");
    const intact = world.members.filter(({ data }) => data === OWN_DATA);
    await this.type(upWith(OLD));
    if (intact.some(({ data }) => data !== OWN_DATA)) this.broken.add("pulumi up overwrote a survivor");
    const survivors = world.members.filter(({ data }) => data === OWN_DATA);
    await this.type(resume);
    if (survivors.some(({ data }) => data !== OWN_DATA)) this.broken.add("--continue overwrote a survivor");
    return this;
  }

  /** An operator confirms the loss of the writes up to the start of the command, and of no later ones. */
  private async type(command: Command, operator = new Operator(this.world)): Promise<void> {
    const confirmedWrites = this.writes;
    operator.after = (call) => {
      if (call.startsWith("restore phase") && this.writes > confirmedWrites)
        this.broken.add("a write was lost without a new confirmation");
      if (this.world.members.some(({ data }) => data === FORGOTTEN))
        this.broken.add("a backup that nobody had confirmed replaced the data");
      this.watchClients();
    };
    await command(operator).catch((error: Error) => {
      if (error instanceof TypeError) throw error;
      this.lastError = error.message;
    });
  }

  private watchClients(): void {
    const isServing = this.world.hasQuorum();
    if (isServing && !this.wasServing) this.writes++;
    this.wasServing = isServing;
    const served = new Set(this.world.members.filter(({ isRunning }) => isRunning).map(({ data }) => data));
    if (served.size > 1) this.broken.add("the members ran on different data");
    if (served.has(OWN_DATA) && this.hasServedBackup)
      this.broken.add("the old data came back after a restore");
    this.hasServedBackup ||= isServing && !served.has(OWN_DATA);
  }

  private checkOutput(text: string): void {
    const [, verdict, backup] = /^(Restored|Aborted the restore of) (\S+)/m.exec(text) ?? [];
    if (!verdict) return;
    const expected = verdict === "Restored" ? backup : OWN_DATA;
    // An abort warns about a controller that it has missed.
    const members = this.world.members.filter(({ isSilent, isRunning }) => isRunning || !isSilent);
    if (members.some(({ data }) => data !== expected))
      this.broken.add(`"${verdict}" was printed on other data`);
  }

  private async status(): Promise<Health> {
    const { members, machines, restore } = await new Operator(this.world).context({});
    return assess({ ...HEALTHY_CLUSTER, members, machines, restore });
  }

  private async followStatus(): Promise<void> {
    const { nextCommand = "" } = await this.status();
    if (nextCommand.endsWith("--continue")) await this.type(resume);
    if (nextCommand.endsWith("--abort")) await this.type(abort);
  }
}

const HEALTHY_CLUSTER = evidenceOf();
let onOutput: (text: string) => void;

// A spy on the real streams would record every line of thousands of commands.
jest.mock("../../../../cli/terminal", () => ({
  ...jest.requireActual("../../../../cli/terminal"),
  out: (text: string) => onOutput(text),
  progress: () => undefined,
  withProgress: (_step: string, work: Promise<unknown>) => work,
}));

// The clock stands still, so that the result does not depend on the machine's speed.
jest.useFakeTimers();

// Most commands end in a refusal, and Jest would map the stack of each one to its sources.
beforeEach(() => {
  jest.replaceProperty(Error, "stackTraceLimit", 0);
});
afterEach(() => jest.restoreAllMocks());

/** A prime, so that the smaller search does not fall into step with one of the loops. */
const SAMPLE_STEP = 17;
const EXTENT = IS_SAMPLE ? `a smaller search, of one disturbance in ${SAMPLE_STEP}` : "the whole search";

/** Returns the first example of each broken promise. */
async function search(scenario: Scenario): Promise<Record<string, string>> {
  const { steps } = await new Trial(scenario).run();
  expect(steps).toBeGreaterThan(8);
  const examples: Record<string, string> = {};
  // To keep the search short, the other sequels are tried with one kind of grant, and without a second restore.
  const sequelsAfter = (second: Command) =>
    !scenario.hasOwnGrant && [nothing, abort].includes(second) ? SEQUELS : SEQUELS.slice(0, 1);
  let trials = 0;
  for (let step = 0; step < steps; step++)
    for (const isKilled of [true, false])
      for (const silent of [undefined, 0, 1, 2])
        for (const [name, second] of SECOND_COMMANDS)
          for (const sequel of sequelsAfter(second)) {
            if (IS_SAMPLE && trials++ % SAMPLE_STEP !== 0) continue;
            const { broken, world } = await new Trial(scenario).run({
              step,
              isKilled,
              silent,
              second,
              sequel,
            });
            for (const promise of broken)
              examples[promise] ??=
                `${JSON.stringify({ step, isKilled, silent, name, sequel })}: ${world.calls.join(", ")}`;
          }
  return examples;
}

describe.each([false, true])("with a grant of the user's own: %s", (hasOwnGrant) => {
  test.each([
    ["a restore", nothing, restore],
    ["an abort", until("bootstrap phase 0", restore), abort],
  ])(
    `%s keeps its promises, whatever happens at any of its steps (${EXTENT})`,
    async (_, earlier, first) => {
      expect(await search({ earlier, first, hasOwnGrant })).toEqual({});
    },
    300_000,
  );
});
