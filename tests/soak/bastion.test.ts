import { setTimeout as sleep } from "node:timers/promises";
import { addDeployKey, makeBastion } from "../e2e/harness/bastion.ts";
import { Cluster, controllers, SEED_IDS, zoneOf } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";

// Tests what is specific to a bastion: the plugin opens one stream through it for each connection attempt, and is not
// notified when a node dies.

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
const sh = (host: string, script: string) => lab.onHost(host, "sh", "-c", script);

beforeAll(() => lab.boot());
afterAll(() => lab.down());

test("a first up finishes if the deploy key is added to the bastion while it runs", async () => {
  // The bastion needs the cluster's subnet, so a run that can create no VM comes first.
  for (const host of HOSTS) await lab.must("stockout", zoneOf(host));
  await lab.upRefused();
  for (const host of HOSTS) await lab.must("restock", zoneOf(host));
  await lab.set(await makeBastion(lab));

  const run = lab.startUp();
  const refusals = "journalctl -u ssh | grep -c 'authenticating user jump' || true";
  expect(await run.shows((output) => /waiting for its SSH host key/.exec(output)?.[0])).toBeDefined();
  for (let second = 0; Number(await sh("bastion", refusals)) < HOSTS.length; second++) {
    expect(second).toBeLessThan(120);
    await sleep(1_000);
  }
  await addDeployKey(lab);
  const { status, output } = await run.ended;
  expect([status, output]).toEqual([0, expect.stringContaining("member-0-install created")]);
});

test("a host key is replaced through the bastion", async () => {
  await lab.mustUp({}, "--replace", "**:PrivateKey::controller-0-host-key");
  expect(lab.stops()).toEqual([]);
});

test("replaced and recreated VMs are reachable through the bastion", async () => {
  await lab.mustUp({ image: "projects/ubuntu-os-cloud/global/images/family/ubuntu-2204-lts" });
  for (const host of HOSTS) await cluster.loseVm(host);
  await lab.mustUp({}, "--refresh");
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
});

test("a node that dies during a phase fails the run within two minutes, and the error names it", async () => {
  await lab.set({ quotaBackendBytes: "4294967296" });
  const run = lab.startUp();
  expect(
    await run.shows((output) => /restarting etcd with the declared configuration/.exec(output)?.[0]),
  ).toBeDefined();
  await lab.must("power-off", "controller-0");
  const began = Date.now();
  const { status, output } = await run.ended;
  expect([status === 0, Date.now() - began < 120_000]).toEqual([false, true]);
  expect(output).toMatch(/member-0-converge \*\*updating failed\*\*/);
  expect(output).toContain("exited without exit status or exit signal");
  expect(output).not.toMatch(/member-1-converge updating/);
});

test("a node that is powered off fails the run after sshDialErrorLimit attempts", async () => {
  const began = Date.now();
  const output = await lab.upRefused({ sshDialErrorLimit: "3" }, "--target", "**::member-0-install");
  expect(Date.now() - began).toBeLessThan(200_000);
  expect(output).toMatch(/proxy: after 3 failed attempts: ssh: rejected: connect failed/);
  await lab.must("reset", "controller-0");
  await untilWell(lab, "controller-0");
  await lab.mustUp();
  await cluster.expectMembers(3);
});

test("destroy works without the bastion", async () => {
  await lab.api("DELETE", "zones/us-west1-a/instances/bastion");
  await lab.api("DELETE", "global/firewalls/bastion-ssh");
  await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
});
