// What a dry run and `etcdctl --backup` share: both have one controller restore a backup into a temporary directory.

import { leaderLast, type Reached, reached, serving } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import type { RestoreContext } from "./context.ts";
import { ReadAccess } from "./readAccess.ts";
import { withOwnData } from "./stage.ts";
import { longStep } from "./steps.ts";

/** Prefers a follower, whose load delays the fewest clients. A controller without data may not have etcd installed yet. */
export function controllerForCopy({ members }: RestoreContext): Reached | undefined {
  return [...leaderLast(serving(members)), ...withOwnData(members), ...reached(members)][0];
}

/** Has a controller make its copy. If it needs read access to the bucket, it has that only until `work` has ended. */
export async function makeCopy<T>(
  address: string,
  { controller }: Reached,
  work: () => Promise<T>,
  context: RestoreContext,
): Promise<T> {
  const access = new ReadAccess(address, context);
  if (context.options.grant)
    progress(
      "If the controllers cannot read the bucket, they are granted read access for the next step only.",
    );
  context.beginChanges();
  const step = `Restoring the backup into a temporary directory on ${controller.name}`;
  const result = await access
    .grantIfDenied(() => longStep(step, work, context))
    .finally(() => access.revokeGranted());
  await access.pointOutEarlierGrant();
  return result;
}
