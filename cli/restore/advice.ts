// How to go on with an unfinished restore.

import type { FailureKind } from "../../client/errors";
import { shellQuote } from "../../core/controller/shell";
import { pulumiCommand, toolCommand } from "../../core/toolCommand";
import { isDiskGone, type Machine, stepByHand } from "../members/machines";
import { namesOf, reached, type Surveyed } from "../members/survey";
import type { RestoreContext } from "./context";
import { hasKnownRecords, isSettingPending, STAGES } from "./stage";

/** Deleting a VM does not help if it is gone already, or if SSH access has failed before reaching it. */
const FAILURES_OUTSIDE_VM: readonly FailureKind[] = ["no-vm", "local", "tunnel", "bastion"];

/** Repeats the options that the marker normally supplies, because a restore onto lost VMs has no marker. */
export function commandTo(action: "continue" | "abort", { options, members }: RestoreContext): string {
  const key = options.configKey === "restoreFrom" ? "" : ` --config-key ${shellQuote(options.configKey)}`;
  // Where a marker records this flag, it must lapse if the cluster serves again.
  const ignores = action === "continue" && options.ignoreSurvivors && !members.some(hasKnownRecords);
  const flags = `${key}${options.grant ? "" : " --no-grant"}${ignores ? " --ignore-survivors" : ""}`;
  return toolCommand(`restore --${action}${flags}`, options);
}

/** The line that goes before any advice on reaching a member's data. It is empty unless the stack file requests a restore. */
export function abortFirstAdvice(context: RestoreContext): string {
  if (!isSettingPending(context) || STAGES[context.restore.stage].onAbort !== "undo") return "";
  return (
    `To keep the member's data, first run \`${commandTo("abort", context)}\`. ` +
    `Until then, \`pulumi up\` is refused, or restores the backup in ${context.options.configKey}.\n`
  );
}

/** A restore needs every controller. Its `pulumi up` recreates a VM that is gone, but cannot repair one that hangs. */
function silentAdvice(members: readonly Surveyed[]): string[] {
  const silent = members.filter((member) => !member.status && !FAILURES_OUTSIDE_VM.includes(member.kind));
  if (silent.length === 0) return [];
  if (members.length > 1 && reached(members).length === 0)
    return [
      "No controller answered when this command began. If their VMs were running, check your SSH access: docs/operate/networks-and-ssh.md#ssh-access",
    ];
  return [
    `If ${namesOf(silent)} cannot be brought back, delete ${silent.length === 1 ? "its" : "each"} VM, keep the data disk, ` +
      "and continue the restore, which recreates the VM: docs/operate/restore.md#a-controller-does-not-answer",
  ];
}

/** How to bring back a controller, without touching any data disk. */
export function bringBackAdvice(name: string, machine: Machine, { options }: RestoreContext): string {
  if (machine.vmStatus === null)
    return (
      `The VM of ${name} is gone, but its data disk still exists. Recreate the VM with \`${pulumiCommand("up --refresh", options)}\`, ` +
      "which may then fail for lack of a quorum: docs/operate/incidents.md#a-lost-vm"
    );
  // The cause may be on this machine, so nothing here may touch the VM. `status` can tell the causes apart.
  if (machine.vmStatus === "RUNNING" && machine.hasDisk)
    return `${name} did not answer, although its VM is running. \`${toolCommand("status", options)}\` says why.`;
  const { problem, advice, command } = stepByHand(name, machine);
  return [problem, command && `Run \`${command}\`.`, advice].filter(Boolean).join(" ");
}

/** The command mounts the disk without starting etcd, which a restore may have stopped. A new VM has no mount unit yet. */
export function unmountedAdvice(
  members: readonly Surveyed[],
  { options, machines }: RestoreContext,
): string[] {
  return reached(members)
    .filter(({ controller, status }) => status.data === "unknown" && !isDiskGone(controller.name, machines))
    .map(({ controller: { name }, status }) => {
      const mount = status.version
        ? toolCommand(`ssh ${name} sudo systemctl start var-lib-etcd.mount`, options)
        : pulumiCommand("up --refresh", options);
      return `The data disk of ${name} is not mounted, or cannot be read. Mount it with \`${mount}\`.`;
    });
}

/** Adds a line to an error's message for the controllers that may keep the restore from finishing. */
export function withWayOut(message: string, context: RestoreContext): string {
  const { members } = context;
  // On a VM that has not been set up, continuing the restore mounts the disk.
  const setUp = members.filter(({ status }) => status?.version);
  return [message, ...unmountedAdvice(setUp, context), ...silentAdvice(members)].join("\n");
}
