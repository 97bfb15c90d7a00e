import type { Route } from "../../core/toolCommand.ts";
import { gcloudStorage } from "../backups/storage.ts";
import { systemClock } from "../clock.ts";
import { err } from "../terminal.ts";
import { type RestoreContext, type RestoreOptions, readContext } from "./context.ts";
import { handleInterrupts, Interrupted } from "./interrupts.ts";
import { pulumiStack } from "./restoreStack.ts";

/**
 * Runs a command on the real stack and bucket. After an interrupt, it exits as soon as `work` has cleaned up.
 *
 * @param defaultRoute applies unless the options have a route. Unlike those, it is not repeated in suggested commands.
 */
export async function withContext<T>(
  options: RestoreOptions,
  work: (context: RestoreContext) => Promise<T>,
  defaultRoute: Route = {},
): Promise<T> {
  const { signal, beginChanges } = handleInterrupts();
  const stack = pulumiStack({ ...defaultRoute, ...options }, signal);
  const io = { stack, storage: gcloudStorage, clock: systemClock, signal, beginChanges };
  try {
    return await work(await readContext(options, io));
  } catch (error) {
    if (!(signal.reason instanceof Interrupted)) throw error;
    err(`${(error as Error).message}\n`);
    // A request that was given up may still be waiting for its controller.
    process.exit(signal.reason.exitCode);
  }
}
