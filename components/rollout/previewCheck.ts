import * as pulumi from "@pulumi/pulumi";
import { listed, REFUSED_TITLE } from "../../core/plan/messages.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";
import type { ControllerVm } from "../resources/controllerVm.ts";
import { isDown } from "./queue.ts";
import { asksMembersFirst, type ClusterSteps, type RolloutPlan } from "./rollout.ts";

/**
 * Refuses a preview whose `up` would replace a VM without a health check while another member is down, as under
 * `--replace`. An `up` learns of such a replacement only afterwards, but a preview knows the ID of every VM that it keeps.
 *
 * @param connect is called only if there is such a replacement, so that no other preview opens an SSH connection.
 */
export async function checkUnpredictedReplacement(
  plan: RolloutPlan,
  vms: readonly ControllerVm[],
  connect: () => ClusterSteps,
): Promise<void> {
  // A restore stops every member anyway, and an `up` that asks the members puts those that are down first.
  if (plan.backupToRestore || asksMembersFirst(plan)) return;
  const ids = await Promise.all(vms.map(({ instance }) => settled(instance.id)));
  // After the first stop, the `up` checks before every other one.
  const first = plan.controllers.find(({ status }, index) => status === "running" && !ids[index]?.isKnown);
  if (!first) return;

  const states = await Promise.all(connect().controllers.map((steps) => steps.memberState()));
  const members = plan.controllers
    .map((one, index) => ({ ...one, member: states[index] as (typeof states)[number] }))
    .filter(({ isMember }) => isMember);
  const replaced = members.find(({ name }) => name === first.name);
  if (!replaced || isDown(replaced) || !members.some(({ member }) => member.state === "serving")) return;
  // If this VM is silent too, the silence may be the preview's own fault: it cannot log in with a key that it replaces.
  const trustsSilence = replaced.member.state === "serving";
  const down = members.filter((one) => isDown(one) || (trustsSilence && one.member.state === "unknown"));
  if (down.length === 0) return;

  const refusal = listed(
    `Pulumi would replace the VM of ${first.name}, which takes its member down while another is not serving:`,
    down.map(({ name, member: { state } }) => `${name}: ${DESCRIPTIONS[state] ?? `etcd is ${state}`}`),
    `First bring that member back: \`${toolCommand("status", { stack: pulumi.getStack() })}\` prints the fix. ` +
      "If this run is the repair, see docs/operate/troubleshooting.md#a-member-is-down-before-an-unpredicted-change",
  );
  await endRun(`${REFUSED_TITLE}\n${refusal}`);
}

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  unknown: "it did not answer over SSH",
  "no-quorum": "etcd has no quorum",
};
