import { type ExecFileOptions, execFile } from "node:child_process";

/** How a program ended. `exitCode` is undefined if it was killed or could not be started. */
export interface Finished {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number | undefined;
  readonly error: (Error & { readonly killed?: boolean | undefined; readonly code?: unknown }) | undefined;
}

/** Runs a program with `input` on its stdin, which keeps keys and scripts out of the process list. Never rejects. */
export function runProgram(
  [program = "", ...args]: readonly string[],
  input: string,
  options: ExecFileOptions = {},
): Promise<Finished> {
  return new Promise((resolve) => {
    const child = execFile(program, args, { ...options, encoding: "utf8" }, (error, stdout, stderr) => {
      const exitCode = !error ? 0 : typeof error.code === "number" ? error.code : undefined;
      resolve({ stdout, stderr, exitCode, error: error ?? undefined });
    });
    // A program that exits without reading its input says why in its exit code and stderr.
    child.stdin?.on("error", () => undefined).end(input);
  });
}
