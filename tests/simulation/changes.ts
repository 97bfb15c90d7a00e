import { resolveSettings, type Settings, type SettingsArgs } from "../../core/settings/index.ts";
import { cached } from "./decisions.ts";
import { NO_DISK, NO_VM } from "./google.ts";
import { type Command, type Controller, configOf, fingerprintOf, INDEXES, type World } from "./world.ts";

/** What someone sets out to do to a healthy cluster. */
interface Change {
  readonly name: string;
  readonly settings?: SettingsArgs;
  readonly flags?: Omit<Command, "settings">;
  /** How many members are added, or removed if it is negative. */
  readonly growth?: number;
  /** It is only of interest for a cluster of this size. */
  readonly onlySize?: number;
  /** What has happened to the cluster before. */
  readonly prepare?: (world: World) => void;
}

const QUOTA = { quotaBackendBytes: 4 * 2 ** 30 };
const MACHINE_TYPE = { machineType: "e2-standard-4" };
const DISK_TYPE = { dataDiskType: "pd-balanced" } as const;

function loseOutputs(world: World): void {
  world.recorded = undefined;
}

/** If the VM is stopped a second time, only `--refresh` starts it. */
function afterStartingVm({ controllers }: World): void {
  (controllers.at(-1) as Controller).desiresRunningInState = true;
}

const CHANGES: readonly Change[] = [
  { name: "no change" },
  { name: "a setting that restarts etcd", settings: QUOTA },
  { name: "a machine type", settings: MACHINE_TYPE },
  { name: "a machine type, and a setting that restarts etcd", settings: { ...MACHINE_TYPE, ...QUOTA } },
  {
    name: "an image",
    settings: { image: "projects/debian-cloud/global/images/family/debian-13" },
  },
  { name: "a data disk type", settings: DISK_TYPE },
  { name: "two more members", growth: 2 },
  { name: "two members fewer", growth: -2 },
  { name: "a transform that stops the VMs", flags: { transform: MACHINE_TYPE.machineType } },
  { name: "--replace of all VMs", flags: { replace: { vm: INDEXES } } },
  { name: "--replace of all data disks", flags: { replace: { disk: INDEXES } } },
  { name: "--replace of one data disk", flags: { replace: { disk: [0] } } },
  {
    name: "reverting a machine type that was set by hand",
    prepare({ controllers }) {
      for (const controller of controllers) controller.machineType = "e2-highmem-8";
    },
  },
  {
    name: "a machine type, in a stack without outputs",
    settings: MACHINE_TYPE,
    prepare: loseOutputs,
  },
  {
    name: "a data disk type, in a stack without outputs",
    settings: DISK_TYPE,
    prepare: loseOutputs,
  },
  { name: "a data disk type and two more members", onlySize: 1, settings: DISK_TYPE, growth: 2 },
  { name: "a data disk type and two members fewer", settings: DISK_TYPE, growth: -2 },
  { name: "no change, after a run that started a VM", prepare: afterStartingVm },
  {
    name: "a setting that restarts etcd, after a run that started a VM",
    settings: QUOTA,
    prepare: afterStartingVm,
  },
  {
    name: "--replace of one VM, after a run that started a VM",
    flags: { replace: { vm: [0] } },
    prepare: afterStartingVm,
  },
];

/** A change to a cluster of a given size. */
export interface Scenario {
  readonly name: string;
  readonly start: World;
  readonly change: Command;
  readonly revert: Command;
}

/** Leaves out the changes that a cluster of this size cannot make. */
export function scenariosOf(size: number): Scenario[] {
  return CHANGES.flatMap((change) => scenarioOf(change, size) ?? []);
}

function scenarioOf(change: Change, size: number): Scenario | undefined {
  const newSize = size + (change.growth ?? 0);
  if (newSize < 1 || newSize > INDEXES.length || size !== (change.onlySize ?? size)) return undefined;
  const original = settingsOf({ controllerCount: size });
  const settings = settingsOf({ ...change.settings, controllerCount: newSize });
  const start = healthyCluster(original, Math.max(size, newSize));
  change.prepare?.(start);
  const name = `${change.name}, with ${size} ${size === 1 ? "member" : "members"}`;
  return { name, start, change: { settings, ...change.flags }, revert: { settings: original } };
}

const knownSettings = new Map<string, Settings>();

/** Equal settings are the same object, because the simulation compares them by identity. */
function settingsOf(args: SettingsArgs): Settings {
  const { settings } = resolveSettings({ etcdVersion: "3.5.33", ...args });
  return settingsWith(settings, {});
}

export function settingsWith(settings: Settings, changes: Partial<Settings>): Settings {
  const changed = { ...settings, ...changes };
  return cached(knownSettings, JSON.stringify(changed), () => changed);
}

function healthyCluster(settings: Settings, maxSize: number): World {
  return {
    controllers: INDEXES.slice(0, maxSize).map((index) =>
      index < settings.controllerCount ? healthyController(index, settings) : absentController(index),
    ),
    original: settings,
    recorded: settings,
    isMembershipDue: false,
    lock: "",
    lockOwner: "nobody",
    up: undefined,
    defrag: undefined,
    outcome: "none",
    earlyFaultsLeft: 0,
    faultsLeft: 0,
    killsLeft: 0,
    runsLeft: 0,
  };
}

function absentController(index: number): Controller {
  return {
    index,
    ...NO_VM,
    ...NO_DISK,
    role: "none",
    isSshBlocked: false,
    crashesWith: "nothing",
    machineTypeInState: "",
    imageInState: "",
    diskTypeInState: "",
    desiresRunningInState: false,
    isBootstrapDue: false,
    isConvergeDue: false,
    convergedFingerprint: "",
    isRecordedBootstrap: false,
    recordedMachineType: "",
    turn: "waiting",
    wasSeenDown: false,
    hasReportedDown: false,
  };
}

function healthyController(index: number, settings: Settings): Controller {
  const { machineType, image, dataDiskType } = settings;
  const config = configOf(settings);
  const fingerprint = fingerprintOf(settings, index);
  return {
    ...absentController(index),
    vm: "running",
    machineType,
    image,
    fingerprint,
    diskType: dataDiskType,
    data: "current",
    hasServed: true,
    etcd: "ready",
    deliveredConfig: config,
    configInPlace: config,
    startedConfig: config,
    role: "voter",
    machineTypeInState: machineType,
    imageInState: image,
    diskTypeInState: dataDiskType,
    installedConfig: config,
    convergedFingerprint: fingerprint,
    isRecordedVm: true,
    isRecordedBootstrap: true,
    recordedMachineType: machineType,
  };
}
