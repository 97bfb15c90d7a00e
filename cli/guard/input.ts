import { closeSync, openSync, readSync } from "node:fs";
import { decodeText } from "../stack/textFile.ts";

/** The guard does not understand its input. The message never quotes the input's values. */
export class GuardInputError extends Error {}

const MAX_MIB = 128;
const POLL_MS = 2;

/** Reads a file, or stdin if the name is `-`. It stops at the ceiling, because the size of a pipe is not known. */
export function readInput(name: string): string {
  // Only the part that is read into takes up memory.
  const bytes = Buffer.allocUnsafe(MAX_MIB * 2 ** 20 + 1);
  const descriptor = name === "-" ? 0 : openSync(name, "r");
  try {
    for (let size = 0; size < bytes.length;) {
      const read = readWaiting(descriptor, bytes.subarray(size));
      if (read === 0) return decodeText(bytes.subarray(0, size));
      size += read;
    }
    throw new GuardInputError(`the input is larger than ${MAX_MIB} MiB, which is the guard's limit`);
  } finally {
    if (name !== "-") closeSync(descriptor);
  }
}

/** Node.js makes stdin non-blocking as soon as a package imports `node:process`, so an empty pipe fails instead of waiting. */
function readWaiting(descriptor: number, into: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, into);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EAGAIN") throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
  }
}

/** @throws GuardInputError if a part of the input has more of something than its ceiling. */
export function requireAtMost(ceiling: number, count: number, part: string, things: string): void {
  if (count > ceiling)
    throw new GuardInputError(
      `${part} has more than ${ceiling.toLocaleString("en")} ${things}, which is the guard's limit`,
    );
}
