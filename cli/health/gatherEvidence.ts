import { at, record } from "../../core/json";
import { dataDiskName } from "../../core/plan/vmShape";
import type { StateResource } from "../../core/stackExport";
import { BucketNotFound, gcloudStorage, type Storage } from "../backups/storage";
import { type ClusterState, clusterIn } from "../clusterState";
import type { StackController } from "../members/stackController";
import { reached, type Surveyed, surveyWithProbes } from "../members/survey";
import { restoreProgress } from "../restore/stage";
import { stateRecordsIn } from "../restore/stateRecords";
import { computeApi, type ReadResource } from "../verify/computeApi";
import { hasMemberBehind } from "./consistency";
import { type Bucket, checkOf, type Evidence, type Machine } from "./evidence";
import { areAllPathsOpen, uncheckedPaths, withConfirmedPaths } from "./paths";
import { pendingPhases } from "./pendingPhases";
import { isSplit } from "./split";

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
  const unchecked: Record<string, string> = {};
  const machines = new Map<string, Machine>();

  const listing = contentsOf(cluster.backupBucket, google).catch((error: Error) => {
    unchecked["backup bucket"] = error.message;
    return "not checked" as const;
  });
  const members = await confirmedSurvey(controllers);
  const silent = members.filter(({ status }) => !status).map(({ controller }) => controller.name);
  await Promise.all(
    silent.map(async (name) => {
      try {
        machines.set(name, await lookUpMachine(name, state, cluster, google.read));
      } catch (error) {
        unchecked["whether the VMs and disks exist"] = (error as Error).message;
      }
    }),
  );
  const contents = await listing;

  return {
    now: new Date(),
    target,
    members,
    machines,
    bucket: contents && {
      name: cluster.backupBucket,
      intervalMinutes: cluster.backupIntervalMinutes,
      contents,
    },
    recordedExpiry: record(cluster.outputs.certificateExpiry) as Record<string, string>,
    pendingPhases: pendingPhases(cluster),
    restore: restoreProgress({ members, facts: stateRecordsIn(state), configured }),
    unchecked: { ...unchecked, ...unreadFacts(members), ...uncheckedPaths(members) },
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
    if (!status.dataDisk) unread[checkOf("data disk", name)] = "it is not mounted, or could not be read";
  }
  return unread;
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

/** A refresh removes a deleted VM and disk from the state. Their project and zone are then known from elsewhere. */
async function lookUpMachine(
  name: string,
  state: readonly StateResource[],
  { outputs }: ClusterState,
  read: ReadResource,
): Promise<Machine> {
  const own = state.filter((resource) => [name, `${name}-data`, `${name}-address`].includes(resource.name));
  const recorded = (property: string) => own.map((resource) => resource.outputs[property]).find(Boolean);
  const project = recorded("project");
  const zone = recorded("zone") ?? at(outputs, "dataDisks", name, "zone");
  if (typeof project !== "string" || typeof zone !== "string")
    throw new Error(`the stack's state does not say where ${name} is`);
  const [vm, disk] = await Promise.all([
    read(`projects/${project}/zones/${zone}/instances/${name}`),
    read(`projects/${project}/zones/${zone}/disks/${dataDiskName(name)}`),
  ]);
  return { project, zone, vmStatus: vm ? String(at(vm, "status")) : null, hasDisk: disk !== undefined };
}
