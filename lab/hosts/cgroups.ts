import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { signal } from "./signal.ts";

const KILL_MS = 10_000;

/**
 * The hierarchies that a host's systemd writes to. Each host needs its own cgroup in them, or all would share one tree.
 */
const HIERARCHIES = ["/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified"];

/** With cgroup v2 there is a single hierarchy, mounted at the root. */
function hierarchies(): string[] {
  const found = HIERARCHIES.filter((dir) => existsSync(join(dir, "cgroup.procs")));
  return found.length > 0 ? found : ["/sys/fs/cgroup"];
}

/** Creates a host's cgroups and returns their `cgroup.procs` files. */
export function createCgroups(machine: string): string[] {
  return hierarchies().map((dir) => {
    mkdirSync(join(dir, machine), { recursive: true });
    return join(dir, machine, "cgroup.procs");
  });
}

/** Removes a host's cgroups, deepest first. Any that are still in use are skipped. */
export function removeCgroups(machine: string): void {
  for (const dir of hierarchies()) removeTree(join(dir, machine));
}

/** The hosts that have a cgroup, in the lab with this network namespace. */
export function machinesWithCgroups(netns: string): string[] {
  const names = hierarchies().flatMap((dir) =>
    readdirSync(dir).filter((name) => name.startsWith(`${netns}-`)),
  );
  return [...new Set(names)];
}

/**
 * The processes of a host. Its init survives if systemd-nspawn is killed, and can then be found only by its cgroups.
 */
export function processesOf(machine: string): number[] {
  return [...new Set(hierarchies().flatMap((dir) => processesBelow(join(dir, machine))))];
}

/** Kills every process of a host. @throws Error if one survives. */
export async function killProcesses(machine: string): Promise<void> {
  const end = Date.now() + KILL_MS;
  for (let pids = processesOf(machine); pids.length > 0; pids = processesOf(machine)) {
    if (Date.now() > end) throw new Error(`${machine}: these processes survived SIGKILL: ${pids.join(", ")}`);
    for (const pid of pids) signal(pid, "SIGKILL");
    await setTimeout(50);
  }
}

function processesBelow(dir: string): number[] {
  if (!existsSync(dir)) return [];
  const below = readdirSync(dir, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap((entry) => processesBelow(join(dir, entry.name)));
  return [...readPids(join(dir, "cgroup.procs")), ...below];
}

function readPids(file: string): number[] {
  try {
    return readFileSync(file, "utf8").split("\n").filter(Boolean).map(Number);
  } catch {
    // The cgroup was removed in the meantime.
    return [];
  }
}

function removeTree(dir: string): void {
  if (!existsSync(dir)) return;
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(join(dir, entry.name));
  }
  try {
    rmdirSync(dir);
  } catch {
    // It still has processes. Teardown retries once they are gone.
  }
}
