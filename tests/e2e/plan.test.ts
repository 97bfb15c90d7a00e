import { Cluster, controllers } from "./harness/cluster";
import { Lab } from "./harness/lab";

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
const PREVIEW = ["pulumi", "preview", "--non-interactive"] as const;

beforeAll(async () => {
  await lab.boot();
});
afterAll(() => lab.down());

test("a refused first up says why, and creates nothing", async () => {
  const why = 'machineType: got "e2-standard-3"; us-west1-a has no such type';
  expect(await lab.upRefused({ machineType: "e2-standard-3" })).toContain(why);
  await lab.unset("machineType");
  expect(await lab.mustUp()).toContain("gcp:compute:Network etcd-network created");
});

test.each([
  ["networkName", "other-net", "kubernetes-the-hard-way"],
  ["subnetName", "other-subnet", "kubernetes"],
  ["subnetCidr", "10.241.0.0/24", "10.240.0.0/24"],
])("changing %s is refused by both preview and up, and restarts no member", async (name, now, was) => {
  const before = await cluster.pids(HOSTS);
  await lab.set({ [name]: now });
  const refusal = `${name}: got "${now}"; set it back to ${was}`;
  const preview = await lab.run(...PREVIEW);
  expect([preview.status === 0, preview.output]).toEqual([false, expect.stringContaining(refusal)]);
  expect(await lab.upRefused()).toContain(refusal);
  expect(await cluster.pids(HOSTS)).toEqual(before);
  await lab.unset(name);
});

test("changing the region is refused", async () => {
  const output = await lab.upRefused({ region: "europe-west1", zones: "europe-west1-b" });
  await lab.unset("region", "zones");
  expect(output).toContain('region: got "europe-west1"; set it back to us-west1');
});

test("once the refused settings are reverted, up changes nothing", async () => {
  const before = await cluster.pids(HOSTS);
  expect(await lab.mustUp()).toContain("unchanged");
  expect(await cluster.pids(HOSTS)).toEqual(before);
});

test("if a VM is missing, the run fails and names the command that recreates it", async () => {
  await cluster.loseVm("controller-1");
  const advice =
    "controller-1: its VM is gone, but Pulumi's state does not reflect that; run `pulumi up --refresh`";
  const preview = await lab.run(...PREVIEW);
  expect([preview.status === 0, preview.output]).toEqual([false, expect.stringContaining(advice)]);
  expect(await lab.upRefused()).toContain(advice);
  await lab.mustUp({}, "--refresh");
  await cluster.expectMembers(3);
  await cluster.expectAsDeclared();
});

test("a targeted run that excludes a stopped VM succeeds with a warning", async () => {
  await lab.api("POST", "zones/us-west1-b/instances/controller-1/stop");
  const up = await lab.mustUp({ "sshSourceRanges[0]": "10.1.0.0/24" }, "--target", "**::etcd-network-ssh");
  expect(up).toContain("controller-1: its VM is still stopped; run `pulumi up --refresh` to start it");
  await lab.mustUp();
  await cluster.expectMembers(3);
});
