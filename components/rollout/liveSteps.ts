import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { type ControllerClient, SshController } from "../../client/controller.ts";
import { initialCluster } from "../../core/etcd/topology.ts";
import type { ControllerPlan } from "../../core/plan/controllerPlan.ts";
import { STOPPED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import type { Settings } from "../../core/settings/index.ts";
import { endRun, failAtEnd } from "../engine/endRun.ts";
import { outputsInState } from "../engine/outputsInState.ts";
import { endForUnknown } from "../engine/requireCreated.ts";
import { settled } from "../engine/settled.ts";
import type { Turn } from "../engine/turn.ts";
import { bootstrapRunOf } from "../outputs/runRecord.ts";
import { lookUpVm } from "../planning/observe.ts";
import { PER_DIAL_S } from "../resources/connection.ts";
import type { ControllerVm } from "../resources/controllerVm.ts";
import type { MemberNode } from "../resources/memberNode.ts";
import { VmAccess } from "../resources/vmAccess.ts";
import type { ControllerDriver, Driver, VmOutcome } from "./controllerSteps.ts";
import { type VmWatch, watchVm } from "./vmBoots.ts";

const PAUSE_MS = 2_000;

/** One controller's resources, and the turns that hold them back. */
export interface ControllerParts {
  readonly vm: ControllerVm;
  readonly member: MemberNode;
  readonly vmTurn: Turn;
  readonly convergeTurn: Turn;
}

/** The parts of the cluster that the steps use. */
export interface ClusterParts {
  readonly settings: Settings;
  readonly plan: Plan;
  readonly controllers: readonly ControllerParts[];
  /** The steps record here what they are waiting for, so that a run that stalls can say where. */
  readonly waits: Set<string>;
}

/** Carries out the steps of components/rollout/controllerSteps.ts through Pulumi, Google Cloud and SSH. */
export function liveDriver(cluster: ClusterParts): Driver & { assumesRestarts(): Promise<boolean> } {
  const { settings, plan } = cluster;
  const controllers = cluster.controllers.map(
    (own, index) => new LiveController(own, plan.controllers[index] as ControllerPlan, cluster),
  );
  return {
    controllers,
    async assumesRestarts() {
      const watches = await Promise.all(controllers.map(({ watch }) => watch));
      return watches.some((watch) => watch?.assumesRestart);
    },
    runId: randomBytes(4).toString("hex"),
    bootLimitMs: settings.sshDialErrorLimit * PER_DIAL_S * 1000,
    now: () => Date.now(),
    repeat,
    fail,
    failAtEnd,
  };
}

class LiveController implements ControllerDriver {
  private readonly parts: ControllerParts;
  private readonly plan: ControllerPlan;
  private readonly cluster: ClusterParts;
  readonly client: ControllerClient;
  private readonly name: string;
  private isApplied = false;
  /** Read before any VM is handed to Pulumi, so that all controllers ask Google at the same time. */
  readonly watch: Promise<VmWatch> | undefined;

  constructor(parts: ControllerParts, plan: ControllerPlan, cluster: ClusterParts) {
    this.parts = parts;
    this.plan = plan;
    this.cluster = cluster;
    const { settings, controllers } = cluster;
    const members = initialCluster(controllers.map(({ vm }) => vm.controller));
    this.name = plan.name;
    this.client = new SshController({ name: plan.name, version: settings.etcdVersion, members }, () =>
      this.access(),
    );
    this.watch = plan.vm && watchVm(plan.name, plan.vm, parts.vm.controller.zone, parts.vm);
  }

  async inputsResolved(): Promise<void> {
    await this.waitFor("the inputs of its VM", Promise.all([this.watch, this.parts.vm.inputsResolved()]));
  }

  async applyVm(): Promise<VmOutcome> {
    const { vm, vmTurn } = this.parts;
    const watch = await this.watch;
    await VmAccess.of(vm).dropOldKey();
    vmTurn.begin();
    const instanceId = await this.succeeded(vm.instanceId, "VM");
    const outcome = (await watch?.outcome()) ?? "untouched";
    this.isApplied = true;
    if (instanceId === undefined) return "left-out";
    if (outcome === "restarted" && !watch?.assumesRestart)
      await VmAccess.of(vm).waitForLogin(instanceId, { hasRestarted: true });
    const wasToRun = outcome === "not-running" && (await outputsInState(vm.instance)).desiredStatus;
    return wasToRun ? "not-started" : outcome;
  }

  async bootstrapped(): Promise<string> {
    return (await this.succeeded(bootstrapRunOf(this.parts.member), "bootstrap phase")) ?? "";
  }

  async converge(): Promise<void> {
    this.parts.convergeTurn.begin();
    await this.succeeded(this.parts.member.convergeCommand.stdout, "converge phase");
  }

  log(level: "info" | "warn", message: string): void {
    void pulumi.log[level](message, this.parts.vm);
  }

  pause(): Promise<void> {
    return sleep(PAUSE_MS);
  }

  private waitFor<T>(what: string, result: Promise<T>): Promise<T> {
    const wait = `${this.name} (waiting for ${what})`;
    this.cluster.waits.add(wait);
    return result.finally(() => this.cluster.waits.delete(wait));
  }

  /**
   * Waits for an output, and fails the run if it is unknown. That is the only sign of a failure under
   * `--continue-on-error`.
   *
   * @returns undefined for a resource that `--target` kept an older version of Pulumi from creating.
   */
  private async succeeded(output: pulumi.Output<string>, what: string): Promise<string | undefined> {
    const { isKnown, value } = await this.waitFor(`its ${what}`, settled(output));
    return isKnown ? value : endForUnknown(`${this.name}'s ${what}`, "No further member was touched");
  }

  /** Until the VM has been applied, this uses the address that was observed at the start of the run. */
  private async access() {
    const { vm } = this.parts;
    const seen = this.isApplied ? await lookUpVm(this.name, vm.controller.zone, vm) : this.plan.vm;
    return VmAccess.of(vm).to(seen);
  }
}

/** See {@link Driver.repeat}. Exported for its test. */
export function repeat(everyMs: number, task: () => Promise<void>): () => Promise<void> {
  let round: Promise<void> | undefined;
  const timer = setInterval(() => {
    round ??= task().finally(() => {
      round = undefined;
    });
  }, everyMs);
  // A run that has failed must be able to exit, which also lets its lock expire.
  timer.unref();
  return async () => {
    clearInterval(timer);
    await round;
  };
}

function fail(message: string): Promise<never> {
  return endRun(`${STOPPED_TITLE}\n${message}`);
}
