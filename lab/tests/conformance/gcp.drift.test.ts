import { Provider, type Resource } from "./harness/provider.ts";
import { labApp, RecordedApi } from "./harness/recordedApi.ts";
import type { WireMap } from "./harness/wire.ts";

// What the plugin does after a change outside the program. This follows the provider's source; it was not recorded.

const DISK = "gcp:compute/disk:Disk";
const INSTANCE = "gcp:compute/instance:Instance";

const api = new RecordedApi(labApp());
const providerFor = (project: string): Provider =>
  Provider.start("gcp", {
    project,
    region: "us-west1",
    zone: "us-west1-c",
    accessToken: "/dev/null/lab",
    computeCustomEndpoint: `${api.url}/compute/v1/`,
  });
let gcp: Provider;

beforeAll(async () => {
  await api.start();
  gcp = providerFor("p1");
  await gcp.make("gcp:compute/network:Network", { name: "n", autoCreateSubnetworks: false });
  await gcp.make("gcp:compute/subnetwork:Subnetwork", {
    name: "s",
    network: "n",
    ipCidrRange: "10.240.0.0/24",
  });
});
afterAll(() => api.stop());

test("a subnet is found by name or by its full link, but not by a short link", async () => {
  const subnet = (args: WireMap) => gcp.invoke("gcp:compute/getSubnetwork:getSubnetwork", args);
  const short = "projects/p1/regions/us-west1/subnetworks/s";
  await expect(subnet({ selfLink: short })).rejects.toThrow(`value ${short} was not a self link`);
  const byLink = { selfLink: `https://www.googleapis.com/compute/v1/${short}` };
  for (const args of [byLink, { project: "p1", region: "us-west1", name: "s" }])
    expect(await subnet(args)).toMatchObject({ ipCidrRange: "10.240.0.0/24" });
});

test("after gcp:project changes, a disk stays in the old project and look-ups go to the new one", async () => {
  const disk = { name: "stays", size: 20 };
  const made = await gcp.make(DISK, disk);
  const moved = providerFor("p2");
  expect((await moved.diff(DISK, made, disk)).changes).toBe("NONE");
  expect((await moved.update(DISK, made, { ...disk, size: 30 })).outputs).toMatchObject({
    project: "p1",
    size: 30,
  });
  await expect(moved.invoke("gcp:compute/getDisk:getDisk", { name: "stays" })).rejects.toThrow(
    "projects/p2/zones/us-west1-c/disks/stays not found",
  );
  expect((await moved.diff(DISK, made, { ...disk, project: "p2" })).replaces).toEqual(["project"]);
});

/** Returns the HTTP status. */
async function callApi(method: string, path: string, body = {}): Promise<number> {
  const headers = { authorization: "Bearer lab", "content-type": "application/json" };
  return (await fetch(`${api.url}/compute/v1/${path}`, { method, headers, body: JSON.stringify(body) }))
    .status;
}

/** Makes a VM, changes it through the API while it is stopped, and returns its state after a refresh. */
async function changedByHand(
  name: string,
  method: string,
  action: string,
  body: object,
): Promise<[Resource, WireMap]> {
  const inputs = {
    name,
    machineType: "n2-standard-2",
    allowStoppingForUpdate: true,
    bootDisk: { initializeParams: { image: "projects/debian-cloud/global/images/family/debian-12" } },
    networkInterfaces: [{ subnetwork: "s" }],
  };
  const made = await gcp.make(INSTANCE, inputs);
  const call = (verb: string, how = "POST", sent = {}) => callApi(how, `${made.id}/${verb}`, sent);
  expect(await call(action, method, body)).toBe(400);
  expect([await call("stop"), await call(action, method, body), await call("start")]).toEqual([
    200, 200, 200,
  ]);
  return [(await gcp.read(INSTANCE, made)) as Resource, inputs];
}

/** The changes that the plugin has requested since the last call. */
const actions = (): string[] =>
  api.take().flatMap(({ method, path }) => (method === "GET" ? [] : path.slice(path.lastIndexOf("/") + 1)));

test("a display that was enabled by hand is disabled again, which stops the VM", async () => {
  const [refreshed, inputs] = await changedByHand("display", "PATCH", "updateDisplayDevice", {
    enableDisplay: true,
  });
  expect((await gcp.diff(INSTANCE, refreshed, inputs)).detailed).toEqual({ enableDisplay: "DELETE" });
  api.take();
  const updated = await gcp.update(INSTANCE, refreshed, inputs);
  expect(actions()).toEqual(["stop", "updateDisplayDevice", "start"]);
  expect((await gcp.diff(INSTANCE, updated, inputs)).changes).toBe("NONE");
});

test("a minimum CPU platform that was set by hand stays, unless the program sets another", async () => {
  const byHand = { minCpuPlatform: "Intel Ice Lake" };
  const [refreshed, inputs] = await changedByHand("platform", "POST", "setMinCpuPlatform", byHand);
  expect(refreshed.outputs).toMatchObject(byHand);
  expect((await gcp.diff(INSTANCE, refreshed, inputs)).changes).toBe("NONE");
  api.take();
  await gcp.update(INSTANCE, refreshed, { ...inputs, minCpuPlatform: "Intel Cascade Lake" });
  expect(actions()).toEqual(["stop", "setMinCpuPlatform", "start"]);
});

test("flow logs are turned on, changed and turned off in place, each time with the subnet's fingerprint", async () => {
  const SUBNET = "gcp:compute/subnetwork:Subnetwork";
  const inputs = { name: "logged", network: "n", ipCidrRange: "10.241.0.0/24" };
  const defaults = {
    aggregationInterval: "INTERVAL_5_SEC",
    filterExpr: "true",
    metadata: "INCLUDE_ALL_METADATA",
  };
  let subnet = await gcp.make(SUBNET, inputs);
  for (const flowSampling of [0.1, 1, undefined]) {
    const wanted = flowSampling ? { ...inputs, logConfig: { flowSampling } } : inputs;
    expect(await gcp.diff(SUBNET, subnet, wanted)).toMatchObject({ changes: "SOME", replaces: [] });
    api.take();
    subnet = await gcp.update(SUBNET, subnet, wanted);
    const logConfig = flowSampling
      ? { enable: true, ...defaults, flowSampling, metadataFields: [] }
      : { enable: false };
    expect(api.take().filter(({ method }) => method !== "GET")).toMatchObject([
      { method: "PATCH", request: { fingerprint: expect.any(String), logConfig } },
    ]);
    const refreshed = (await gcp.read(SUBNET, subnet)) as Resource;
    expect((await gcp.diff(SUBNET, refreshed, wanted)).changes).toBe("NONE");
  }
});

test("a disk that was recreated from a snapshot is replaced, unless that property is ignored", async () => {
  const inputs = { name: "copied", size: 20 };
  const made = await gcp.make(DISK, inputs);
  const sourceSnapshot = "projects/p1/global/snapshots/nightly";
  await callApi("POST", "projects/p1/global/snapshots", { name: "nightly", sourceDisk: made.id });
  await callApi("DELETE", made.id);
  await callApi("POST", "projects/p1/zones/us-west1-c/disks", { name: "copied", sourceSnapshot });
  const refreshed = (await gcp.read(DISK, made)) as Resource;
  expect((await gcp.diff(DISK, refreshed, inputs)).replaces).toEqual(["snapshot"]);
  expect((await gcp.diff(DISK, refreshed, inputs, ["snapshot"])).changes).toBe("NONE");
  expect(await gcp.invoke("gcp:compute/getDisk:getDisk", { name: "copied" })).toMatchObject({
    snapshot: expect.stringContaining(sourceSnapshot),
  });
});

test("it takes two updates to replace 0.0.0.0/0 with a rule's only range", async () => {
  const RULE = "gcp:compute/firewall:Firewall";
  const inputs = {
    name: "clients",
    network: "n",
    allows: [{ protocol: "tcp" }],
    sourceRanges: ["192.0.2.0/24"],
  };
  const made = await gcp.make(RULE, inputs);
  await callApi("PATCH", made.id, { sourceRanges: ["0.0.0.0/0"] });
  const first = await gcp.update(RULE, (await gcp.read(RULE, made)) as Resource, inputs);
  expect(new Set(first.outputs.sourceRanges as string[])).toEqual(new Set(["0.0.0.0/0", "192.0.2.0/24"]));
  expect((await gcp.update(RULE, first, inputs)).outputs.sourceRanges).toEqual(["192.0.2.0/24"]);
});

test.each([
  ["world", ["0.0.0.0/0"], true],
  ["office", ["192.0.2.0/24"], false],
  ["both", ["0.0.0.0/0", "192.0.2.0/24"], false],
])(
  "source ranges that were added to a rule with source tags: %s, %j, are kept: %s",
  async (name, sourceRanges, areKept) => {
    const RULE = "gcp:compute/firewall:Firewall";
    const inputs = { name, network: "n", allows: [{ protocol: "tcp" }], sourceTags: ["controller"] };
    const made = await gcp.make(RULE, inputs);
    await callApi("PATCH", made.id, { sourceRanges });
    const refreshed = (await gcp.read(RULE, made)) as Resource;
    expect((await gcp.diff(RULE, refreshed, inputs)).changes).toBe(areKept ? "NONE" : "SOME");
    const updated = await gcp.update(RULE, refreshed, { ...inputs, description: "another change" });
    expect(updated.outputs.sourceRanges).toEqual(areKept ? sourceRanges : undefined);
  },
);
