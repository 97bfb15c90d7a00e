import * as pulumi from "@pulumi/pulumi";
import type { Controller } from "../../core/etcd/topology.ts";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { unknownToStateProblem } from "../../core/plan/unknownToState.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";

/**
 * Records the founders: the controllers that first formed the cluster. Adding or removing controllers later does not
 * change the record.
 *
 * The record is created before the data disks and deleted after them, so it also shows whether Pulumi's state knows
 * the cluster that exists in Google Cloud. If that is in doubt, the record gets an empty list as input. An existing
 * record ignores it, but a new one returns it, and then the run is refused: Pulumi would create a second cluster and
 * delete the first.
 */
export async function recordFounders(
  name: string,
  controllers: readonly Controller[],
  plan: Plan,
  component: pulumi.Resource,
): Promise<pulumi.Stash> {
  const urn = (await settled(component.urn)).value ?? "";
  const isInDoubt = plan.hasDisks && plan.lastUrn !== urn;
  const isUnused = !plan.hasDisks && !plan.hasLastRun;
  const record = new pulumi.Stash(
    name,
    { input: isInDoubt ? [] : controllers.map((controller) => controller.name) },
    { parent: component, ...(isUnused ? { replaceOnChanges: ["input"] } : { ignoreChanges: ["input"] }) },
  );
  if (!isInDoubt) return record;
  const founders = await settled(record.output as pulumi.Output<string[] | undefined>);
  if (founders.value?.length) return record;
  const leftInState = pulumi.runtime.isDryRun() ? [] : [(await settled(record.urn)).value ?? "", urn];
  return endRun(`${REFUSED_TITLE}\n${unknownToStateProblem(plan, leftInState, pulumi.getStack())}`);
}
