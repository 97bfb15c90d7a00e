import { controllersOf } from "../../core/etcd/topology.ts";
import { vmFingerprint } from "../../core/plan/vmShape.ts";
import type { Settings } from "../../core/settings/index.ts";
import { cached } from "./decisions.ts";
import type { PhaseDecision, PhaseName } from "./phases.ts";
import type { Program, ProgramDecision } from "./program.ts";

/** The indexes of the largest cluster. */
export const INDEXES = [0, 1, 2, 3, 4, 5, 6];

/** Everything about one controller. All fields are primitives, so that it is cheap to copy and to compare. */
export interface Controller {
  readonly index: number;

  // Google Cloud. A VM that is `booting` is RUNNING for Google, but has neither SSH nor etcd yet.
  vm: "none" | "stopped" | "booting" | "running";
  machineType: string;
  image: string;
  fingerprint: string;
  /** Empty if there is no data disk. */
  diskType: string;

  // The data disk. `removed` is the data of a member that etcd no longer lists.
  data: "none" | "current" | "removed";
  hasServed: boolean;

  // The VM. A configuration is identified by {@link configOf}, and 0 means none.
  /** `starting` waits for a quorum. `crashing` exits at every start, and systemd keeps retrying. */
  etcd: "stopped" | "crashing" | "starting" | "ready" | "hung";
  deliveredConfig: number;
  configInPlace: number;
  startedConfig: number;
  hasPermit: boolean;

  /** Its entry in etcd's member list. `added` is a learner that has never started. */
  role: "none" | "added" | "learner" | "voter";

  // Faults that last until someone removes their cause.
  isSshBlocked: boolean;
  crashesWith: "nothing" | "the new settings" | "any settings";

  // Pulumi's state: the VM and the data disk as it last saw them. The strings are empty if it has no such resource.
  machineTypeInState: string;
  imageInState: string;
  diskTypeInState: string;
  /** `desiredStatus` is RUNNING, because the last run has started the VM. Setting it again starts nothing. */
  desiresRunningInState: boolean;

  // Pulumi's state: the inputs with which each Command last succeeded, or whether they have changed since.
  installedConfig: number;
  isBootstrapDue: boolean;
  isConvergeDue: boolean;
  convergedFingerprint: string;

  // The stack's outputs: whether each of these is still the one that the last successful run recorded.
  isRecordedVm: boolean;
  isRecordedBootstrap: boolean;
  recordedMachineType: string;

  /** How far Pulumi's engine is with its VM in this run. */
  turn: "waiting" | "changing" | "untouched" | "restarted";

  // What only the properties know.
  /** This run has found its VM not running, is able to start it, and has not seen its member serve since. */
  wasSeenDown: boolean;
  /** It has told this run that its member does not serve, and nothing else since. */
  hasReportedDown: boolean;
}

/** What a `pulumi up` is to apply. */
export interface Command {
  readonly settings: Settings;
  /** A transform sets this machine type on every VM. */
  readonly transform?: string;
  /** `--replace`, by the controllers' indexes. */
  readonly replace?: Partial<Readonly<Record<"vm" | "disk" | "converge", readonly number[]>>>;
}

/** How the operator runs a command. */
export interface RunOptions {
  /** With `--refresh`. */
  readonly refreshes: boolean;
  /** If the plan asks for `acceptDataLoss`, the operator sets it. */
  readonly consents: boolean;
}

/** Anything that stops members. */
export interface Tool {
  /** The phase that it is running on a controller. */
  phase: { readonly name: PhaseName; readonly index: number; readonly at: PhaseDecision } | undefined;
  /** The controller that it last asked the stop rule about, or -1. */
  askedAbout: number;
  /** One bit for each controller that has failed since then. */
  failedSince: number;
}

/** A run of Pulumi that is in progress. */
export interface Run extends Tool {
  readonly command: Command;
  readonly program: Program;
  at: ProgramDecision;
  isRenewingLock: boolean;
  hasStoppedVm: boolean;
  /** Collects its messages, if someone is going to read them. */
  readonly output: string[] | undefined;
}

/** The `defrag` command, which goes through the controllers in order. */
export interface Defrag extends Tool {
  index: number;
}

/** One state of the simulation. */
export interface World {
  readonly controllers: readonly Controller[];
  /** The settings that the cluster was created with. */
  readonly original: Settings;
  /** The settings in the stack's outputs, if it has any. */
  recorded: Settings | undefined;
  isMembershipDue: boolean;

  /** The holder of the stop lock, or empty. */
  lock: string;
  /** The tool that holds the lock, unless it has ended without releasing it. */
  lockOwner: "up" | "defrag" | "nobody";

  up: Run | undefined;
  defrag: Defrag | undefined;
  /** How the last run ended. */
  outcome: "none" | "succeeded" | "failed" | "killed";

  // What may still happen.
  earlyFaultsLeft: number;
  faultsLeft: number;
  killsLeft: number;
  runsLeft: number;

  /** Collects what happens. It is only set while a failure is replayed for its report. */
  readonly trace?: string[] | undefined;
}

export function copyOf(world: World): World {
  const { controllers, up, defrag } = world;
  return {
    ...world,
    controllers: controllers.map((controller) => ({ ...controller })),
    up: up && { ...up },
    defrag: defrag && { ...defrag },
  };
}

/** Stands for all the settings that restart etcd. */
export function configOf({ quotaBackendBytes }: Settings): number {
  return (quotaBackendBytes / 2 ** 30) | 0;
}

export function machineTypeOf({ settings, transform }: Command): string {
  return transform ?? settings.machineType;
}

/** Whether the settings replace its data disk. */
export function losesDisk({ diskType }: Controller, { settings }: Command): boolean {
  return diskType !== "" && diskType !== settings.dataDiskType;
}

const fingerprints = new Map<Settings, string[]>();

export function fingerprintOf(settings: Settings, index: number): string {
  const all = cached(fingerprints, settings, () =>
    controllersOf(settings).map((c) => vmFingerprint(settings, c)),
  );
  return all[index] as string;
}

export function controllerAt(world: World, index: number): Controller {
  return world.controllers[index] as Controller;
}

/** The controllers that these settings declare. */
export function declaredBy(world: World, settings: Settings): readonly Controller[] {
  return world.controllers.slice(0, settings.controllerCount);
}
