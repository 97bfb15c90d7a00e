import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";

// Runs the commands in docs/operate/troubleshooting.md#finish-a-run-that-failed, with the lab creating resources as slowly as Google Cloud.

const lab = new Lab();
const cluster = new Cluster(lab);
const VM = "zones/us-west1-b/instances/controller-1";

// A secret may be readable for only part of a run, so keep every checkpoint for the harness to search.
lab.env.PULUMI_DIY_BACKEND_RETAIN_CHECKPOINTS = "true";

beforeAll(() => lab.boot("--latency", "gce"));
afterAll(() => lab.down());

/** Kills the engine while the lab is creating the resource at `path`. */
async function killWhile(what: string, path: string, ...flags: string[]): Promise<void> {
  const run = lab.startUp(...flags);
  const begun = await run.shows((output) => new RegExp(`${what} creat`).exec(output)?.[0]);
  if (!begun) {
    const { output } = await run.ended;
    // Google Cloud is still creating the resource that the previous run was waiting for when it was killed.
    if (/resourceNotReady/.test(output)) return killWhile(what, path, ...flags);
    throw new Error(`it ended without ${what}:\n${output}`);
  }
  for (;;) {
    const { name } = (await lab.api("GET", path)) as { name?: string };
    if (name !== undefined) break;
  }
  expect(lab.cutNow()).toBe(true);
  expect((await run.ended).status).not.toBe(0);
  await lab.unlock();
}

function countCheckpoints(): number {
  return readdirSync(join(lab.dir, "state/.pulumi/stacks/etcd-on-gce")).length;
}

test("after a kill while the network is being created, up fails and recover adds the network to the state", async () => {
  await killWhile("Network etcd-network", "global/networks/kubernetes-the-hard-way");
  // The conflict is either the network or the service account that was being created in parallel.
  expect(await lab.upRefused()).toMatch(/Error 409: .* already exists/);
  expect(await lab.recover()).toContain("etcd-network");
});

test("after a kill while a VM is being created, recover adds it, and up keeps it and gives it its host key", async () => {
  await killWhile("Instance controller-1", VM, "--refresh");
  expect(await lab.recover()).toContain("controller-1");
  const { id } = (await lab.api("GET", VM)) as { id: string };
  const checkpoints = countCheckpoints();
  await lab.mustUp({}, "--refresh");
  expect(countCheckpoints()).toBeGreaterThan(checkpoints + 10);
  expect(((await lab.api("GET", VM)) as { id: string }).id).toBe(id);
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

test("after a kill while a VM is being replaced, recover records the new VM, and the rollout continues after a refresh", async () => {
  await lab.set({ image: "projects/ubuntu-os-cloud/global/images/family/ubuntu-2204-lts" });
  const first = "zones/us-west1-a/instances/controller-0";
  const { id } = (await lab.api("GET", first)) as { id: string };
  const run = lab.startUp();
  expect(await run.shows((output) => /Instance controller-0 creat/.exec(output)?.[0])).toBeDefined();
  for (;;) {
    const now = (await lab.api("GET", first)) as { id?: string };
    if (now.id !== undefined && now.id !== id) break;
  }
  expect(lab.cutNow()).toBe(true);
  await run.ended;
  await lab.unlock();
  expect(await lab.recover()).toContain("controller-0");
  // Unlike `up --refresh`, this leaves what it has read in the state, the history and the backups.
  await lab.must("pulumi", "refresh", "--yes", "--skip-preview", "--non-interactive");
  await lab.mustUp({}, "--refresh");
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

test("recover changes nothing when no operation is pending", async () => {
  expect(await lab.recover()).toEqual([]);
});

test("a locked stack is left alone: up and stack import name the lock's holder, and cancel releases it", async () => {
  const locks = join(lab.dir, "state/.pulumi/locks/organization/etcd-on-gce/lab");
  mkdirSync(locks, { recursive: true });
  // Use a live PID, because the lab removes the locks of dead processes.
  const lock = { pid: process.pid, username: "runner", hostname: "etcd-runner", timestamp: new Date() };
  writeFileSync(join(locks, "2d0c0f1c-0000-4000-8000-000000000000.json"), JSON.stringify(lock));
  const said = /locked by 1 lock\(s\)[\s\S]*created by runner@etcd-runner/;
  expect(await lab.upRefused()).toMatch(said);
  const file = join(lab.dir, "state.json");
  writeFileSync(file, (await lab.quietly("pulumi", "stack", "export")).stdout, { mode: 0o600 });
  expect((await lab.run("pulumi", "stack", "import", "--file", file)).output).toMatch(said);
  await lab.must("pulumi", "cancel", "--yes", "--non-interactive");
  await lab.mustUp();
});
