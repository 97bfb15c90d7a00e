import { randomUUID } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../core/plan/plan";
import type { ControllerVm } from "./controllerVm";

/**
 * What the health check before each VM is told: the VM's fingerprint, and the ID of the last run that was to change the
 * VM to it. So a run that goes on with a change checks again, and a run that leaves the VM alone does not.
 */
export function vmTurns(
  name: string,
  vms: readonly ControllerVm[],
  plan: pulumi.Output<Plan>,
  parent: pulumi.Resource,
): pulumi.Output<string>[] {
  // Unknown in a preview, or no run would be as its saved plan.
  const newTurn = (fingerprint: string) =>
    pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : `${fingerprint} ${randomUUID()}`;
  // Options cannot be Outputs. The plan is known in a preview as well.
  const stashed = plan.apply(({ mayStop }) => {
    const input: Record<string, pulumi.Output<string>> = {};
    const ignoreChanges: string[] = [];
    for (const { controller, fingerprint } of vms) {
      if (mayStop.includes(controller.name)) input[controller.name] = fingerprint.apply(newTurn);
      else ignoreChanges.push(`input["${controller.name}"]`);
    }
    return new pulumi.Stash(name, { input }, { parent, ignoreChanges }).input;
  }) as pulumi.Output<Partial<Record<string, string>> | undefined>;
  return vms.map((vm) =>
    pulumi.all([stashed, vm.fingerprint]).apply(([turns, fingerprint]) => {
      const turn = turns?.[vm.controller.name];
      // Otherwise the change was taken back before its turn.
      return turn?.startsWith(`${fingerprint} `) ? turn : fingerprint;
    }),
  );
}
