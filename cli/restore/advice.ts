// How to go on with an unfinished restore.

import type { FailureKind } from "../../client/errors";
import { shellQuote } from "../../core/controller/shell";
import { toolCommand } from "../../core/toolCommand";
import { namesOf, reached, type Surveyed } from "../members/survey";
import type { RestoreContext } from "./context";

/** These failures lie on the way to a controller, so a new VM would not help. */
const ROUTE_FAILURES: readonly FailureKind[] = ["local", "tunnel", "bastion"];

/** Repeats the options that the marker normally supplies, because a restore onto lost VMs has no marker. */
export function commandTo(action: "continue" | "abort", { options }: RestoreContext): string {
  const key = options.configKey === "restoreFrom" ? "" : ` --config-key ${shellQuote(options.configKey)}`;
  return toolCommand(`restore --${action}${key}${options.grant ? "" : " --no-grant"}`, options);
}

/** A restore needs every controller. Its `pulumi up` recreates a VM that is gone, but cannot repair one that hangs. */
function silentAdvice(members: readonly Surveyed[]): string[] {
  const silent = members.filter((member) => !member.status && !ROUTE_FAILURES.includes(member.kind));
  if (silent.length === 0) return [];
  return [
    `If ${namesOf(silent)} cannot be brought back, delete ${silent.length === 1 ? "its" : "each"} VM, keep the data disk, ` +
      "and continue the restore, which recreates the VM: docs/operate/restore.md#a-controller-does-not-answer",
  ];
}

export function unmountedAdvice(members: readonly Surveyed[]): string[] {
  return reached(members)
    .filter(({ status }) => status.data === "unknown")
    .map(
      ({ controller: { name } }) =>
        `The data disk of ${name} is not mounted, or cannot be read. Mount it first: docs/operate/incidents.md#an-unmounted-disk`,
    );
}

/** Adds a line to an error's message for the controllers that may keep the restore from finishing. */
export function withWayOut(message: string, { members }: RestoreContext): string {
  return [message, ...unmountedAdvice(members), ...silentAdvice(members)].join("\n");
}
