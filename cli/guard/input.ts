import { closeSync, openSync, readSync } from "node:fs";
import { decodeText } from "../stack/textFile.ts";

/** The guard does not understand its input. The message never quotes the input's values. */
export class GuardInputError extends Error {}

const MAX_MIB = 128;

/** Reads a file, or stdin if the name is `-`. It stops at the ceiling, because the size of a pipe is not known. */
export function readInput(name: string): string {
  // Only the part that is read into takes up memory.
  const bytes = Buffer.allocUnsafe(MAX_MIB * 2 ** 20 + 1);
  const descriptor = name === "-" ? 0 : openSync(name, "r");
  try {
    for (let size = 0; size < bytes.length;) {
      const read = readSync(descriptor, bytes, size, bytes.length - size, null);
      if (read === 0) return decodeText(bytes.subarray(0, size));
      size += read;
    }
    throw new GuardInputError(`the input is larger than ${MAX_MIB} MiB, which is the guard's limit`);
  } finally {
    if (name !== "-") closeSync(descriptor);
  }
}

/** @throws GuardInputError if a part of the input has more of something than its ceiling. */
export function requireAtMost(ceiling: number, count: number, part: string, things: string): void {
  if (count > ceiling)
    throw new GuardInputError(
      `${part} has more than ${ceiling.toLocaleString("en")} ${things}, which is the guard's limit`,
    );
}
