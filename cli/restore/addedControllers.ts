// A run that fails to add members leaves their VMs and disks in the state. Every checkout with the deployed
// `controllerCount` deletes them, so a restore that is refused for that must not blame the checkout.

import { parseUrn } from "../../core/urn.ts";
import { memberOf, TYPES } from "../guard/changes.ts";
import { isAddedByFailedRun } from "../members/membership.ts";
import type { RestoreContext } from "./context.ts";

/** The controller that this VM, data disk or address belongs to, if it is this cluster's and a failed run has added it. */
export function addedOwnerOf(urn: string, context: RestoreContext): string | undefined {
  const owner = memberOf(parseUrn(urn).name);
  const isInCluster =
    urn.includes(`${TYPES.cluster}$`) && context.facts.resources.some((each) => each.urn === urn);
  return owner && isInCluster && isAddedByFailedRun(owner, context) ? owner : undefined;
}

/**
 * Returns a sentence on deleting these controllers, or nothing if there are none. They may have joined before the run
 * failed, and the restore archives no data of a controller that it deletes.
 *
 * @param step how to let the restore delete them.
 */
export function addedControllersAdvice(owners: readonly (string | undefined)[], step: string): string[] {
  const names = [...new Set(owners.flatMap((owner) => owner ?? []))].sort();
  if (names.length === 0) return [];
  return [
    `A failed run has added ${new Intl.ListFormat("en-GB").format(names)}, which the deployed commit deletes too. ` +
      `If \`status\` shows no data there that you need, ${step}`,
  ];
}
