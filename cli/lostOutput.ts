import { closeSync } from "node:fs";
import { isatty } from "node:tty";
import { err } from "./terminal.ts";

const WRITE_FAILED = 2;

/**
 * Keeps the command running when stdout or stderr cannot be written. Node.js would exit at once, which could abandon a
 * restore halfway. Ctrl-C also ends a `| tee`, so a write often fails just as the clean-up begins.
 *
 * A closed pipe or terminal is not an error, because nobody is reading any more. Any other failure, such as a full disk,
 * sets the exit code when the command has ended.
 */
export function surviveLostOutput(): void {
  let hasFailed = false;
  for (const stream of [process.stdout, process.stderr])
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE" || stream.isTTY || hasFailed) return;
      hasFailed = true;
      err(`error: cannot write the output: ${error.message}\n`);
    });

  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on("exit", (exitCode) => {
    // A higher code matters more: the command was interrupted, or the selftest has left resources behind.
    if (hasFailed) process.exitCode = Math.max(exitCode, WRITE_FAILED);
    // Node.js restores a terminal's settings as it exits, and crashes if the terminal is gone, unless we close it first.
    for (const fd of terminals) if (!isatty(fd)) closeSync(fd);
  });
}
