import type { ControllerClient } from "../../client/controller.ts";
import { describeReason } from "../../client/errors.ts";
import type { AnswerTo, Reason, Verdict } from "../../client/requests.ts";
import { LOCK_NOT_RELEASED, releaseStopLock } from "../../client/stopLock.ts";
import { listed, RUN_PROGRAM_ADVICE } from "../../core/plan/messages.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import type { MemberState } from "./queue.ts";
import type { ClusterSteps, ControllerSteps, PlannedController, RolloutPlan } from "./rollout.ts";

// The steps of components/rollout/rollout.ts: whom they ask, how long they wait, and when they fail the run. They reach Pulumi,
// SSH and the clock only through a driver, so that the simulation in tests/simulation can run them too.

/** Long enough to wait out the lock of a run that was killed: see remote/cluster/stop_lock.py. */
const LOCK_WAIT_MS = 300_000;
/** A quarter of the lock's lease, so that it survives a few failed attempts. */
const RENEW_EVERY_MS = 30_000;
/** How long a member may take to serve again once its VM answers. */
const RECOVERY_MS = 300_000;
const UNKNOWN: MemberState = { state: "unknown", hasData: false, hasServed: false };

const UNPREDICTED_ADVICE =
  "The settings do not call for a stop, but a flag, a transform or Pulumi's state may, and the program cannot see those.";
/** The phases give the same advice: see remote/cluster/blockers.py. */
const MEMBER_DOWN_ADVICE =
  `For a member that is down, \`${toolCommand("status")}\` prints the fix. If this run removes that member or ` +
  "replaces its data disk, first go back to the settings that keep it, and run `pulumi up --refresh`.";
const UNFOUNDED_ADVICE =
  "If this cluster has never served clients, delete its VMs in Google Cloud, which keeps their data disks, and run `pulumi up --refresh`.";

/**
 * What has happened to a VM since it was observed.
 *
 * - `not-started`: it is not running, although Pulumi's state has a `desiredStatus` for it.
 * - `not-running`: it is not running, and the state has none, as when `--target` has skipped it.
 * - `left-out`: `--target` kept Pulumi from creating it. Only older versions of Pulumi get here: newer ones fail first.
 */
export type VmOutcome = "untouched" | "restarted" | "not-started" | "not-running" | "left-out";

/** One controller's resources and its SSH connection. A resource that fails ends the run. */
export interface ControllerDriver {
  readonly client: Pick<ControllerClient, "ask">;
  /** Waits for everything but its turn that Pulumi needs before it can change the VM. */
  inputsResolved(): Promise<void>;
  /** Hands its addresses, data disk and VM to Pulumi, and waits for them. */
  applyVm(): Promise<VmOutcome>;
  /** Waits for `bootstrap`, and returns the ID of its last run. */
  bootstrapped(): Promise<string>;
  converge(): Promise<void>;
  /** Sleeps between two attempts. */
  pause(): Promise<void>;
  log(level: "info" | "warn", message: string): void;
}

/** Everything outside the program that the steps use. components/rollout/liveSteps.ts has the real one. */
export interface Driver {
  readonly controllers: readonly ControllerDriver[];
  /** Tells this run's lock from that of another run. */
  readonly runId: string;
  /** How long a VM may take to answer over SSH after it has started. */
  readonly bootLimitMs: number;
  /** In milliseconds. */
  now(): number;
  /** Runs a task again and again in the background. The returned function ends that, and waits for the last round. */
  repeat(everyMs: number, task: () => Promise<void>): () => Promise<void>;
  /** Ends the run. */
  fail(message: string): Promise<never>;
  /** Lets the run go on, and makes it fail after its last phase. */
  failAtEnd(message: string): void;
}

/** The steps that concern the whole cluster. */
export class DrivenCluster implements ClusterSteps {
  readonly plan: RolloutPlan;
  readonly driver: Driver;
  readonly controllers: readonly DrivenController[];

  constructor(plan: RolloutPlan, driver: Driver) {
    this.plan = plan;
    this.driver = driver;
    this.controllers = plan.controllers.map(
      (own, index) => new DrivenController(own, driver.controllers[index] as ControllerDriver, this),
    );
  }

  /** What the data disks of the running controllers record about restores, by name. Those that do not answer are left out. */
  async restoreStates(): Promise<ReadonlyMap<string, AnswerTo<"restore-state">>> {
    const running = this.controllers.filter(({ isRunning }) => isRunning);
    const answers = await Promise.allSettled(
      running.map(async ({ name, driver }) => [name, await driver.client.ask("restore-state")] as const),
    );
    return new Map(answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : [])));
  }

  async restoreBlockers(): Promise<readonly string[]> {
    const running = this.controllers.filter(({ isRunning }) => isRunning);
    if (running.length === 0) return [];
    return (await firstVerdict(running, (client) => client.ask("may-restore"))).reasons.map(describeReason);
  }

  refuse(reasons: readonly string[]): Promise<never> {
    return this.driver.fail(
      listed("a restore needs etcd stopped on every controller, so no further VM was touched:", reasons),
    );
  }
}

class DrivenController implements ControllerSteps {
  private readonly plan: PlannedController;
  readonly driver: ControllerDriver;
  private readonly cluster: DrivenCluster;
  readonly name: string;
  /** Whether its VM is running, as far as this run knows. */
  isRunning: boolean;
  private applied: Promise<boolean> | undefined;
  private hasLock = false;
  private stopRenewing: (() => Promise<void>) | undefined;

  constructor(plan: PlannedController, driver: ControllerDriver, cluster: DrivenCluster) {
    this.plan = plan;
    this.driver = driver;
    this.cluster = cluster;
    this.name = plan.name;
    this.isRunning = plan.vm !== undefined && !plan.vm.isStopped;
  }

  /** `converge` may restart the member under this lock: see remote/cluster/stopping.py. */
  private get holder(): string {
    return `pulumi-up/${this.name}/${this.cluster.driver.runId}`;
  }

  applyVm(): Promise<boolean> {
    this.applied ??= this.apply();
    return this.applied;
  }

  private async apply(): Promise<boolean> {
    const { name, status, vm } = this.plan;
    // If the state still has what is gone, the provider can end the run with a bare 404, so the advice comes first.
    if (this.cluster.plan.hasDisks && (status === "missing" || status === "new")) {
      const advice = "If it is still missing afterwards, run `pulumi up --refresh`";
      this.driver.log(
        "info",
        `${name}: its ${vm ? "data disk" : "VM"} did not exist when this run began. ${advice}`,
      );
    }
    const outcome = await this.driver.applyVm();
    if (outcome === "not-running" || outcome === "not-started") {
      const advice = "run `pulumi up --refresh` to start it";
      if (this.isRunning)
        await this.fail(`${name}: its VM is not running any more, so no further VM was touched; ${advice}`);
      const message = `${name}: its VM is still stopped; ${advice}`;
      if (outcome === "not-started") this.cluster.driver.failAtEnd(`${message}. ${RUN_PROGRAM_ADVICE}`);
      else this.driver.log("warn", message);
    }
    this.isRunning = outcome === "untouched" || outcome === "restarted";
    return outcome === "restarted";
  }

  async bootstrapped(): Promise<boolean> {
    return (await this.driver.bootstrapped()) !== this.plan.lastBootstrapRun;
  }

  converge(): Promise<void> {
    return this.driver.converge();
  }

  async memberState(): Promise<MemberState> {
    if (!this.isRunning) return { ...UNKNOWN, state: "stopped" };
    return this.driver.client.ask("member-state").catch(() => UNKNOWN);
  }

  async settledState(): Promise<MemberState> {
    if (!this.isRunning) return this.memberState();
    const member = await this.settle();
    return member instanceof Error ? UNKNOWN : member;
  }

  async waitUntilServing(required: boolean): Promise<boolean> {
    // A targeted run has to work during an outage, so a VM that Pulumi has not started does not end the run here.
    if (!this.isRunning) return true;
    const member = await this.settle();
    const problem = problemOf(member);
    if (problem === undefined) return (member as MemberState).state === "serving";
    const state = member instanceof Error ? "could not be reached" : "is not serving";
    const message = `${this.name}: SELF_UNHEALTHY: its member ${state} after its VM started: ${problem}`;
    if (required) await this.fail(`${message}. No further VM was touched: docs/operate/incidents.md`);
    this.driver.log("warn", message);
    return false;
  }

  /** Polls until the member serves, cannot serve for lack of data or of a quorum, or has had enough time. */
  private async settle(): Promise<MemberState | Error> {
    let deadline = this.now() + this.cluster.driver.bootLimitMs;
    let hasAnswered = false;
    for (;;) {
      const member = await this.driver.client.ask("member-state").catch((error: Error) => error);
      if (!(member instanceof Error)) {
        if (member.state === "serving" || member.state === "no-quorum" || !member.hasData) return member;
        if (!hasAnswered) deadline = this.now() + RECOVERY_MS;
        hasAnswered = true;
      }
      if (this.now() >= deadline) return member;
      await this.driver.pause();
    }
  }

  async requirePermissionToStop(): Promise<void> {
    // The user has agreed to delete this disk, and there is no other member to ask.
    if (this.cluster.controllers.length === 1 && !this.isRunning) return;
    // The answer would be out of date by the time that a slow input has resolved.
    await this.driver.inputsResolved();
    // Normally ask the controller itself first, because only it can tell that its etcd is already stopped. If its disk
    // will be deleted, ask the others first, because only they can confirm that they have the data.
    const self = this.isRunning ? [this] : [];
    const asked = this.plan.losesData ? [...this.runningPeers, ...self] : [...self, ...this.runningPeers];
    const { losesData: deletesData, expectsStop } = this.plan;
    const stop = { target: this.name, holder: this.holder, deletesData, expectsStop };
    const ask = () => firstVerdict(asked, (client) => client.ask("may-stop", stop));
    const deadline = this.now() + LOCK_WAIT_MS;
    let verdict = await ask();
    if (verdict.answer === "wait")
      this.driver.log("info", `waiting: ${verdict.reasons.map(describeReason)[0]}`);
    while (verdict.answer === "wait" && this.now() < deadline) {
      await this.driver.pause();
      verdict = await ask();
    }
    if (verdict.answer !== "yes") await this.fail(this.refusal(verdict));
    if (verdict.warning) this.driver.log("warn", verdict.warning);
    this.hasLock = "hasLock" in verdict && verdict.hasLock;
    this.stopRenewing = this.cluster.driver.repeat(RENEW_EVERY_MS, () => this.renewLock());
  }

  private refusal({ reasons }: Verdict): string {
    const advice = [
      this.plan.expectsStop ? "" : UNPREDICTED_ADVICE,
      "Fix this, and run `pulumi up` again: docs/operate/error-codes.md",
      MEMBER_DOWN_ADVICE,
      this.cluster.plan.isFounded ? "" : UNFOUNDED_ADVICE,
    ];
    const title = `${this.name} cannot be stopped safely now, so no further VM was touched:`;
    return listed(title, reasons.map(describeReason), ...advice.filter(Boolean));
  }

  /** Asks another controller, because this one is about to stop. If none answers, the next attempt may succeed. */
  private async renewLock(): Promise<void> {
    for (const { driver } of this.runningPeers) {
      const answer = await driver.client.ask("renew-lock", { holder: this.holder }).catch(() => undefined);
      if (!answer) continue;
      // A renewal also takes a lock that is free.
      this.hasLock = true;
      return;
    }
  }

  /** This controller's VM may still be booting, so the others are asked too. */
  async releaseLock(): Promise<void> {
    await this.stopRenewing?.();
    // Without a quorum, the run has gone ahead without the lock. A renewal that timed out may still have taken it,
    // which is worth one attempt, but no warning.
    const clients = [this, ...(this.hasLock ? this.runningPeers : [])].map(({ driver }) => driver.client);
    const isReleased = await releaseStopLock(this.holder, clients);
    if (this.hasLock && !isReleased) this.driver.log("warn", LOCK_NOT_RELEASED);
    this.hasLock = false;
  }

  private get runningPeers(): DrivenController[] {
    return this.cluster.controllers.filter((other) => other !== this && other.isRunning);
  }

  private now(): number {
    return this.cluster.driver.now();
  }

  private fail(message: string): Promise<never> {
    return this.cluster.driver.fail(message);
  }
}

/** The verdict of the first controller that answers. If none does, the answer is no. */
async function firstVerdict<Answer extends Verdict>(
  controllers: readonly DrivenController[],
  ask: (client: ControllerDriver["client"]) => Promise<Answer>,
): Promise<Answer | Verdict> {
  const reasons: Reason[] =
    controllers.length === 0 ? [{ code: "NO_QUORUM", message: "no other controller is running" }] : [];
  for (const { name, driver } of controllers) {
    try {
      return await ask(driver.client);
    } catch (error) {
      reasons.push({
        code: "VM_NOT_REACHED",
        message: `${name} did not answer over SSH: ${(error as Error).message}`,
      });
    }
  }
  return { answer: "no", reasons, warning: "" };
}

/** Why a member does not serve. A missing quorum is no fault of its own: the stop rule protects those that still run. */
function problemOf(member: MemberState | Error): string | undefined {
  if (member instanceof Error) return `SSH failed: ${member.message}`;
  if (member.state === "serving" || member.state === "no-quorum") return undefined;
  if (member.hasData) return `etcd is ${member.state}`;
  const found = member.hasData === null ? "its data disk is not mounted" : "it has no data";
  return `${found}, or --target or --exclude left out the commands that set it up`;
}
