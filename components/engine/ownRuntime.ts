import * as state from "@pulumi/pulumi/runtime/state.js";

/**
 * Runs `work` with its own copy of the SDK's state, as the Automation API does for an inline program. What a refused run
 * leaves pending then stays out of the next run, and the SDK does not report it as a leak when the process exits.
 */
export function withOwnRuntime<T>(work: () => T): T {
  // The function is missing from the SDK's type declarations.
  return (state as unknown as { withLocalStorage(callback: () => T): T }).withLocalStorage(work);
}
