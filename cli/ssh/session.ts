import { runSsh } from "../../client/ssh/client.ts";
import type { Route, Target } from "../../core/toolCommand.ts";
import { openStack } from "../stack/index.ts";
import { accessOf, controllerNamesIn } from "./access.ts";

interface SessionOptions {
  /** ssh reads all of stdin even if the command does not, which would end a `while read` loop around the tool. */
  readonly stdin?: "inherit" | "ignore";
  /** Called with the controller's name if the command exits with code 0. */
  readonly onSuccess?: (controller: string) => void;
}

/**
 * Runs a command on a controller, or a login shell if there is none, attached to this terminal.
 *
 * @param controller by default, the first one that has a VM. Its name depends on `namePrefix`.
 * @returns the command's exit code, or 255 if ssh itself failed.
 */
export async function sshSession(
  options: Target & Route,
  controller: string | undefined,
  command: readonly string[],
  { stdin = "inherit", onSuccess }: SessionOptions = {},
): Promise<number> {
  const state = openStack(options);
  // If no controller has a VM, `accessOf` says so.
  const name = controller ?? controllerNamesIn(state)[0] ?? "controller-0";
  const access = accessOf(state, name, { outside: true, ...options });
  const exitCode = await runSsh(access, command, [stdin, "inherit", "inherit"]);
  if (exitCode === 0) onSuccess?.(name);
  return exitCode;
}
