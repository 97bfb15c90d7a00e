import { spawn, spawnSync } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createLabNetwork } from "../../hosts/network.ts";
import { apiAnswers } from "./api.ts";
import { LabError } from "./labError.ts";
import { inNetnsSameMounts, writeResolverFiles } from "./netns.ts";
import { LAB_DIR, labDirectory, labPath, ROOT } from "./paths.ts";
import {
  dropRecord,
  type ProcessRecord,
  runningProcess,
  saveRecord,
  signal,
  waitForExit,
} from "./processes.ts";
import { readToolchain } from "./toolchain.ts";

const RECORD = labPath("daemon.json");
const LOG = labPath("daemon.log");
const START_TIMEOUT_MS = 60_000;

/** Returns the lab's daemon, or undefined if it is not running. */
export function runningDaemon(): ProcessRecord | undefined {
  return runningProcess(RECORD);
}

/**
 * Starts the network namespace and, inside it, the daemon: API, metadata server, mirror and hosts.
 *
 * @returns false if it was already running.
 * @throws LabError if the machine is missing a requirement, or the daemon does not start.
 */
export async function startDaemon(): Promise<boolean> {
  const { cacheDir } = readToolchain();
  const isRunning = runningDaemon() !== undefined;
  if (!isRunning) checkMachine(cacheDir);
  await createLabNetwork();
  if (isRunning && (await apiAnswers())) return false;
  labDirectory();
  const log = openSync(LOG, "a", 0o600);
  const [command = "", ...args] = inNetnsSameMounts([join(ROOT, "lab/toolchain/run.sh"), "lab/daemon.ts"]);
  const child = spawn(command, args, {
    cwd: ROOT,
    env: { ...process.env, ETCD_LAB_DIR: LAB_DIR, ETCD_LAB_CACHE: cacheDir },
    stdio: ["ignore", log, log],
    detached: true,
  });
  closeSync(log);
  child.unref();
  if (!child.pid)
    throw new LabError("the lab's daemon could not be started; check that nsenter (util-linux) is installed");
  saveRecord(RECORD, child.pid);
  // Write these only now: another lab's `down --all` removes any lab that has these files but no process.
  writeResolverFiles();
  await waitUntilUp();
  return true;
}

/** @throws LabError listing what the machine is missing. Otherwise the lab would start halfway and fail obscurely. */
function checkMachine(cacheDir: string): void {
  const { status, stdout } = spawnSync(join(ROOT, "lab/toolchain/machine.sh"), ["explain", "npm start"], {
    encoding: "utf8",
    env: { ...process.env, ETCD_LAB_CACHE: cacheDir },
  });
  if (status !== 0) throw new LabError(stdout.trim());
}

/** Stops the daemon with SIGTERM, then SIGKILL. Its hosts keep running. */
export async function stopDaemon(): Promise<void> {
  const daemon = runningDaemon();
  if (daemon) {
    signal(daemon.pid, "SIGTERM");
    if (!(await waitForExit(daemon, 15_000))) {
      signal(daemon.pid, "SIGKILL");
      await waitForExit(daemon, 5_000);
    }
  }
  dropRecord(RECORD);
}

async function waitUntilUp(): Promise<void> {
  const deadline = Date.now() + START_TIMEOUT_MS;
  while (!(await apiAnswers())) {
    const alive = runningDaemon() !== undefined;
    if (alive && Date.now() < deadline) {
      await sleep(100);
      continue;
    }
    const end = readFileSync(LOG, "utf8").trimEnd().split("\n").slice(-20).join("\n    ");
    throw new LabError(
      `the lab's daemon ${alive ? `did not respond within ${START_TIMEOUT_MS / 1000} s` : "has exited"}. The last lines of ${LOG}:\n    ${end}`,
    );
  }
}
