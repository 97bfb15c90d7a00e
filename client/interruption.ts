import { constants } from "node:os";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

const actions = new Set<{ readonly run: () => void }>();

/**
 * Runs `work`, and calls `action` if this process exits or gets a signal before the work has finished. Neither would
 * run a `finally` block. `action` must be synchronous.
 *
 * A signal ends the process with the shell's usual code, 128 plus its number. The exception is a command that listens
 * for that signal itself, which then decides when to exit.
 */
export async function ifInterrupted<T>(action: () => void, work: () => Promise<T>): Promise<T> {
  const entry = { run: action };
  // Go first, because the listener in components/engine/failClosed.ts skips those that come after it.
  if (actions.size === 0) listen("prependListener");
  actions.add(entry);
  try {
    return await work();
  } finally {
    actions.delete(entry);
    if (actions.size === 0) listen("off");
  }
}

/** Runs `work`, and then `cleanUp`, even if the work fails or the process is interrupted. */
export function withCleanUp<T>(cleanUp: () => void, work: () => Promise<T>): Promise<T> {
  return ifInterrupted(cleanUp, work).finally(cleanUp);
}

function listen(method: "prependListener" | "off"): void {
  process[method]("exit", onExit);
  for (const signal of SIGNALS) process[method](signal, onSignal);
}

/** The innermost work is cleaned up first. */
function onExit(): void {
  for (const { run } of [...actions].reverse()) run();
}

function onSignal(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) process.exit(128 + constants.signals[signal]);
}
