import { type Controller, controllersOf } from "../etcd/topology";
import type { Settings } from "../settings";
import { settingChanges } from "./changes";
import { type DataDisk, isReplaced, replacedDisks } from "./dataDisks";
import { DISK_GOES, listed } from "./messages";
import { refusalsOf } from "./refusals";
import { backupToRestore, restoreLine } from "./restore";
import type { Seen, SeenController } from "./seen";
import { declaredDisk, isOtherVm } from "./vmShape";

/** What a run does to the cluster, known before it touches anything. */
export interface Plan {
  /** Why the run must not begin, each with the way out. */
  readonly refusals: readonly string[];
  readonly warnings: readonly string[];
  /** What the run does to the members, a line for each reason. */
  readonly changes: readonly string[];
  /** The backup that replaces all data before any member starts; empty for none. */
  readonly restores: string;
  /** VMs or data disks of the cluster are stopped or replaced: one controller after the other, but for a restore. */
  readonly changesVms: boolean;
  /** Those of them whose VM runs: each needs a health check of this very run before it. */
  readonly mayStop: readonly string[];
  /** The controllers' indices in the order of their turns. */
  readonly order: readonly number[];
  /** The second member is asked for the others' health before the first VM is changed. */
  readonly asksSecond: boolean;
  /** Where the second VM is now, by address or zone, when that is not as declared. */
  readonly secondIsAt: string | undefined;
  /** Controllers whose VM is off, and is started. */
  readonly off: readonly string[];
  /** Controllers whose VM or data disk is gone from Google Cloud. */
  readonly gone: readonly string[];
}

/** Decides what a run does, by what there is and what is declared. */
export function planOf(seen: Seen, settings: Settings): Plan {
  const { last, unavailable } = seen;
  const controllers = controllersOf(settings).map((controller) =>
    judged(controller, seen.controllers[controller.name] ?? {}, settings),
  );
  const members = controllers.slice(0, last?.addresses.length ?? 0);
  const changed = last ? controllers.filter(({ isChanged }) => isChanged) : [];
  const off = controllers.filter(({ vm }) => vm?.isOff);
  const gone = members.filter(({ vm, disk }) => !vm || !disk);
  const present = byName(controllers, ({ disk }) => disk);
  const declared = byName(controllers, ({ declared }) => declared);
  const lost = last ? replacedDisks(present, declared) : [];

  const restores = backupToRestore(last, settings);
  const changesVms = changed.length > 0 && !restores;
  // No VM is changed before all members are healthy, so who is away comes back first; but not without its data.
  const comesBack = (c: Judged) => !restores && (off.includes(c) || gone.includes(c)) && !c.losesData;
  const order = [...controllers.filter(comesBack), ...controllers.filter((c) => !comesBack(c))];
  const turns = order.flatMap((c) => (changed.includes(c) ? [c.name] : [])).join(", ");
  const [first, second] = members;

  const isMade = changed.length > 0 || controllers.some(({ vm }) => !vm);
  const missing = listed("Google Cloud does not have what is set; no VM was touched:", unavailable);
  return {
    refusals: [...refusalsOf(seen, settings, { present, declared }), ...(isMade && missing ? [missing] : [])],
    warnings:
      settings.acceptDataLoss && lost.length === 0
        ? ["acceptDataLoss is set, and no data disk is replaced: remove it from the settings"]
        : [],
    changes: last
      ? [
          ...settingChanges(last.settings, settings),
          ...(turns ? [`VMs and data disks change in this order: ${turns}`] : []),
          ...off.map(({ name }) => `${name}: its VM is off; this run starts it`),
          ...lost.map((line) => `${line}: ${DISK_GOES}`),
          ...(restores ? [restoreLine(restores)] : []),
        ]
      : [],
    restores,
    changesVms,
    mayStop: changesVms ? changed.flatMap(({ name, vm }) => (vm && !vm.isOff ? [name] : [])) : [],
    order: order.map(({ index }) => index),
    asksSecond:
      changed.length > 0 && !!first && !!second && !comesBack(first) && canBeAsked(second, settings),
    secondIsAt: second && placeOf(second, settings),
    off: off.map(({ name }) => name),
    gone: gone.map(({ name }) => name),
  };
}

/** A declared controller, with what there is of it. */
interface Judged extends Controller, SeenController {
  readonly declared: DataDisk;
  /** Its VM or data disk is made of something else than declared. */
  readonly isChanged: boolean;
  /** Its data disk would be another one. */
  readonly losesData: boolean;
}

function judged(controller: Controller, { vm, disk }: SeenController, settings: Settings): Judged {
  const declared = declaredDisk(settings, controller);
  const losesData = disk !== undefined && isReplaced(disk, declared);
  const isOther = vm !== undefined && isOtherVm(vm, settings, controller);
  const grows = disk !== undefined && disk.sizeGb < declared.sizeGb;
  return { ...controller, vm, disk, declared, losesData, isChanged: isOther || losesData || grows };
}

/** Not a VM that gets its public address in this run. */
const canBeAsked = ({ vm }: Judged, { sshReach }: Settings) =>
  !vm || sshReach !== "external" || vm.externalIp !== undefined;

function placeOf({ vm, disk }: Judged, { sshReach }: Settings): string | undefined {
  return sshReach === "external" ? vm?.externalIp : sshReach === "iap" ? disk?.zone : undefined;
}

function byName<T>(controllers: readonly Judged[], of: (one: Judged) => T | undefined): Record<string, T> {
  return Object.fromEntries(
    controllers.flatMap((one) => {
      const value = of(one);
      return value === undefined ? [] : [[one.name, value]];
    }),
  );
}
