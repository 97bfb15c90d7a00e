// How to go on with an unfinished restore.

import type { FailureKind } from "../../client/errors";
import { shellQuote } from "../../core/controller/shell";
import { pulumiCommand, toolCommand } from "../../core/toolCommand";
import { namesOf, reached, type Surveyed } from "../members/survey";
import type { RestoreContext, RestoreOptions } from "./context";
import { isSettingPending, STAGES } from "./stage";

/** Deleting a VM does not help if it is gone already, or if SSH access has failed before reaching it. */
const FAILURES_OUTSIDE_VM: readonly FailureKind[] = ["no-vm", "local", "tunnel", "bastion"];

/** Repeats the options that the marker normally supplies, because a restore onto lost VMs has no marker. */
export function commandTo(action: "continue" | "abort", { options }: RestoreContext): string {
  const key = options.configKey === "restoreFrom" ? "" : ` --config-key ${shellQuote(options.configKey)}`;
  return toolCommand(`restore --${action}${key}${options.grant ? "" : " --no-grant"}`, options);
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

/** The command mounts the disk without starting etcd, which a restore may have stopped. A new VM has no mount unit yet. */
export function unmountedAdvice(members: readonly Surveyed[], options: RestoreOptions): string[] {
  return reached(members)
    .filter(({ status }) => status.data === "unknown")
    .map(({ controller: { name }, status }) => {
      const mount = status.version
        ? toolCommand(`ssh ${name} sudo systemctl start var-lib-etcd.mount`, options)
        : pulumiCommand("up --refresh", options);
      return `The data disk of ${name} is not mounted, or cannot be read. Mount it with \`${mount}\`.`;
    });
}

/** Adds a line to an error's message for the controllers that may keep the restore from finishing. */
export function withWayOut(message: string, { members, options }: RestoreContext): string {
  // On a VM that has not been set up, continuing the restore mounts the disk.
  const setUp = members.filter(({ status }) => status?.version);
  return [message, ...unmountedAdvice(setUp, options), ...silentAdvice(members)].join("\n");
}
