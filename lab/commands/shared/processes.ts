import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

export { signal } from "../../hosts/signal.ts";

/** Identifies a process. The start time distinguishes it from a later process with the same PID. */
export interface ProcessRecord {
  readonly pid: number;
  /** Clock ticks since boot, field 22 of /proc/PID/stat. */
  readonly startTicks: number;
}

interface Stat {
  readonly state: string;
  readonly startTicks: number;
}

function readStat(pid: number): Stat | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The command name, which comes before these fields, may contain spaces and brackets.
    const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
    return { state: fields[0] ?? "", startTicks: Number(fields[19]) };
  } catch {
    return undefined;
  }
}

/** The record of a running process, or `undefined` when there is none with this pid. */
export function recordOf(pid: number): ProcessRecord | undefined {
  const stat = readStat(pid);
  return stat && stat.state !== "Z" ? { pid, startTicks: stat.startTicks } : undefined;
}

/** Writes a process's record to a file, for another `lab` command to find. */
export function saveRecord(file: string, pid: number): void {
  const record = recordOf(pid);
  if (record) writeFileSync(file, `${JSON.stringify(record)}\n`, { mode: 0o600 });
}

/** Returns the process in a record file, if that same process is still running. */
export function runningProcess(file: string): ProcessRecord | undefined {
  if (!existsSync(file)) return undefined;
  const saved = JSON.parse(readFileSync(file, "utf8")) as ProcessRecord;
  return recordOf(saved.pid)?.startTicks === saved.startTicks ? saved : undefined;
}

/** Deletes a record file. */
export function dropRecord(file: string): void {
  rmSync(file, { force: true });
}

/** The processes that have a variable, `NAME=value`, in the environment they were started with. */
export function processesWith(variable: string): number[] {
  return readdirSync("/proc")
    .filter((entry) => /^\d+$/.test(entry))
    .map(Number)
    .filter((pid) => procList(pid, "environ").includes(variable));
}

/** A process's arguments or environment. The list is empty if the process has exited. */
export function procList(pid: number, file: "cmdline" | "environ"): string[] {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8").split("\0");
  } catch {
    return [];
  }
}

/** Waits for a process to exit. Returns false on timeout. */
export async function waitForExit(record: ProcessRecord, timeoutMs: number): Promise<boolean> {
  const deadline = Date.now() + timeoutMs;
  while (recordOf(record.pid)?.startTicks === record.startTicks) {
    if (Date.now() > deadline) return false;
    await setTimeout(50);
  }
  return true;
}
