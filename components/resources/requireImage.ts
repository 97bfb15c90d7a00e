import * as pulumi from "@pulumi/pulumi";
import { irreplaceableVmProblem } from "../../core/plan/lookups.ts";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";
import type { ControllerVm } from "./controllerVm.ts";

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
