import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import { processesWith, recordOf, runningProcess, saveRecord } from "../../../commands/shared/processes.ts";

// The lab uses these functions to choose which processes to kill, so they must never match another process.

const { test } = needs("Linux");

let directory: string;
let child: ChildProcess;
let pid: number;
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "processes-"));
  child = spawn("sh", ["-c", "echo; read line"], { env: { ...process.env, OF_LAB: "file:///a/state" } });
  pid = child.pid ?? 0;
  // While it is being started, /proc shows none of its variables.
  await new Promise((resolve) => child.stdout?.once("data", resolve));
});
afterEach(() => {
  child.kill("SIGKILL");
  rmSync(directory, { recursive: true });
});

test("a record matches its running process, but not another one with the same PID", async () => {
  const file = join(directory, "record.json");
  saveRecord(file, pid);
  expect(runningProcess(file)).toEqual(recordOf(pid));
  const saved = JSON.parse(readFileSync(file, "utf8")) as { startTicks: number };
  writeFileSync(file, JSON.stringify({ ...saved, startTicks: saved.startTicks - 1 }));
  expect(runningProcess(file)).toBeUndefined();
  saveRecord(file, pid);
  const closed = new Promise((resolve) => child.on("close", resolve));
  child.kill("SIGKILL");
  await closed;
  expect(runningProcess(file)).toBeUndefined();
});

test("a process is found by an environment variable, whose whole value must match", () => {
  expect(processesWith("OF_LAB=file:///a/state")).toEqual([pid]);
  expect(processesWith("OF_LAB=file:///a")).toEqual([]);
});
