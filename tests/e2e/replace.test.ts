import { addDeployKey, ENGINE_RANGE, makeBastion } from "./harness/bastion.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, SEED_IDS } from "./harness/cluster.ts";
import { Lab } from "./harness/lab.ts";
import { ownProgram, setMachineType } from "./harness/ownProgram.ts";
import { expectNothingLost, startClients } from "./harness/watched.ts";
import type { Workload } from "./harness/workload.ts";

const HOSTS = controllers(3);
const ZONES = ["us-west1-a", "us-west1-b", "us-west1-c"];

const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, sshReach: "external", "sshSourceRanges[0]": ENGINE_RANGE });
  clients = await startClients(lab);
});
afterAll(() => lab.down());

/** Returns the VMs' Compute Engine IDs. A replaced VM gets a new ID. */
async function vms(): Promise<string[]> {
  const instances = HOSTS.map((host, i) => lab.api("GET", `zones/${ZONES[i]}/instances/${host}`));
  return (await Promise.all(instances)).map((instance) => (instance as { id: string }).id);
}

test("switching SSH from public to internal addresses, then to a bastion, replaces no VM and restarts no member", async () => {
  const [before, pids] = [await vms(), await cluster.pids(HOSTS)];
  expect((await lab.outputs()).externalAddresses).toHaveLength(3);
  await lab.mustUp({ sshReach: "internal" });
  expect((await lab.outputs()).externalAddresses).toEqual([]);
  const bastion = await makeBastion(lab);
  await addDeployKey(lab);
  const output = await lab.mustUp(bastion);
  expect(output).toContain("member-2-install updated");
  expect([await vms(), await cluster.pids(HOSTS)]).toEqual([before, pids]);
  await cluster.expectAsDeclared();
});

// From here on everything goes through the bastion.
test("no VM is touched while a member is still joining", async () => {
  const learner = ["member", "add", "joining", "--learner", "--peer-urls=https://10.240.0.15:2380"];
  const id = /Member +(\w+) added/.exec((await lab.must("etcdctl", ...learner)).stdout)?.[1] ?? "";
  const output = await lab.upRefused({ machineType: "e2-standard-4" });
  await lab.must("etcdctl", "member", "remove", id);
  expect(output).toContain("controller-0 cannot be stopped safely now, so no further VM was touched");
  expect(output).toContain("JOIN_UNFINISHED");
  expect(lab.membersTakenDown()).toEqual([]);
});

test("a new machine type restarts the VMs one at a time, starting with the member that is down", async () => {
  const [before, pids] = [await vms(), await cluster.pids(HOSTS)];
  await lab.must("freeze", "controller-2");
  const output = await lab.mustUp({ machineType: "e2-standard-4" });
  expect(await vms()).toEqual(before);
  for (const [index, pid] of (await cluster.pids(HOSTS)).entries()) expect(pid).not.toBe(pids[index]);
  const order = [...output.matchAll(/(Instance controller-\d|Command member-\d-converge) updated/g)];
  expect(order.map(([, what]) => what)).toEqual(
    [2, 0, 1].flatMap((i) => [`Instance controller-${i}`, `Command member-${i}-converge`]),
  );
});

test("a transformation that makes each VM wait for the other controllers fails the run, and deletes nothing", async () => {
  const shareAddresses = `({ type, props, opts, resource }) => {
    if (type === "gcp:compute/address:Address") addresses.push(resource);
    if (type !== "gcp:compute/instance:Instance") return undefined;
    const peers = Promise.resolve().then(() => pulumi.all(addresses.map(({ address }) => address)).apply(String));
    return { props: { ...props, metadata: { ...props.metadata, peers } }, opts };
  }`;
  const program = ownProgram(
    lab,
    `{ transformations: [${shareAddresses}] }`,
    "etcd",
    "const addresses = [];",
  );
  const [before, pids] = [await vms(), await cluster.pids(HOSTS)];
  const output = await lab.upRefused({}, ...program);
  expect(output).not.toMatch(/deleting|deleted/);
  expect([await vms(), await cluster.pids(HOSTS)]).toEqual([before, pids]);
  expect(output).toContain("The rollout stopped at controller-0 (waiting for its VM)");
  expect(output).toContain("must not depend on another controller's");
});

test("a transform of the whole stack changes the VMs one at a time", async () => {
  const transform = `pulumi.runtime.registerResourceTransform(${setMachineType("e2-standard-8")});`;
  await lab.mustUp({}, ...ownProgram(lab, "{}", "etcd", transform));
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  expect(await lab.api("GET", "zones/us-west1-c/instances/controller-2")).toMatchObject({
    machineType: expect.stringMatching(/e2-standard-8$/),
  });
});

test.each<[string, Record<string, string>, string[]]>([
  ["a new image", { image: "projects/ubuntu-os-cloud/global/images/family/ubuntu-2204-lts" }, []],
  ["the documented --replace", {}, ["--replace", "**:Instance::*controller-*"]],
])(
  "%s replaces the VMs one at a time, and each member comes back with its data",
  async (_, settings, flags) => {
    const before = await vms();
    await lab.mustUp(settings, ...flags);
    for (const [index, id] of (await vms()).entries()) expect(id).not.toBe(before[index]);
    expect(lab.membersTakenDown()).toEqual(HOSTS);
    expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
  },
);

test("one up recreates the leader's lost VM and changes the quota", async () => {
  await cluster.loseVm(await cluster.leader(HOSTS));
  await lab.mustUp({ quotaBackendBytes: "4294967296" }, "--refresh");
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
});

test("a member loses its VM and data twice, and rejoins under a new ID each time", async () => {
  const seen = [SEED_IDS[1]];
  for (const _time of [1, 2]) {
    await cluster.loseVm("controller-1", true);
    expect(await lab.mustUp({}, "--refresh")).toContain("joined the cluster");
    const id = (await cluster.memberIds())["controller-1"];
    expect(seen).not.toContain(id);
    seen.push(id);
  }
  expect((await cluster.snapshots("controller-1")).length).toBe(1);
});

test("all VMs are lost at once, and the cluster comes back with its data", async () => {
  const before = await cluster.memberIds();
  for (const host of HOSTS) await cluster.loseVm(host);
  await lab.mustUp({}, "--refresh");
  expect(await cluster.memberIds()).toEqual(before);
});

test("after all these reboots, the ARP cache has the right MAC addresses for the gateway and a peer", async () => {
  const known = await lab.onHost("controller-0", "ip", "neighbour");
  expect(known).toContain("10.240.0.1 dev host0 lladdr 42:01:0a:f0:00:01");
  expect(known).toContain("10.240.0.11 dev host0 lladdr 42:01:0a:f0:00:0b");
});

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "VMs replaced and lost", { longestGapMs: "unlimited" }));

test("refresh and destroy succeed with --run-program, where the engine answers without applying anything", async () => {
  // The network cannot be deleted while the bastion and its rule use it.
  await lab.api("DELETE", "zones/us-west1-a/instances/bastion");
  await lab.api("DELETE", "global/firewalls/bastion-ssh");
  for (const command of ["refresh", "destroy"])
    await lab.must("pulumi", command, "--run-program", "--yes", "--skip-preview", "--non-interactive");
  expect(await vms()).toEqual([undefined, undefined, undefined]);
});
