import { constants } from "node:os";

const SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;

const actions = new Set<{ readonly run: () => void }>();
let hasHungUp = false;

/**
 * Calls `handler` for Ctrl-C, SIGTERM and a closed terminal, instead of letting them end the process. It is for a command
 * whose clean-up is not synchronous. Returns a function that removes the handler.
 */
export function onInterrupt(handler: (signal: NodeJS.Signals) => void): () => void {
  const listener = (signal: NodeJS.Signals) => {
    hasHungUp ||= signal === "SIGHUP";
    handler(signal);
  };
  for (const signal of SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of SIGNALS) process.off(signal, listener);
  };
}

/** Whether a command is cleaning up after its terminal has closed. */
export function isAfterHangUp(): boolean {
  return hasHungUp;
}

/** The shell's usual exit code for a process that this signal has ended. */
export function exitCodeFor(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/**
 * Runs `work`, and calls `action` if this process exits or gets a signal before the work has finished. Neither would
 * run a `finally` block. `action` must be synchronous.
 *
 * A signal ends the process with the shell's usual code. The exception is a command that uses {@link onInterrupt}, which
 * then decides when to exit.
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
  if (process.listenerCount(signal) === 1) process.exit(exitCodeFor(signal));
}
