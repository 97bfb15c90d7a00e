// A typo or an outdated stack file can ask for a valid change, which nothing refuses. The plan names what such a run
// takes away, so that the preview's report does not call it safe.

import { record } from "../json.ts";
import { SETTING_NAMES, type Settings, settingNamed } from "../settings/index.ts";
import type { Loss } from "../settings/losses.ts";
import { placeholderLike } from "../settings/outputRules.ts";
import { declaredSettings } from "./changes.ts";
import type { ControllerPlan } from "./controllerPlan.ts";
import { hasDisks, isFounded } from "./generation.ts";
import type { Observed } from "./observed.ts";
import { pendingBackup } from "./restore.ts";

/** The summary of the one loss that has a first line of its own. */
export const DELETES_ALL_DATA = "deletes all of the cluster's data";

export const REMOVES_MEMBERS = "removes members";

/** The summaries of the losses of a disk or a member. Every other loss comes from a setting's `takesAway`. */
const DATA_LOSSES = [
  DELETES_ALL_DATA,
  REMOVES_MEMBERS,
  "replaces data disks",
  "finds none of the cluster's data disks",
  "cannot bring the quorum back",
] as const;

/** This type keeps a new loss of this kind from passing for a setting's, which a workflow's input can approve. */
interface DataLoss extends Loss {
  readonly summary: (typeof DATA_LOSSES)[number];
}

const LOST_DISKS_GUIDE = "docs/operate/restore.md#a-majority-of-the-disks-is-lost";

/** Returns one line for each thing that this run takes away. */
export function lossLines(
  observed: Observed,
  settings: Settings,
  controllers: readonly ControllerPlan[],
): string[] {
  const ofData: (DataLoss | undefined)[] = [
    lostDisks(observed, controllers),
    lostMembers(observed),
    goneDisks(observed, settings, controllers),
  ];
  const losses = [...ofData, ...lostBySettings(observed, settings)];
  return losses.flatMap((loss) => (loss ? `this run ${loss.summary}: ${loss.detail}` : []));
}

/** Finds the losses' summaries in a printed plan. No line starts with a user's text, so a value cannot pass for one. */
export function lossesIn(lines: readonly string[]): string[] {
  return [...new Set(lines.flatMap((line) => /^ +- this run ([^:]+): /.exec(line)?.[1] ?? []))];
}

/** Whether a loss's summary is that of a disk or a member. */
export function isDataLoss(summary: string): boolean {
  return DATA_LOSSES.some((known) => known === summary);
}

function lostDisks({ last }: Observed, controllers: readonly ControllerPlan[]): DataLoss | undefined {
  const names = controllers.flatMap(({ name, losesData }) => (losesData ? name : [])).join(", ");
  if (!names) return undefined;
  // These disks cannot be read, and no member is running that could refill them.
  if (!last && !controllers.some(({ vm }) => vm))
    return { summary: "replaces data disks", detail: `any data of ${names} is deleted for good` };
  if (controllers.filter(({ disk }) => disk).length > 1)
    return {
      summary: "replaces data disks",
      detail: `the data of ${names} is deleted, and has to be copied from the other members`,
    };
  return {
    summary: DELETES_ALL_DATA,
    detail:
      `it replaces the data disk of ${names}, which holds the only copy. The run then fails with etcd down, so a restore must follow. ` +
      "First save a snapshot outside the VM: docs/operate/restore.md#take-a-snapshot",
  };
}

function lostMembers({ leaving = {} }: Observed): DataLoss | undefined {
  const names = Object.keys(leaving).join(", ");
  if (!names) return undefined;
  return { summary: REMOVES_MEMBERS, detail: `it deletes the VMs and data disks of ${names}` };
}

/**
 * The run deletes nothing, but its new, empty disks would look like an ordinary repair. It is not refused, because it is
 * also how a surviving disk gets a VM before a restore.
 */
function goneDisks(
  observed: Observed,
  settings: Settings,
  controllers: readonly ControllerPlan[],
): DataLoss | undefined {
  if (!observed.last || pendingBackup(observed, settings)) return undefined;
  if (!hasDisks(observed))
    return {
      summary: "finds none of the cluster's data disks",
      detail: `only a restore can bring the data back: ${LOST_DISKS_GUIDE}`,
    };
  // The outputs describe an earlier cluster, so the missing disks may never have existed.
  if (!isFounded(observed)) return undefined;
  const members = [
    ...controllers.filter(({ isMember }) => isMember),
    ...Object.entries(observed.leaving ?? {}).map(([name, { disk }]) => ({ name, disk })),
  ];
  const gone = members.flatMap(({ name, disk }) => (disk ? [] : name));
  // Every disk that exists counts, because a member that a failed run has added may have the data too.
  if (gone.length < observed.diskGenerations.length) return undefined;
  return {
    summary: "cannot bring the quorum back",
    detail: `the data disks of ${gone.join(", ")} are gone, so the run fails with etcd down, and a restore must follow: ${LOST_DISKS_GUIDE}`,
  };
}

function lostBySettings(
  { last, unknown = [], late = [] }: Observed,
  settings: Settings,
): (Loss | undefined)[] {
  // Secret values are in neither of these, so no loss can quote one.
  const [before, now] = [record(last?.settings), record(declaredSettings(settings))];
  // `last.settings` also has defaults for what the last run did not record.
  const recorded = record(last?.outputs?.settings ?? before);
  const placeholders = late.map((name) => [name, placeholderLike(now[name])]);
  const all: Settings = { ...settings, ...Object.fromEntries(placeholders) };
  return SETTING_NAMES.filter((name) => name in recorded && name in now)
    .filter((name) => !unknown.includes(name) && !late.includes(name))
    .map((name) => settingNamed(name)?.takesAway(before[name], now[name], all));
}
