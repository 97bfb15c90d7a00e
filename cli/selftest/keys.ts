import { randomBytes } from "node:crypto";
import type { Access } from "../../client/ssh/access.ts";
import { runOnNode } from "../../client/ssh/runOnNode.ts";
import { printableLines } from "../../core/printable.ts";
import { etcdctlCommand } from "../ssh/etcdctl.ts";

export const KEY_PREFIX = "/selftest/";
const TIME_LIMIT_MS = 180_000;

/** Keys with their values. */
export type Data = ReadonlyMap<string, string>;

export function randomData(count: number): Data {
  return new Map(
    Array.from({ length: count }, (_, n) => [`${KEY_PREFIX}${n}`, randomBytes(32).toString("hex")]),
  );
}

/** Runs etcdctl commands on a controller, over one connection, and returns what they print. */
export async function etcdctl(controller: Access, commands: readonly (readonly string[])[]): Promise<string> {
  // The script is on stdin, where etcdctl must not read it.
  const script = ["set -e", ...commands.map((words) => `${etcdctlCommand(words)} </dev/null`)].join("\n");
  const { stdout, stderr, status } = await runOnNode(controller, `${script}\n`, TIME_LIMIT_MS);
  if (status !== 0) throw new Error(`etcdctl failed: ${printableLines(stderr.trim())}`);
  return stdout;
}

/** Reads all keys with a prefix. No key or value of the selftest has a line break. */
export async function readPrefix(controller: Access, prefix: string): Promise<Data> {
  const text = await etcdctl(controller, [["get", "--prefix", prefix]]);
  return new Map([...text.matchAll(/(.+)\n(.*)\n/g)].map(([, key = "", value = ""]) => [key, value]));
}

/** @throws Error unless a member has exactly the expected keys and values. */
export function expectData(found: Data, expected: Data): void {
  const wrong = [...expected].filter(([key, value]) => found.get(key) !== value).map(([key]) => key);
  if (wrong.length > 0)
    throw new Error(
      `${wrong.length} of ${expected.size} keys are missing or have a different value, such as ${wrong[0]}`,
    );
  const extra = [...found.keys()].find((key) => !expected.has(key));
  if (extra) throw new Error(`${extra} was written after the backup, but is still there`);
}

/** @throws Error if a member lacks a key whose write was acknowledged. */
export function expectAcknowledged(found: Data, acknowledged: readonly string[]): void {
  const lost = acknowledged.filter((key) => !found.has(key));
  if (lost.length > 0)
    throw new Error(
      `${lost.length} of ${acknowledged.length} acknowledged writes were lost, such as ${lost[0]}`,
    );
}
