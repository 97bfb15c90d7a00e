import { parseCommandName, parsePhase, restoreName, restoreStashName } from "../../core/controller/phases.ts";
import { at, record } from "../../core/json.ts";
import { GENERATION_LABEL } from "../../core/plan/generation.ts";
import { restoredBackupsIn } from "../../core/plan/lastRun.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { type ClusterState, clusterIn } from "../clusterState.ts";
import { TYPES } from "../guard/changes.ts";
import { type JoinRecords, joinRecordsOf } from "../members/membership.ts";

/** What Pulumi's state records about restores, and about the members that they concern. */
export interface StateRecords {
  /** `restoreFrom` as of the last `pulumi up` that succeeded. */
  readonly lastRestoreFrom: string;
  /** Every backup that had been restored by then, including that one. */
  readonly restoredBackups: readonly string[];
  /** Whether all data disks were created while the cluster had no other, and no run has started etcd on them. */
  readonly hasOnlyNewDisks: boolean;
  /** When the first `pulumi up` began to create the cluster. Undefined if the state has no cluster. */
  readonly foundedAt: Date | undefined;
  readonly joins: JoinRecords;
  readonly resources: readonly Pick<StateResource, "name" | "urn">[];
}

export function stateRecordsIn(state: readonly StateResource[]): StateRecords {
  const cluster = clusterIn(state);
  const { outputs } = cluster;
  const disks = state.filter(
    ({ type, name }) => type === "gcp:compute:Disk" && /controller-\d+-data$/.test(name),
  );
  const founders = state.find(
    ({ type, name, urn }) =>
      type === "pulumi:index:Stash" && name.endsWith("-founders") && urn.includes(`${TYPES.cluster}$`),
  );
  return {
    lastRestoreFrom: String(at(outputs, "settings", "restoreFrom") ?? ""),
    restoredBackups: restoredBackupsIn(outputs),
    hasOnlyNewDisks: hasOnlyNewDisks(cluster, disks, state),
    foundedAt: founders?.created ? new Date(founders.created) : undefined,
    joins: joinRecordsOf(cluster),
    resources: state,
  };
}

function hasOnlyNewDisks(
  { outputs }: ClusterState,
  disks: readonly StateResource[],
  state: readonly StateResource[],
): boolean {
  const isOfLaterGeneration = (disk: StateResource) =>
    Object.keys(outputs).length === 0 ||
    Number(at(disk.outputs, "labels", GENERATION_LABEL)) > Number(outputs.generation ?? 0);
  // A run that fails after `bootstrap` leaves the outputs as they were, although its members may have served clients.
  // A `bootstrap` that last ran on the VM of the last successful run belongs to a disk that is gone.
  const oldVms = Object.values(record(outputs.appliedVms)).map((vm) => at(vm, "instanceId"));
  const mayHaveStarted = ({ name, inputs }: StateResource) => {
    if (parseCommandName(name)?.phase !== "bootstrap") return false;
    const instance = parsePhase("bootstrap", String(inputs.update))?.instance;
    return !instance || !oldVms.includes(instance);
  };
  return disks.length > 0 && disks.every(isOfLaterGeneration) && !state.some(mayHaveStarted);
}

/** Whether a resource is one of these parts of the restore of this backup: a member's Command, or one of the two Stashes. */
export function isPartOfRestore(
  name: string,
  address: string,
  ...parts: ("command" | "began" | "limits")[]
): boolean {
  return parts.some((part) =>
    part === "command"
      ? parseCommandName(name)?.phase === "restore" && name.endsWith(restoreName("", address))
      : name.endsWith(restoreStashName("", address, part)),
  );
}
