import type { Resource } from "../../../api/store.ts";
import { IMAGE, INSTANCE, LabApi, prepare, REGION, VM, ZONE } from "./labApi.ts";

// The calls that the API makes to the host backend for VMs, disks, firewall rules and external addresses.

let lab: LabApi;
beforeEach(async () => {
  lab = new LabApi();
  await prepare(lab);
  await lab.must("POST", `${ZONE}/instances`, INSTANCE);
  lab.hostCalls = [];
});
afterEach(() => lab.close());

const act = (action: string, body?: Resource) => lab.must("POST", `${VM}/${action}`, body);
const natIp = async () => {
  const { networkInterfaces } = (await lab.get(VM)) as {
    networkInterfaces: { accessConfigs?: Resource[] }[];
  };
  return networkInterfaces[0]?.accessConfigs?.[0]?.natIP;
};

test("a VM is stopped, started, reset and deleted; its boot disk is deleted and its data disk is kept", async () => {
  for (const action of ["stop", "start", "reset"]) await act(action);
  await lab.must("DELETE", VM);
  expect(lab.hostCalls).toEqual([
    `stop "controller-0"`,
    expect.stringMatching(/^start \{"name":"controller-0","ip":"10\.240\.0\.10",/),
    `reset "controller-0"`,
    `destroy "controller-0"`,
    expect.stringMatching(/^deleteDisk /),
  ]);
  expect(await lab.get(`${ZONE}/disks/data-0`)).not.toHaveProperty("users");
  expect((await lab.call("GET", `${ZONE}/disks/controller-0`)).status).toBe(404);
});

test("a VM that fails to start leaves nothing behind", async () => {
  await lab.must("DELETE", VM);
  lab.broken.add("start");
  expect(await lab.refusal("POST", `${ZONE}/instances`, INSTANCE)).toBe("500 start is broken");
  for (const path of [VM, `${ZONE}/disks/controller-0`])
    expect((await lab.call("GET", path)).status).toBe(404);
  expect(await lab.get(`${ZONE}/disks/data-0`)).not.toHaveProperty("users");
  expect(await lab.get(`${REGION}/addresses/controller-0`)).not.toHaveProperty("users");
});

test("a firewall rule applies in its latest form, from its creation until its deletion", async () => {
  const rule = {
    name: "etcd",
    network: "projects/p1/global/networks/kthw",
    allowed: [{ IPProtocol: "TCP", ports: ["2379"] }],
    sourceTags: ["controller"],
  };
  await lab.must("POST", "global/firewalls", rule);
  await lab.must("PATCH", "global/firewalls/etcd", { sourceTags: [], sourceRanges: ["10.0.0.0/8", "::/0"] });
  const enforced = {
    name: "etcd",
    network: "projects/p1/global/networks/kthw",
    // The hosts have IPv4 only: nothing comes from the other range.
    sourceRanges: ["10.0.0.0/8"],
    sourceTags: [],
    targetTags: [],
    protocols: [{ protocol: "tcp", ports: ["2379"] }],
  };
  expect(lab.firewall).toEqual([[enforced], [expect.objectContaining({ tags: ["controller"] })]]);
  await lab.must("DELETE", "global/firewalls/etcd");
  expect(lab.firewall).toEqual([[], [expect.anything()]]);
});

test("an ephemeral external address changes after a stop, and a reserved one does not", async () => {
  const first = await natIp();
  await act("stop");
  expect(await natIp()).toBeUndefined();
  await act("start");
  const second = await natIp();
  expect(second).not.toBe(first);
  expect(lab.firewall).toEqual([[], [expect.objectContaining({ externalIp: second })]]);
  await act("deleteAccessConfig?networkInterface=nic0&accessConfig=External+NAT");
  await lab.must("POST", `${REGION}/addresses`, { name: "ext-0", addressType: "EXTERNAL" });
  const { address } = await lab.get(`${REGION}/addresses/ext-0`);
  await act("addAccessConfig?networkInterface=nic0", { natIP: address });
  await act("stop");
  expect(await natIp()).toBe(address);
  expect(await lab.refusal("DELETE", `${REGION}/addresses/ext-0`)).toContain("is already being used by");
});

test("a VM from a custom image runs that image's release, and a family resolves to its newest image", async () => {
  await lab.must("DELETE", VM);
  for (const [name, sourceImage] of [
    ["golden-1", IMAGE],
    ["golden-2", IMAGE.replace("12", "13")],
  ])
    await lab.must("POST", "global/images", { name, family: "golden", sourceImage });
  const disks = [{ boot: true, initializeParams: { sourceImage: "global/images/family/golden" } }];
  await lab.must("POST", `${ZONE}/instances`, { ...INSTANCE, disks });
  expect(lab.hostCalls.at(-1)).toContain(`"release":"trixie"`);
});

test("the API keeps its resources across a restart", async () => {
  const read = () =>
    Promise.all([VM, `${ZONE}/disks/data-0`, "global/networks/kthw"].map((path) => lab.get(path)));
  const before = await read();
  await lab.restart();
  expect(await read()).toEqual(before);
});

test("stops and deletions are reported to the watcher, unless the API refuses them", async () => {
  await lab.refusal("DELETE", `${ZONE}/disks/data-0`);
  for (const action of ["stop", "start", "reset"]) await act(action);
  await lab.must("DELETE", VM);
  await lab.must("DELETE", `${ZONE}/disks/data-0`);
  expect(lab.stops.map(({ type }) => type)).toEqual(["VM stopped", "VM reset", "VM deleted", "disk deleted"]);
});
