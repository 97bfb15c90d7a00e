import type { ControllerPlan } from "../../core/plan/controllerPlan";
import type { Plan } from "../../core/plan/plan";

/**
 * The order in which a run changes controllers. Together with remote/cluster/stop_rule.py, it keeps this promise: the
 * program never takes a member down while another is down, and never deletes the last copy of the data without consent.
 * docs/operate/how-up-works.md#limits lists the limits, and docs/adr/0006-one-vm-at-a-time.md has the reasons.
 *
 * The plan compares Google Cloud with the settings, but Pulumi compares its state with the final inputs and also obeys
 * flags. So the order does not trust the plan. Pulumi gets the running controllers one at a time in every run, and after
 * each one the program checks what happened to its VM. The plan only adds a health check before the first stop.
 */

/** The part of the plan that the rollout depends on. */
export interface RolloutPlan extends Pick<Plan, "hasDisks" | "isFounded" | "backupToRestore"> {
  readonly controllers: readonly PlannedController[];
}

export type PlannedController = Pick<
  ControllerPlan,
  "name" | "status" | "isMember" | "expectsStop" | "losesData" | "isUnfinished" | "lastBootstrapRun"
> & { readonly vm?: { readonly isStopped: boolean } | undefined };

/** What a controller says about its own member. `unknown` means that it did not answer. */
export interface MemberState {
  readonly state: "serving" | "stopped" | "no-quorum" | "unhealthy" | "unknown";
  /** Null if its data disk is not mounted. */
  readonly hasData: boolean | null;
  /** Its member has been healthy at some time. */
  readonly hasServed: boolean;
}

/** What the rollout can do with one controller. A step that cannot continue fails the run and never returns. */
export interface ControllerSteps {
  /** Hands its addresses, data disk and VM to Pulumi, once. Returns whether the VM was stopped or replaced. */
  applyVm(): Promise<boolean>;
  /**
   * Waits until `install` and `bootstrap` have finished. They follow the VM by themselves. Returns whether they have
   * run since the last successful `up`, in this run or in one that failed.
   */
  bootstrapped(): Promise<boolean>;
  /** Hands `converge` to Pulumi, and waits for it. Pulumi runs it at most once, and only if its inputs have changed. */
  converge(): Promise<void>;
  memberState(): Promise<MemberState>;
  /** The same, after waiting until the member serves or clearly cannot. A VM is RUNNING long before its etcd is. */
  settledState(): Promise<MemberState>;
  /** Waits in the same way, and returns false if the member has failed to come back. If `required`, the run ends then. */
  waitUntilServing(required: boolean): Promise<boolean>;
  /** Asks the stop rule. After it returns, this run holds the lock until it releases it. */
  requirePermissionToStop(): Promise<void>;
  releaseLock(): Promise<void>;
}

/** What the rollout can do with the cluster as a whole. */
export interface ClusterSteps {
  readonly controllers: readonly ControllerSteps[];
  /** Why the VMs must not all change at once for a restore. Empty if etcd is stopped on every controller. */
  restoreBlockers(): Promise<readonly string[]>;
  refuse(reasons: readonly string[]): Promise<never>;
}

type RolloutTarget = PlannedController & { readonly steps: ControllerSteps };
/** `member` is undefined if the controller was not asked. */
type TargetWithState = RolloutTarget & { readonly member?: MemberState };

/** Applies the changes of an `up` to all controllers, in a safe order. */
export async function rollOut(plan: RolloutPlan, cluster: ClusterSteps): Promise<void> {
  const all = targetsOf(plan, cluster);
  const isRolling = plan.hasDisks && !plan.backupToRestore && (plan.isFounded || (await looksFounded(all)));
  if (isRolling) await applyOneAtATime(all, plan);
  else if (plan.hasDisks && plan.backupToRestore) await applyForRestore(all, cluster);
  else await applyWhileNoneServes(all);
  // Every controller has the new release and certificates before the first member restarts for them. Founders, expired
  // certificates and a failed upgrade also need every bootstrap before any member can become healthy.
  const haveRun = await Promise.all(all.map(({ steps }) => steps.bootstrapped()));
  // A member only restarts after its bootstrap has run. Otherwise the order does not matter, and no SSH is needed.
  const mayRestart = isRolling && haveRun.includes(true);
  for (const { steps } of mayRestart ? byUrgency(await withMemberStates(all)) : all) await steps.converge();
}

/** Whether the disks may have data that clients have written. This only asks the controllers, and changes no VM. */
export async function restoreMayLoseData(plan: RolloutPlan, cluster: ClusterSteps): Promise<boolean> {
  // A restore replaces the data on every disk, so no VM may be started in order to ask it.
  const all = targetsOf(plan, cluster).map((one) => ({ ...one, losesData: true }));
  return plan.hasDisks && (plan.isFounded || (await looksFounded(all)));
}

function targetsOf(plan: RolloutPlan, cluster: ClusterSteps): RolloutTarget[] {
  return plan.controllers.map((one, index) => ({
    ...one,
    steps: cluster.controllers[index] as ControllerSteps,
  }));
}

/**
 * False if a first `up` failed before any member served clients, so that there is no availability to protect. The
 * outputs cannot tell, because a stack may have lost them.
 */
async function looksFounded(all: readonly RolloutTarget[]): Promise<boolean> {
  if ((await withMemberStates(all)).some(mayHaveServed)) return true;
  // Before a disk is deleted as a leftover, the controllers that keep theirs are started, so that they can be asked too.
  const unasked = all.filter(startsFirst);
  if (unasked.length === 0 || !all.some(({ losesData }) => losesData)) return false;
  await applyTogether(unasked);
  return (await afterBoot(unasked)).some(mayHaveServed);
}

/** A running VM that does not answer may be serving. A stopped VM or an unmounted disk may have data. */
function mayHaveServed({ vm, member, losesData }: TargetWithState): boolean {
  const mayHaveData = vm?.isStopped === true || member?.hasData === null;
  return member?.hasServed || member?.state === "unknown" || (losesData && mayHaveData);
}

/** Its VM does not run and its disk stays, so applying it cannot take anything away. */
function startsFirst({ status, losesData }: RolloutTarget): boolean {
  return status !== "running" && !losesData;
}

async function applyWhileNoneServes(all: readonly RolloutTarget[]): Promise<void> {
  await applyTogether(all);
  // Stopped VMs could not be asked, and may hold the quorum that another member needs in order to join.
  await afterBoot(all.filter(({ status }) => status === "stopped"));
}

async function applyOneAtATime(all: readonly RolloutTarget[], plan: RolloutPlan): Promise<void> {
  // VMs that do not run start together, because their members may need each other for a quorum.
  const notRunning = all.filter(startsFirst);
  // Once Pulumi has stopped one VM unexpectedly, it may do the same to each of the others. And once a member has failed
  // to come back, no other may stop unchecked.
  let mustAsk = await applyTogether(notRunning);
  // New controllers join at the end.
  const started = await afterBoot(notRunning.filter(({ status }) => status !== "new"));
  if (started.some(({ member }) => member?.state === "unknown")) mustAsk = true;
  // Controllers that have been applied, but whose members are not serving yet.
  let recovering = started.filter(needsRecovery);
  const others = all.filter((one) => !notRunning.includes(one));
  const queue = byUrgency(needsMemberStates(all, plan) ? await withMemberStates(others) : others);

  for (const controller of queue) {
    const { steps, status, member, expectsStop, losesData } = controller;
    // A recovering member may need the bootstrap of a controller that is down too, so waiting before such a controller
    // could deadlock. Wait there only if the stop rule is going to look at the other members.
    const needsOthers = (expectsStop || mustAsk) && (member?.state !== "stopped" || losesData);
    const waits = needsOthers || !isDown(controller);
    if (waits && !(await recover(recovering.splice(0)))) mustAsk = true;

    const asks = expectsStop || mustAsk;
    if (asks) await steps.requirePermissionToStop();
    // A controller in the queue that is not running gets a new disk, and so a new VM.
    if ((await steps.applyVm()) || status !== "running") {
      mustAsk = true;
      // Less urgent members stay behind, because they may need this one or a later one for a quorum.
      const earlier = recovering.filter((one) => placeInQueue(one) <= placeInQueue(controller));
      recovering = recovering.filter((one) => !earlier.includes(one));
      // Another member that has to restart would wait for this lock in vain. The stop that it covered has happened.
      if (asks && earlier.length > 0) await steps.releaseLock();
      await recover([...earlier, controller], controller);
    } else if (needsRecovery(controller)) recovering.push(controller);
    if (asks) await steps.releaseLock();
  }
}

/** A run without changes opens no SSH connection. */
function needsMemberStates(all: readonly RolloutTarget[], plan: RolloutPlan): boolean {
  return (
    !plan.isFounded ||
    all.some((one) => one.expectsStop || one.isUnfinished || ["stopped", "missing"].includes(one.status))
  );
}

function withMemberStates(controllers: readonly RolloutTarget[]): Promise<TargetWithState[]> {
  return Promise.all(controllers.map(async (one) => ({ ...one, member: await one.steps.memberState() })));
}

/** Waits for VMs that this run has started. Until their members are up, the others may look as if they were down. */
async function afterBoot(controllers: readonly RolloutTarget[]): Promise<TargetWithState[]> {
  await Promise.all(controllers.map(({ steps }) => steps.bootstrapped()));
  return Promise.all(controllers.map(async (one) => ({ ...one, member: await one.steps.settledState() })));
}

/** A controller that was not asked, or did not answer, may be serving. */
function isDown({ member }: TargetWithState): boolean {
  return member !== undefined && member.state !== "serving" && member.state !== "unknown";
}

function isWaitingToJoin({ isMember, member }: TargetWithState): boolean {
  return !isMember && member?.hasData === false;
}

function needsRecovery(controller: TargetWithState): boolean {
  return isDown(controller) && !isWaitingToJoin(controller);
}

/** Members that are down go first, because no other may stop before they are back. */
function byUrgency(controllers: readonly TargetWithState[]): TargetWithState[] {
  return controllers.toSorted((a, b) => placeInQueue(a) - placeInQueue(b));
}

function placeInQueue(controller: TargetWithState): number {
  const { state = "serving", hasData } = controller.member ?? {};
  if (isWaitingToJoin(controller)) return 6;
  // A member without data can only join once the others are healthy. One without a quorum only lacks the others.
  return { stopped: hasData === false ? 2 : 0, unhealthy: 1, "no-quorum": 3, unknown: 4, serving: 5 }[state];
}

/**
 * Brings these controllers' members back, and returns whether all of them serve.
 *
 * @param stopped the controller whose VM this run has just stopped or replaced.
 */
async function recover(controllers: readonly TargetWithState[], stopped?: TargetWithState): Promise<boolean> {
  await Promise.all(controllers.map(({ steps }) => steps.bootstrapped()));
  for (const { steps } of byUrgency(controllers)) await steps.converge();
  // Pulumi skips `converge` if its inputs are unchanged, so that it has finished says nothing about the member.
  let areServing = true;
  for (const controller of controllers) {
    const { steps, status } = controller;
    const hasBooted = controller === stopped || status !== "running";
    const isServing = hasBooted
      ? await steps.waitUntilServing(controller === stopped && !isDown(controller))
      : (await steps.memberState()).state === "serving";
    areServing &&= isServing;
  }
  return areServing;
}

/** No member starts before every controller has the backup, so waiting for each member in turn would deadlock. */
async function applyForRestore(all: readonly RolloutTarget[], cluster: ClusterSteps): Promise<void> {
  const blockers = await cluster.restoreBlockers();
  if (blockers.length === 0) {
    await applyTogether(all);
    return;
  }
  // etcd may be running because an interrupted restore got that far. It can finish as long as no running VM stops.
  const running = all.filter(({ status }) => status === "running");
  if (running.some(({ expectsStop }) => expectsStop)) await cluster.refuse(blockers);
  for (const { steps } of running) if (await steps.applyVm()) await cluster.refuse(blockers);
  await applyTogether(all.filter((one) => !running.includes(one)));
}

/** Returns whether Pulumi stopped or replaced any of the VMs. */
async function applyTogether(controllers: readonly RolloutTarget[]): Promise<boolean> {
  const stopped = await Promise.all(controllers.map(({ steps }) => steps.applyVm()));
  return stopped.includes(true);
}
