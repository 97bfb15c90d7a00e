import { readFileSync } from "node:fs";

/** Linux requires CAP_SYS_RESOURCE to grow a mounted file system. Nothing else in the lab needs it. */
export function mayGrowFileSystems(): boolean {
  const [, effective = "0"] = /^CapEff:\s*(\w+)$/m.exec(readFileSync("/proc/self/status", "utf8")) ?? [];
  return ((BigInt(`0x${effective}`) >> 24n) & 1n) === 1n;
}
