import * as pulumi from "@pulumi/pulumi";
import { irreplaceableVmProblem } from "../../core/plan/lookups";
import { REFUSED_TITLE } from "../../core/plan/messages";
import type { Plan } from "../../core/plan/plan";
import { endRun } from "../engine/endRun";
import { settled } from "../engine/settled";
import type { ControllerVm } from "./controllerVm";

/**
 * Fails a preview in which Pulumi would replace a VM although its image or its service account is gone. The plan cannot
 * see `--replace`, a taint or a transform, and Pulumi deletes a VM before it finds out that it cannot create the new one.
 */
export async function requireImageToReplace(
  vms: readonly ControllerVm[],
  plan: Promise<Plan>,
): Promise<void> {
  const { missingImage, missingAccount } = await plan;
  if (!(missingImage || missingAccount) || !pulumi.runtime.isDryRun()) return;
  // A preview knows the ID of every VM that it does not create.
  const ids = await Promise.all(vms.map(({ instance }) => settled(instance.id)));
  const replaced = vms.filter((_, index) => !ids[index]?.isKnown).map(({ controller }) => controller.name);
  if (replaced.length > 0)
    await endRun(`${REFUSED_TITLE}\n${irreplaceableVmProblem(replaced, { missingImage, missingAccount })}`);
}
