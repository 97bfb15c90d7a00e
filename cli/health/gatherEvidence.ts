import { replacementsIn } from "../../core/etcd/renewalDeadline.ts";
import { at, record } from "../../core/json.ts";
import { SETTINGS } from "../../core/settings/index.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { BucketNotFound, gcloudStorage, type Storage } from "../backups/storage.ts";
import { type ClusterState, clusterIn } from "../clusterState.ts";
import { lookUpMachines } from "../members/machines.ts";
import type { StackController } from "../members/stackController.ts";
import { reached, type Surveyed, surveyWithProbes } from "../members/survey.ts";
import { hasKnownRecords, restoreProgress } from "../restore/stage.ts";
import { stateRecordsIn } from "../restore/stateRecords.ts";
import { reachOf } from "../ssh/access.ts";
import { computeApi, type ReadResource } from "../verify/computeApi.ts";
import { clockAheadOf } from "./clock.ts";
import { hasMemberBehind } from "./consistency.ts";
import { type Bucket, checkOf, type Evidence } from "./evidence.ts";
import { areAllPathsOpen, uncheckedPaths, withConfirmedPaths } from "./paths.ts";
import { pendingPhases } from "./pendingPhases.ts";
import { uncheckedReports } from "./reports.ts";
import { isSplit } from "./split.ts";

/** The APIs of Google Cloud that are asked. Tests use fakes. */
export interface Google {
  readonly read: ReadResource;
  readonly storage: Pick<Storage, "list">;
}

/** A listing usually takes seconds. An incident must not wait for one that hangs. */
const LIST_LIMIT_MS = 60_000;

/** Uses the operator's gcloud login. */
export function googleFor(state: readonly StateResource[]): Google {
  return { read: computeApi(state), storage: gcloudStorage };
}

/**
 * Asks the controllers, the bucket and Compute Engine. Changes nothing, and never rejects.
 *
 * @param configured `restoreFrom` in this checkout's stack file.
 */
export async function gatherEvidence(
  target: Evidence["target"],
  state: readonly StateResource[],
  controllers: readonly StackController[],
  google: Google,
  configured = "",
): Promise<Evidence> {
  const cluster = clusterIn(state);
  const facts = stateRecordsIn(state);
  const unchecked: Record<string, string> = {};

  const listing = contentsOf(cluster.backupBucket, google).catch((error: Error) => {
    unchecked["backup bucket"] = error.message;
    return "not checked" as const;
  });
  const members = await confirmedSurvey(controllers);
  const clockAheadMs = clockAheadOf(members, Date.now());
  const unexamined = members.filter((member) => !hasKnownRecords(member));
  const names = unexamined.map(({ controller }) => controller.name);
  const { machines, error } = await lookUpMachines(names, state, google.read);
  if (error !== undefined) unchecked["whether the VMs and disks exist"] = error;
  const contents = await listing;
  const vm = cluster.controllers.find((controller) => controller.vm)?.vm;

  return {
    now: new Date(Date.now() - clockAheadMs),
    clockAheadMs,
    target,
    project: vm && String(vm.outputs.project),
    reach: vm ? reachOf(vm, cluster.controllers, target) : "internal",
    members,
    joins: facts.joins,
    machines,
    bucket: contents && {
      name: cluster.backupBucket,
      intervalMinutes: cluster.backupIntervalMinutes,
      writers: writersOf(cluster),
      contents,
    },
    hasAlerts: cluster.reportsAs !== undefined,
    recordedExpiry: record(cluster.outputs.certificateExpiry) as Record<string, string>,
    replacements: replacementsIn(cluster.outputs),
    renewalHours: Number(
      at(cluster.outputs, "settings", "certEarlyRenewalHours") ?? SETTINGS.certEarlyRenewalHours.default,
    ),
    pendingPhases: pendingPhases(cluster),
    beingChanged: state.filter(({ isBeingChanged }) => isBeingChanged).map(({ name }) => name),
    restore: restoreProgress({ members, facts, machines, configured }),
    unchecked: {
      ...unchecked,
      ...unreadFacts(members),
      ...uncheckedPaths(members),
      ...uncheckedReports(members),
    },
  };
}

/**
 * Asks again if the members contradict each other. They answer at different moments, so a change of leader can look
 * like a split once, and a restart like a blocked path.
 */
export async function confirmedSurvey(controllers: readonly StackController[]): Promise<Surveyed[]> {
  const members = await surveyWithProbes(controllers);
  if (!isSplit(members) && areAllPathsOpen(members) && !hasMemberBehind(members)) return members;
  return (await surveyWithProbes(controllers)).map((member, index) =>
    withConfirmedPaths(member, members[index]),
  );
}

/** These facts are only shown when something is wrong, so a missing one would pass for a good one. */
function unreadFacts(members: readonly Surveyed[]): Evidence["unchecked"] {
  const unread: Record<string, string> = {};
  for (const {
    controller: { name },
    status,
  } of reached(members)) {
    if (!status.crashes) unread[checkOf("crashes", name)] = "its journal could not be read";
    if (!status.bootDisk) unread[checkOf("boot disk", name)] = "its free space could not be read";
    if (!status.dataDisk && !status.diskStall)
      unread[checkOf("data disk", name)] = "it is not mounted, or could not be read";
  }
  return unread;
}

function writersOf({ controllers }: ClusterState): Bucket["writers"] {
  return Object.fromEntries(
    controllers.map(({ name, vm }) => [
      name,
      at(vm?.outputs, "serviceAccount", "email") as string | undefined,
    ]),
  );
}

async function contentsOf(bucket: string, { storage }: Google): Promise<Bucket["contents"] | undefined> {
  if (bucket === "") return undefined;
  try {
    return await storage.list(bucket, LIST_LIMIT_MS);
  } catch (error) {
    if (error instanceof BucketNotFound) return "missing";
    throw error;
  }
}
