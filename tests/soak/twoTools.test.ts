import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { testEditedControllers } from "./cases/editedControllers.ts";

// The lock in etcd keeps two tools from each stopping a member. The lab's watcher fails a test if they do.

const HOSTS = controllers(3);
const KEY = "etcd-on-gce/stop-lock";
const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED });
});
afterAll(() => lab.down());

const markForReboot = (hosts = HOSTS) =>
  Promise.all(hosts.map((host) => lab.onHost(host, "touch", "/run/reboot-required")));
const holder = async () => (await lab.must("etcdctl", "get", KEY, "--print-value-only")).stdout.trim();

/** Takes the lock as another run would, and returns the lease's ID. */
async function takeLock(seconds: number, clusterId?: string): Promise<string> {
  const lease = (await lab.must("etcdctl", "lease", "grant", String(seconds))).stdout.split(" ")[1] ?? "";
  const id = clusterId ?? BigInt(await cluster.clusterId()).toString(16);
  await lab.must("etcdctl", "put", KEY, `${id}:reboot-0000/controller-2`, `--lease=${lease}`);
  return lease;
}

test.each([
  ["a VM change", () => lab.set({ machineType: "e2-standard-4" }).then(() => lab.startUp())],
  ["a restart", () => lab.set({ quotaBackendBytes: "4294967296" }).then(() => lab.startUp())],
  ["reboot", () => markForReboot(["controller-0"]).then(() => lab.start("reboot"))],
])("%s waits while another run holds the lock, and leaves no lock behind", async (_, start) => {
  const lease = await takeLock(600);
  const running = await start();
  expect(await running.shows((output) => /waiting.*another run/i.test(output) || undefined)).toBe(true);
  expect(lab.membersTakenDown()).toEqual([]);
  await lab.must("etcdctl", "lease", "revoke", lease);
  expect(await running.ended).toMatchObject({ status: 0 });
  expect(lab.membersTakenDown()).toContain("controller-0");
  expect(await holder()).toBe("");
});

test("a VM change waits for a defrag that has stopped a member, although that member is down", async () => {
  const leader = await cluster.leader(HOSTS);
  const first = HOSTS.find((host) => host !== leader) as string;
  const onLeader = async (...args: string[]) =>
    (await lab.must("etcdctl", `@${leader}`, ...args)).stdout.trim();
  const tool = `/opt/etcd/v${RECOMMENDED}/etcdutl`;
  const held = '#!/bin/sh\nwhile [ -e /run/hold ]; do sleep 0.2; done\nexec "$0.real" "$@"';
  const plant = `mv ${tool} ${tool}.real && printf %s "$0" >${tool} && chmod 755 ${tool} && touch /run/hold`;
  await lab.onHost(first, "sh", "-c", plant, held);

  const defrag = lab.start("tool", "defrag", "--yes");
  await lab.onHost(first, "sh", "-c", "until pgrep -x etcdutl; do sleep 0.2; done");
  // On a busy machine, defrag's own lease could expire before Pulumi has started.
  const lease = (await onLeader("lease", "grant", "900")).split(" ")[1];
  await onLeader("put", KEY, "--ignore-value", `--lease=${lease}`);
  await lab.set({ machineType: "e2-standard-8" });
  const up = lab.startUp();
  expect(await up.shows((output) => /waiting.*another run.*defrag/.test(output) || undefined)).toBe(true);
  expect(lab.membersTakenDown()).toEqual([first]);

  await lab.onHost(first, "rm", "/run/hold");
  const runs = await Promise.all([defrag.ended, up.ended]);
  expect(runs.filter(({ status }) => status !== 0)).toEqual([]);
  await lab.onHost(first, "mv", `${tool}.real`, tool);
});

test("a renewed lock outlives its first lease, and expires once it is abandoned", async () => {
  const firstLease = await takeLock(600);
  await takeLock(60);
  await lab.must("etcdctl", "lease", "revoke", firstLease);
  await markForReboot(["controller-0"]);
  expect((await lab.must("reboot")).output).toMatch(/Waiting for another run/);
  expect(lab.membersTakenDown()).toEqual(["controller-0"]);
});

test("a lock from before a restore has a different cluster ID, and blocks nothing", async () => {
  await takeLock(600, "abc");
  expect(await lab.mustUp({ quotaBackendBytes: "3221225472" })).not.toContain("another run");
});

test("two reboots at once restart each controller once", async () => {
  await markForReboot();
  const runs = await Promise.all([lab.run("reboot"), lab.run("reboot")]);
  expect(runs.filter(({ status }) => status !== 0)).toEqual([]);
  expect(lab.membersTakenDown().sort()).toEqual(HOSTS);
});

describe("on controllers that someone has edited,", () => testEditedControllers(lab));
