import { exitCodeFor, onInterrupt } from "../../client/interruption.ts";
import { err } from "../terminal.ts";
import type { RestoreIo } from "./context.ts";

/** Why the command's signal was aborted. */
export class Interrupted extends Error {
  /** The shell's usual code for the signal. */
  readonly exitCode: number;

  constructor(signal: NodeJS.Signals) {
    super(`Interrupted by ${signal}.`);
    this.exitCode = exitCodeFor(signal);
  }
}

/**
 * Until the first change, a signal ends the process. After it, the command has to undo its changes or say what is left, so
 * the signal only aborts the running step. Further signals are ignored, because npm repeats the one that it gets.
 */
export function handleInterrupts(): Pick<RestoreIo, "signal" | "beginChanges"> {
  const controller = new AbortController();
  let hasChanges = false;
  onInterrupt((name) => {
    const reason = new Interrupted(name);
    if (!hasChanges) {
      err("\nInterrupted. Nothing was changed.\n");
      process.exit(reason.exitCode);
    }
    err("\nStopping, which can take up to two minutes...\n");
    controller.abort(reason);
  });
  return {
    signal: controller.signal,
    beginChanges: () => {
      hasChanges = true;
    },
  };
}
