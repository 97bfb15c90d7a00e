import type { Facts } from "../../facts/facts.ts";
import { USE_ANOTHER_STACK } from "../../goal/backend.ts";
import type { Goal } from "../../goal/goal.ts";

/** Whether the stack is new. */
export interface StackStatus {
  /** Whether its backend is known to have it. */
  readonly isCreated: boolean;
  /** `init` never changes the settings of a stack that has resources. */
  readonly hasResources: boolean;
  /** Whether it has been created before, and may have resources that this login cannot see yet. */
  readonly mayExist: boolean;
  /** Whether it is certain to have no resources. Only such a stack gets backups and alerts without being asked. */
  readonly isNewStack: boolean;
}

/** @throws Error if the flags would take the stack away from its state or its resources. */
export function stackStatusOf(
  { local, backend, settings, formerRegion }: Goal,
  stack: Facts["stack"],
): StackStatus {
  // Creating a second stack of this name would hide the first one's state, and the cluster with it.
  if ("bucket" in backend && backend.isBucketGuessed && stack.state !== "known")
    throw new Error(
      `Pulumi.${local.stack}.yaml has a KMS key, so the stack has been created before. But Pulumi.${local.stack}.env does not say where its state is, and gs://${backend.bucket} ` +
        (stack.state === "unreadable" ? `could not be read: ${stack.reason}\n` : "does not have it. ") +
        `Nothing was changed. If the stack is in Pulumi Cloud, run \`pulumi login\`. Otherwise give --bucket with the bucket that has the state, even if that is ${backend.bucket}. For a new stack, name the bucket to create it in`,
    );
  const hasResources = !!stack.value?.resources;
  if (hasResources && formerRegion)
    throw new Error(
      `--region: got ${settings.region}, but stack ${local.stack} has resources in ${formerRegion}. ${USE_ANOTHER_STACK}`,
    );
  const mayExist = stack.state === "unreadable" && !!local.secretsProvider;
  return {
    isCreated: stack.state === "known",
    hasResources,
    mayExist,
    isNewStack: !hasResources && !mayExist,
  };
}
