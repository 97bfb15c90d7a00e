import { join } from "node:path";
import { execa, type ResultPromise } from "execa";
import { ROOT } from "../../lab/commands/shared/paths.ts";

const TIMEOUT_MS = 900_000;

/** Flags of every `pulumi up` here. */
export const UP = ["up", "--yes", "--skip-preview", "--non-interactive"] as const;

/** Runs one of the lab's commands to its end. It rejects with what was printed when the command fails. */
export function lab(...args: readonly string[]): ResultPromise<{ encoding?: "utf8" }> {
  return execa(join(ROOT, "lab/bin/lab"), args, { cwd: ROOT, timeout: TIMEOUT_MS });
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

export async function timed(work: () => PromiseLike<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

export function compared(what: string, ms: number, other: string, otherMs: number): string {
  return `${what}: ${seconds(ms)}; ${other}: ${seconds(otherMs)}, ratio ${(ms / otherMs).toFixed(2)}`;
}

export function p99(values: number[]): number {
  return values.sort((a, b) => a - b)[Math.floor(values.length * 0.99)] ?? Number.NaN;
}
