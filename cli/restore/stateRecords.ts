import { parseCommandName, restoreName, restoreStashName } from "../../core/controller/phases";
import { at } from "../../core/json";
import { restoredBackupsIn } from "../../core/plan/lastRun";
import type { StateResource } from "../../core/stackExport";
import { clusterIn } from "../clusterState";
import { type JoinRecords, joinRecordsOf } from "../members/membership";

/** What Pulumi's state records about restores, and about the members that they concern. */
export interface StateRecords {
  /** `restoreFrom` as of the last `pulumi up` that succeeded. */
  readonly lastRestoreFrom: string;
  /** Every backup that had been restored by then, including that one. */
  readonly restoredBackups: readonly string[];
  readonly joins: JoinRecords;
  readonly resources: readonly Pick<StateResource, "name" | "urn">[];
}

export function stateRecordsIn(state: readonly StateResource[]): StateRecords {
  const cluster = clusterIn(state);
  const { outputs } = cluster;
  return {
    lastRestoreFrom: String(at(outputs, "settings", "restoreFrom") ?? ""),
    restoredBackups: restoredBackupsIn(outputs),
    joins: joinRecordsOf(cluster),
    resources: state,
  };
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
