import { runSsh } from "../../client/ssh/client";
import type { Route, Target } from "../../core/toolCommand";
import { openStack } from "../stack";
import { accessOf, controllerNamesIn } from "./access";

/**
 * Runs a command on a controller, or a login shell if there is none, attached to this terminal.
 *
 * @param controller by default, the first one that has a VM. Its name depends on `namePrefix`.
 * @param onSuccess is called with the controller's name if the command exits with code 0.
 * @returns the command's exit code, or 255 if ssh itself failed.
 */
export async function sshSession(
  options: Target & Route,
  controller: string | undefined,
  command: readonly string[],
  onSuccess?: (controller: string) => void,
): Promise<number> {
  const state = openStack(options);
  // If no controller has a VM, `accessOf` says so.
  const name = controller ?? controllerNamesIn(state)[0] ?? "controller-0";
  const exitCode = await runSsh(accessOf(state, name, { outside: true, ...options }), command, "inherit");
  if (exitCode === 0) onSuccess?.(name);
  return exitCode;
}
