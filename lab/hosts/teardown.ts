import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { killProcesses, machinesWithCgroups, processesOf, removeCgroups } from "./cgroups.ts";
import { mountPoints } from "./mounts.ts";
import { netnsOf } from "./names.ts";
import { attempt, run } from "./run.ts";
import { signal } from "./signal.ts";

/** Removes a whole lab: everything that {@link clearMachine} removes, plus the files of its hosts and disks. */
export async function teardown(labDir: string): Promise<void> {
  await clearMachine(labDir);
  for (const dir of ["hosts", "disks"]) rmSync(join(labDir, dir), { recursive: true, force: true });
}

/**
 * Kills a lab's hosts and removes its mounts, loop devices, cgroups and namespaces. It also cleans up after an
 * interrupted run, and touches only what is named after the lab or is under `labDir`.
 */
export async function clearMachine(labDir: string): Promise<void> {
  const netns = netnsOf(labDir);
  // Kill any daemon whose PID file is gone, and its clients. They would keep the namespace alive.
  for (const pid of await processesIn(netns)) signal(pid, "SIGKILL");
  for (const machine of machinesWithCgroups(netns)) await killProcesses(machine);
  await unmountBelow(labDir);
  await detachLoops(labDir);
  for (const machine of machinesWithCgroups(netns)) removeCgroups(machine);
  for (const name of await namespaces()) {
    if (name === netns || name.startsWith(`${netns}-`)) await attempt("ip", ["netns", "del", name]);
  }
  rmSync(join("/etc/netns", netns), { recursive: true, force: true });
}

/** True if the lab in a directory has any running process: its daemon, an engine or a host. */
export async function isAlive(labDir: string): Promise<boolean> {
  const netns = netnsOf(labDir);
  return (await processesIn(netns)).length > 0 || machinesWithCgroups(netns).flatMap(processesOf).length > 0;
}

async function unmountBelow(labDir: string): Promise<void> {
  // Retry, because umount fails if the mount table changes while it reads it.
  for (let round = 0; round < 5; round++) {
    const below = mountPoints().filter((path) => path.startsWith(`${labDir}/`));
    if (below.length === 0) return;
    for (const path of below.reverse()) await attempt("umount", ["--recursive", "--lazy", path]);
    // Another lab's engine has a copy of all mounts. Removing the directory makes the kernel drop that copy.
    await attempt("rmdir", below);
  }
}

async function detachLoops(labDir: string): Promise<void> {
  // Retry, because a device is not released until its file system has finished unmounting.
  for (let round = 0; round < 50; round++) {
    const loops = loopsBelow(labDir);
    if (loops.length === 0) return;
    for (const name of loops) await attempt("losetup", ["--detach", `/dev/${name}`]);
    await sleep(100);
  }
}

/** Reads sysfs, because `losetup --list` fails if it cannot inspect someone else's device. */
function loopsBelow(labDir: string): string[] {
  return readdirSync("/sys/block").filter((name) =>
    read(`/sys/block/${name}/loop/backing_file`).startsWith(`${labDir}/`),
  );
}

async function namespaces(): Promise<string[]> {
  const list = await run("ip", ["netns", "list"]);
  return list.split("\n").map((line) => line.split(" ")[0] ?? "");
}

async function processesIn(netns: string): Promise<number[]> {
  if (!(await namespaces()).includes(netns)) return [];
  const pids = await run("ip", ["netns", "pids", netns]);
  return pids.split("\n").filter(Boolean).map(Number);
}

function read(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
