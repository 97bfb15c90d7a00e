import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { machineTypeTransform, ownProgram } from "../e2e/harness/ownProgram.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// Changes that Pulumi makes although the settings do not call for them. The lab's watcher fails any of these tests if
// two members are down at once.

const HOSTS = controllers(3);
const ALL_VMS = ["--replace", "**gcp:compute/instance:Instance::controller-*"];
const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, ...sumOf("3.4.10") });
  clients = await startClients(lab);
});
afterAll(() => lab.down());

const zoneOf = (host: string) => `zones/us-west1-${"abc"[HOSTS.indexOf(host)]}`;

async function sshLogins(): Promise<string[]> {
  const count = "journalctl -u ssh --no-pager | grep -c 'Accepted publickey'";
  return Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-c", count)));
}

test("while a member is down, the preview refuses to replace another member's VM, but not its own", async () => {
  const replace = (host: string) =>
    lab.run("pulumi", "up", "--yes", "--non-interactive", "--replace", `**:Instance::${host}`);
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  const logins = await sshLogins();
  await lab.must("pulumi", "preview", "--non-interactive");
  expect(await sshLogins()).toEqual(logins);

  const refused = await replace("controller-0");
  expect(refused.output).toMatch(/would replace the VM of controller-0.*controller-2: etcd is stopped/s);
  expect(refused.status).not.toBe(0);
  expect(lab.membersTakenDown()).toEqual([]);

  expect(await replace("controller-2")).toMatchObject({ status: 0 });
  await cluster.expectAsDeclared();
});

test("--replace of the data disks is refused in the preview, and fails harmlessly without one", async () => {
  const allDisks = ["--replace", "**gcp:compute/disk:Disk::controller-*"];
  const preview = await lab.run("pulumi", "preview", "--non-interactive", ...allDisks);
  expect(preview.output).toMatch(/Pulumi would replace its data disk.*#replace-one-data-disk/);
  expect(await lab.upRefused({}, ...allDisks)).toContain("already exists");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual([]);
});

test.each([
  ["one address", "controller-1-address", ["controller-1"]],
  ["all addresses", "controller-*-address", HOSTS],
])("--replace of %s recreates one VM at a time, and keeps the members", async (_, name, hosts) => {
  const ids = await cluster.memberIds();
  await lab.mustUp({}, "--replace", `**:Address::${name}`);
  expect(lab.membersTakenDown()).toEqual(hosts);
  expect(await cluster.memberIds()).toEqual(ids);
  await cluster.expectAsDeclared();
});

test("a refresh keeps a VM whose key revocation action and interface type were set outside Pulumi", async () => {
  const vm = `${zoneOf("controller-1")}/instances/controller-1`;
  await lab.api("POST", `${vm}/stop`);
  const live = (await lab.api("GET", vm)) as { networkInterfaces: object[] };
  const networkInterfaces = [{ ...live.networkInterfaces[0], nicType: "GVNIC" }];
  await lab.api("PUT", vm, { ...live, keyRevocationActionType: "NONE", networkInterfaces });
  await lab.api("POST", `${vm}/start`);
  await untilWell(lab, "controller-1");
  await lab.mustUp({}, "--refresh");
  expect(lab.membersTakenDown()).toEqual([]);
  expect(await lab.api("GET", vm)).toMatchObject({
    keyRevocationActionType: "NONE",
    networkInterfaces: [{ nicType: "GVNIC" }],
  });
});

test("an older state, from before the disks were replaced, loses no data", async () => {
  const older = (await lab.quietly("pulumi", "stack", "export")).stdout;
  const refusal = await lab.upRefused({ dataDiskType: "pd-balanced" });
  await lab.mustUp({ acceptDataLoss: /acceptDataLoss (\w{16})/.exec(refusal)?.[1] ?? "" });
  for (const host of HOSTS)
    expect(await lab.api("GET", `${zoneOf(host)}/disks/${host}-etcd-data`)).toMatchObject({
      type: expect.stringMatching(/pd-balanced$/),
    });
  await lab.mustUp({}, "--expect-no-changes");
  await lab.unset("acceptDataLoss");
  await lab.importState(older);
  const preview = await lab.run("pulumi", "preview", "--non-interactive");
  expect(preview.output).toMatch(/Pulumi would replace its data disk.*pulumi up --refresh/);
  expect(await lab.upRefused()).toContain("already exists");
  await lab.mustUp({}, "--refresh");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  await cluster.expectAsDeclared();
});

test("boot disks that were grown by hand are named in the preview, and a refresh replaces one VM at a time", async () => {
  for (const host of HOSTS) await lab.api("POST", `${zoneOf(host)}/disks/${host}/resize`, { sizeGb: 30 });
  const output = await lab.mustUp({}, "--refresh");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  expect(output).toContain("controller-2: bootDiskSizeGb changed outside Pulumi");
});

test("with bootDiskSizeGb set as the preview advises, a grown boot disk replaces nothing", async () => {
  for (const host of HOSTS) await lab.api("POST", `${zoneOf(host)}/disks/${host}/resize`, { sizeGb: 30 });
  await lab.mustUp({ bootDiskSizeGb: "30" }, "--refresh");
  expect(lab.membersTakenDown()).toEqual([]);
});

test("a display that was enabled by hand is named in the preview, and a refresh stops one VM at a time", async () => {
  for (const host of HOSTS) {
    const vm = `${zoneOf(host)}/instances/${host}`;
    await lab.api("POST", `${vm}/stop`);
    await lab.api("PATCH", `${vm}/updateDisplayDevice`, { enableDisplay: true });
    await lab.api("POST", `${vm}/start`);
    await untilWell(lab, host);
  }
  const output = await lab.mustUp({}, "--refresh");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  expect(output).toContain("controller-2: enableDisplay changed outside Pulumi");
});

test.each([
  ["transforms", "e2-standard-4"],
  ["transformations", "e2-standard-8"],
] as const)(
  "the %s option causes a rolling change, and the next up changes nothing and opens no SSH connection",
  async (option, machineType) => {
    const program = ownProgram(lab, machineTypeTransform(machineType, option));
    await lab.mustUp({}, ...program);
    expect(lab.membersTakenDown()).toEqual(HOSTS);
    const logins = await sshLogins();
    const output = await lab.mustUp({}, ...program, "--expect-no-changes");
    expect(output).not.toContain("What this run does");
    expect(await sshLogins()).toEqual(logins);
  },
);

test("--target of the VMs is a rolling change, and the next up finishes it", async () => {
  await lab.mustUp({ machineType: "e2-standard-4" }, "--target", "**:Instance::controller-*");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  await lab.mustUp({ machineType: "e2-standard-2" }, "--exclude", "**command:remote:Command**");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual([...HOSTS, ...HOSTS]);
  await cluster.expectAsDeclared();
});

test("a run that replaces VMs but leaves out their commands stops after the first", async () => {
  const output = await lab.upRefused({}, ...ALL_VMS, "--exclude", "**command:remote:Command**");
  expect(output).toContain("--target or --exclude left out the commands");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual(["controller-0"]);
});

test("an emptied label keeps its value, and the preview's advice empties it everywhere", async () => {
  await lab.mustUp({ "labels.environment": "prod" });
  expect(await lab.mustUp({ "labels.environment": "" })).toContain(
    'cannot empty a label, so it stays "prod"',
  );
  expect((await lab.run("verify")).output).toContain("remove environment from labels");
  await lab.unset("labels");
  await lab.mustUp({ "labels.placeholder": "yes" });
  await lab.unset("labels");
  await lab.mustUp({ "labels.environment": "" });
  await cluster.expectAsDeclared();
  expect(lab.membersTakenDown()).toEqual([]);
});

async function expectPreviewRefused(urn: string, what: string): Promise<void> {
  const preview = await lab.run("pulumi", "preview", "--non-interactive", "--replace", urn);
  expect(preview.output).toContain(`Pulumi would replace the cluster's ${what}`);
  expect(preview.status).not.toBe(0);
}

test.each([
  ["network", "**:Network::etcd-network"],
  ["subnet", "**:Subnetwork::etcd-network-subnet"],
])("--replace of the %s is refused in the preview, and fails harmlessly without one", async (what, urn) => {
  const { caCertPem } = await lab.outputs();
  await expectPreviewRefused(urn, what);
  expect(await lab.upRefused({}, "--replace", urn)).toContain("already exists");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual([]);
  expect((await lab.outputs()).caCertPem).toBe(caCertPem);
});

test("--replace of everything is refused in the preview, and without one keeps the VMs and the CA", async () => {
  const { caCertPem } = await lab.outputs();
  await expectPreviewRefused("**", "network");
  // Which error comes first depends on whether Pulumi has saved the emptied outputs before the program reads them.
  expect(await lab.upRefused({}, "--replace", "**")).toMatch(/already exists|etcd-on-gce recover/);
  await lab.must("tool", "recover");
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual([]);
  expect((await lab.outputs()).caCertPem).toBe(caCertPem);
});

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "unpredicted changes", { longestGapMs: "unlimited" }));
