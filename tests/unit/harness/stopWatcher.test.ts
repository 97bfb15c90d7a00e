import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { recordEvent } from "../../../lab/watch/record.ts";
import { StopWatcher } from "../../e2e/harness/stopWatcher.ts";

let dir: string;
let watcher: StopWatcher;
let listed: number[];
let learners: number[];

function record(event: Parameters<typeof recordEvent>[1]): void {
  jest.advanceTimersByTime(100);
  recordEvent(dir, event);
}

function etcd(index: number, what: "ready" | "stopped" | "exited"): void {
  const members = listed.map((i) => ({
    peerURLs: [`https://10.240.0.1${i}:2380`],
    isLearner: learners.includes(i),
  }));
  record({ type: `etcd ${what}`, host: `c${index}`, members: what === "exited" ? null : members });
}

function boot(index: number): void {
  record({ type: "booted", host: `c${index}`, ip: `10.240.0.1${index}`, disks: [`disk-${index}`] });
}

const violators = (): string[] => watcher.violations().map(({ host }) => host);

beforeEach(() => {
  jest.useFakeTimers();
  dir = mkdtempSync(join(tmpdir(), "stop-watcher-"));
  watcher = new StopWatcher(dir);
  listed = [0, 1, 2];
  learners = [];
  for (const index of listed) {
    boot(index);
    etcd(index, "ready");
  }
});
afterEach(() => {
  jest.useRealTimers();
  rmSync(dir, { recursive: true });
});

test("a rolling restart is recorded, and is no violation", () => {
  for (const index of listed) {
    etcd(index, "stopped");
    etcd(index, "ready");
  }
  expect(watcher.stops()).toMatchObject([
    { host: "c0", by: "product", wasRunning: true, running: ["c1", "c2"], down: [] },
    { host: "c1", running: ["c0", "c2"] },
    { host: "c2", running: ["c0", "c1"] },
  ]);
  expect(watcher.endTest()).toBeUndefined();
});

test("overlapping stops fail the test, and the message marks the second one", () => {
  etcd(0, "stopped");
  etcd(1, "stopped");
  expect(watcher.endTest()?.message).toMatch(
    /^! \S+ c1: etcd stopped by the product; running: c2; down: c0$/m,
  );
});

test("a VM that has booted is down until its etcd is ready", () => {
  record({ type: "VM stopped", host: "c0", isByHand: false });
  etcd(0, "stopped");
  boot(0);
  record({ type: "VM deleted", host: "c1", isByHand: false });
  expect(violators()).toEqual(["c1"]);
});

test("a VM counts as down from the request to delete it, and its shutdown is not a second stop", () => {
  record({ type: "VM deleted", host: "c0", isByHand: true });
  etcd(1, "stopped");
  etcd(0, "stopped");
  record({ type: "disk deleted", disk: "disk-0", isByHand: false });
  expect(watcher.stops().map(({ host, what, by }) => [host, what, by])).toEqual([
    ["c0", "VM deleted", "test"],
    ["c1", "etcd stopped", "product"],
    ["c0", "disk deleted", "product"],
  ]);
  expect(violators()).toEqual(["c1"]);
});

test.each([
  ["frozen", "thawed"],
  ["partitioned", "healed"],
] as const)("a member is down from %s until %s", (fault, repair) => {
  record({ type: fault, host: "c2" });
  etcd(0, "stopped");
  etcd(0, "ready");
  record({ type: repair, host: "c2" });
  etcd(1, "stopped");
  expect(violators()).toEqual(["c0"]);
});

test("a crash is no violation, and neither is stopping the VM of a crashed member", () => {
  etcd(0, "exited");
  etcd(1, "exited");
  record({ type: "VM stopped", host: "c1", isByHand: false });
  expect(violators()).toEqual([]);
  etcd(2, "stopped");
  expect(violators()).toEqual(["c2"]);
});

test("members that were removed may go together, and are not missed when another VM stops", () => {
  listed = [0];
  for (const index of [1, 2, 0]) {
    record({ type: "VM deleted", host: `c${index}`, isByHand: false });
    etcd(index, "stopped");
  }
  expect(watcher.stops().map(({ wasRunning }) => wasRunning)).toEqual([false, false, true]);
  expect(violators()).toEqual([]);
});

test("hosts whose etcd never lists the members are watched all the same", () => {
  for (const type of ["etcd ready", "etcd stopped"] as const)
    for (const host of ["c3", "c4"]) record({ type, host, members: null });
  expect(violators()).toEqual(["c4"]);
});

test("a learner may be stopped, but no voter while there is one", () => {
  learners = [2];
  etcd(0, "stopped");
  etcd(2, "stopped");
  expect(violators()).toEqual(["c0"]);
});

test("a stop is the test's only if its command on that host could have caused it", () => {
  etcd(0, "exited");
  watcher.labCommand(["ssh", "c1", "sudo systemctl restart etcd"]);
  watcher.hostCommand("c2", ["systemctl", "show", "etcd"]);
  etcd(1, "stopped");
  etcd(2, "stopped");
  expect(violators()).toEqual(["c2"]);
});

test("destroy may stop everything, but only while it runs", () => {
  const end = watcher.labCommand(["pulumi", "destroy", "--yes"]);
  etcd(0, "stopped");
  etcd(1, "stopped");
  end();
  etcd(2, "stopped");
  expect(violators()).toEqual(["c2"]);
});

test.each([
  ["before the run", -1, ["c0"]],
  ["during the run, just before the stop", 1_000, []],
  ["during the run, long before the stop", 20_000, ["c0"]],
])("a fault that the test injects %s", (_when, beforeStopMs, expected) => {
  if (beforeStopMs > 0) watcher.labCommand(["pulumi", "up"]);
  record({ type: "power cut", host: "c2" });
  if (beforeStopMs > 0) jest.advanceTimersByTime(beforeStopMs);
  else watcher.labCommand(["pulumi", "up"]);
  etcd(0, "stopped");
  expect(violators()).toEqual(expected);
});

test("a declaration covers the stops that it selects, and ends with its test", () => {
  watcher.allow(({ host }) => host === "c1");
  for (const index of listed) etcd(index, "stopped");
  expect(violators()).toEqual(["c2"]);
  jest.advanceTimersByTime(1);
  watcher.endTest();
  etcd(1, "ready");
  etcd(1, "stopped");
  expect(violators()).toEqual(["c1"]);
});
