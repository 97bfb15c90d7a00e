import type { ControllerPlan } from "../../core/plan/controllerPlan.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { byUrgency, compareUrgency, isDown, type MemberState, needsRecovery } from "./queue.ts";

/**
 * The order in which a run changes controllers. Together with remote/cluster/stop_rule.py, it keeps this promise: the
 * program never takes a member down while another is down, and never deletes the last copy of the data without consent.
 * docs/operate/security.md#limits-of-the-safety-checks lists the limits, and docs/adr/0006-one-vm-at-a-time.md has the reasons.
 *
 * The plan compares Google Cloud with the settings, but Pulumi compares its state with the final inputs and also obeys
 * flags. So the order does not trust the plan. Pulumi gets the running controllers one at a time in every run, and after
 * each one the program checks what happened to its VM. The plan only adds a health check before the first stop.
 */

/** The part of the plan that the rollout depends on. */
export interface RolloutPlan extends Pick<Plan, "hasDisks" | "isFounded" | "backupToRestore"> {
  readonly controllers: readonly PlannedController[];
  /** The run cannot see whether Pulumi restarts a VM, so it treats each one as restarted: components/rollout/vmBoots.ts. */
  readonly assumesRestarts?: boolean;
}

export type PlannedController = Pick<
  ControllerPlan,
  "name" | "status" | "isMember" | "expectsStop" | "losesData" | "isUnfinished" | "lastBootstrapRun"
> & { readonly vm?: { readonly isStopped: boolean } | undefined };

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
  const isRolling =
    plan.hasDisks &&
    !plan.backupToRestore &&
    (plan.isFounded || (await mayBeFounded(all)) || (await startVmsAndAskIfFounded(all)));
  if (isRolling) await applyOneAtATime(all, plan);
  else if (plan.hasDisks && plan.backupToRestore) await applyForRestore(all, cluster);
  else await applyWhileNoneServes(all);
  // Every controller has the new release and certificates before the first member restarts for them. Founders, expired
  // certificates and a failed upgrade also need every bootstrap before any member can become healthy.
  const haveRun = await Promise.all(all.map(({ steps }) => steps.bootstrapped()));
  // `converge` asks the same stop rule, on the controller, before it restarts etcd.
  // A member only restarts after its bootstrap has run. Otherwise the order does not matter, and no SSH is needed.
  const mayRestart = isRolling && haveRun.includes(true);
  for (const { steps } of mayRestart ? byUrgency(await withMemberStates(all)) : all) await steps.converge();
}

/** What the controllers that have had their turn mean for those that are still in the queue. */
interface Progress {
  /**
   * Which VMs need the stop rule's permission before Pulumi gets them.
   *
   * - `planned-stops`: only those that the plan expects to stop. A run starts like this, so that one without changes opens no
   *   SSH connection.
   * - `every-vm`: all of them, for the rest of the run. Once Pulumi has stopped one VM, it may do the same to each of the
   *   others, whatever the plan says. And once a member has failed to come back, no other may stop unchecked.
   */
  checks: "planned-stops" | "every-vm";
  /** Controllers that have had their turn, but whose members are not serving yet. */
  recovering: readonly TargetWithState[];
}

/**
 * The loop that keeps the promise. The VM of a serving member can only stop in step 3, and only one controller is ever in
 * that step. Before it, the stop rule has confirmed that every other member is healthy. After it, the run waits until this
 * member serves again.
 *
 * There are two exceptions. A member that is already down may go ahead while others are down too, because stopping it takes
 * nothing away. And the first stop that the plan has not predicted skips step 2, because it only shows in step 3.
 * If that stop is a replacement, a preview can see it: components/rollout/previewCheck.ts.
 */
async function applyOneAtATime(all: readonly RolloutTarget[], plan: RolloutPlan): Promise<void> {
  const progress = await startTogether(all.filter(startsFirst));
  for (const controller of await queueOf(all, plan)) {
    const { steps } = controller;

    // 1. Wait for the members that earlier turns have left down.
    if (waitsForRecovery(controller, progress)) await finishRecovery(progress);

    // 2. Ask the stop rule, which also takes the cluster's stop lock. A refusal ends the run.
    const holdsLock = needsPermission(controller, progress);
    if (holdsLock) await steps.requirePermissionToStop();

    // 3. Let Pulumi change the VM. A VM that is not running is only in the queue if a new disk is going to replace it.
    const isReplacedAnyway = controller.status !== "running";
    const hasStopped = (await steps.applyVm()) || isReplacedAnyway;

    // 4. Bring the member back. If it was serving before and fails to come back, the run ends.
    if (hasStopped) await recoverAfterStop(controller, progress, holdsLock);
    else if (needsRecovery(controller)) progress.recovering = [...progress.recovering, controller];

    // 5. Let other runs stop a member again. It does no harm if step 4 has released the lock already.
    if (holdsLock) await steps.releaseLock();
  }
}

/** Starts the VMs that do not run. They start together, because their members may need each other for a quorum. */
async function startTogether(notRunning: readonly RolloutTarget[]): Promise<Progress> {
  const hasStoppedAny = await applyTogether(notRunning);
  // New controllers only join at the end of the run, so there is no member to wait for.
  const started = await afterBoot(notRunning.filter(({ status }) => status !== "new"));
  const isAnySilent = started.some(({ member }) => member?.state === "unknown");
  return {
    checks: hasStoppedAny || isAnySilent ? "every-vm" : "planned-stops",
    recovering: started.filter(needsRecovery),
  };
}

/** The controllers that {@link startTogether} has left, in the order of their turns. */
async function queueOf(all: readonly RolloutTarget[], plan: RolloutPlan): Promise<TargetWithState[]> {
  const waiting = all.filter((one) => !startsFirst(one));
  return byUrgency(asksMembersFirst(plan) ? await withMemberStates(waiting) : waiting);
}

/** Without a sign of a change or a failure, the members are not asked, so that the run opens no SSH connection. */
export function asksMembersFirst({ isFounded, controllers, assumesRestarts }: RolloutPlan): boolean {
  return (
    !isFounded ||
    assumesRestarts ||
    controllers.some(
      (one) => one.expectsStop || one.isUnfinished || ["stopped", "missing"].includes(one.status),
    )
  );
}

function needsPermission({ expectsStop }: TargetWithState, { checks }: Progress): boolean {
  return expectsStop || checks === "every-vm";
}

/**
 * A controller whose member may be serving always waits. One whose member is down may hold what the recovering members
 * need for a quorum, so waiting could deadlock. It waits only if the stop rule is going to look at the other members.
 */
function waitsForRecovery(controller: TargetWithState, progress: Progress): boolean {
  if (!isDown(controller)) return true;
  // The stop rule lets a member that is already stopped through, unless its data is about to be deleted.
  const dependsOnOthers = controller.member?.state !== "stopped" || controller.losesData;
  return needsPermission(controller, progress) && dependsOnOthers;
}

/** A member that stays down does not end the run. The stop rule then decides about each later VM. */
async function finishRecovery(progress: Progress): Promise<void> {
  const areServing = await recover(progress.recovering);
  progress.recovering = [];
  if (!areServing) progress.checks = "every-vm";
}

/** Brings back the member whose VM has just stopped, together with the recovering members that are at least as urgent. */
async function recoverAfterStop(
  stopped: TargetWithState,
  progress: Progress,
  holdsLock: boolean,
): Promise<void> {
  progress.checks = "every-vm";
  // Less urgent members go on waiting, because they may need this one or a later one for a quorum.
  const earlier = progress.recovering.filter((one) => compareUrgency(one, stopped) <= 0);
  progress.recovering = progress.recovering.filter((one) => !earlier.includes(one));
  // The stop that the lock covered has happened. If one of those members has to restart, it needs the lock itself.
  if (holdsLock && earlier.length > 0) await stopped.steps.releaseLock();
  await recover([...earlier, stopped], stopped);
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
    // A VM that this run has started needs time to boot. Any other member has had its time.
    const hasBooted = controller === stopped || status !== "running";
    const wasTakenDown = controller === stopped && !isDown(controller);
    const isServing = hasBooted
      ? await steps.waitUntilServing(wasTakenDown)
      : (await steps.memberState()).state === "serving";
    areServing &&= isServing;
  }
  return areServing;
}

/** Whether the disks may have data that clients have written. This only asks the controllers, and changes no VM. */
export async function restoreMayLoseData(plan: RolloutPlan, cluster: ClusterSteps): Promise<boolean> {
  if (!plan.hasDisks) return false;
  if (plan.isFounded) return true;
  // A restore replaces the data on every disk, so any disk that cannot be read counts.
  const all = await withMemberStates(targetsOf(plan, cluster));
  return all.some((one) => mayHaveServed(one) || mayHideData(one));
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
async function mayBeFounded(all: readonly RolloutTarget[]): Promise<boolean> {
  const asked = await withMemberStates(all);
  return asked.some((one) => mayHaveServed(one) || (one.losesData && mayHideData(one)));
}

/** Before a disk is deleted as a leftover, the controllers that keep theirs are started, so that they can be asked too. */
async function startVmsAndAskIfFounded(all: readonly RolloutTarget[]): Promise<boolean> {
  const unasked = all.filter(startsFirst);
  if (unasked.length === 0 || !all.some(({ losesData }) => losesData)) return false;
  await applyTogether(unasked);
  return (await afterBoot(unasked)).some(mayHaveServed);
}

/** A running VM that does not answer may be serving. */
function mayHaveServed({ member }: TargetWithState): boolean {
  return member?.hasServed || member?.state === "unknown";
}

/** The disk of a stopped VM cannot be read, and neither can one that is not mounted. */
function mayHideData({ vm, member }: TargetWithState): boolean {
  return vm?.isStopped === true || member?.hasData === null;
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

function withMemberStates(controllers: readonly RolloutTarget[]): Promise<TargetWithState[]> {
  return Promise.all(controllers.map(async (one) => ({ ...one, member: await one.steps.memberState() })));
}

/** Waits for VMs that this run has started. Until their members are up, the others may look as if they were down. */
async function afterBoot(controllers: readonly RolloutTarget[]): Promise<TargetWithState[]> {
  await Promise.all(controllers.map(({ steps }) => steps.bootstrapped()));
  return Promise.all(controllers.map(async (one) => ({ ...one, member: await one.steps.settledState() })));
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
