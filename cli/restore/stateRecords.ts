import { parseCommandName, restoreName, restoreStashName } from "../../core/controller/phases";
import { at } from "../../core/json";
import { restoredBackupsIn } from "../../core/plan/lastRun";
import { clusterOutputs, type StateResource } from "../../core/stackExport";

/** What Pulumi's state records about restores. */
export interface StateRecords {
  /** `restoreFrom` as of the last `pulumi up` that succeeded. */
  readonly lastRestoreFrom: string;
  /** Every backup that had been restored by then, including that one. */
  readonly restoredBackups: readonly string[];
  readonly resources: readonly Pick<StateResource, "name" | "urn">[];
}

export function stateRecordsIn(state: readonly StateResource[]): StateRecords {
  const outputs = clusterOutputs(state);
  return {
    lastRestoreFrom: String(at(outputs, "settings", "restoreFrom") ?? ""),
    restoredBackups: restoredBackupsIn(outputs),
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
