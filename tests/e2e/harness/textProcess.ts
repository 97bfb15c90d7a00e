import type { ChildProcess } from "node:child_process";
import { execa, type Options, type ResultPromise } from "execa";

/** A running program whose output is collected as text. */
export type TextProcess = ResultPromise<{ all: true; encoding: "utf8" }>;

/** Like `execa`, for options that are passed on. It cannot tell from those that the output will be text. */
export function startProcess(program: string, args: readonly string[], options: Options): TextProcess {
  return execa(program, args, { all: true, ...options }) as unknown as TextProcess;
}

/**
 * When execa's timeout has killed a program, it still waits for the end of the output, which a descendant may keep open.
 * Its option `killDescendants` would move them out of the process group that the soak runner stops.
 */
export function stopReadingAfter(timeoutMs: number, child: ChildProcess): void {
  const timer = setTimeout(() => {
    child.stdout?.destroy();
    child.stderr?.destroy();
  }, timeoutMs + 1000);
  child.once("close", () => clearTimeout(timer));
}
