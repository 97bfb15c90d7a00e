import { INSTANCE, LabApi, prepare, REGION, SUBNETWORK, VM, ZONE } from "./labApi.ts";

// Operations with Google's latencies, on a fake clock.

let lab: LabApi;
beforeEach(async () => {
  lab = new LabApi();
  await prepare(lab);
  await lab.conditions({ latency: "gce" });
});
afterEach(() => lab.close());

const status = async (path: string) => (await lab.get(path)).status;
const operationOf = ({ selfLink }: { selfLink?: unknown }) => String(selfLink).replace(/^.*\/p1\//, "");

test("a VM goes through the intermediate statuses as it starts, stops and is deleted", async () => {
  const started = operationOf(await lab.must("POST", `${ZONE}/instances`, INSTANCE));
  expect([await status(VM), await status(started)]).toEqual(["PROVISIONING", "RUNNING"]);
  lab.clock += 6_000;
  expect(await status(VM)).toBe("STAGING");
  lab.clock += 6_000;
  expect([await status(VM), await status(started)]).toEqual(["RUNNING", "DONE"]);

  await lab.must("POST", `${VM}/stop`);
  expect(await status(VM)).toBe("STOPPING");
  const machineType = { machineType: `${ZONE}/machineTypes/e2-medium` };
  expect(await lab.refusal("POST", `${VM}/setMachineType`, machineType)).toContain("must be stopped");
  lab.clock += 20_000;
  expect(await status(VM)).toBe("TERMINATED");

  await lab.must("DELETE", VM);
  expect(await status(VM)).toBe("STOPPING");
  expect(lab.hostCalls.at(-1)).toBe('stop "controller-0"');
  lab.clock += 20_000;
  expect((await lab.call("GET", VM)).status).toBe(404);
  expect(await lab.get(`${ZONE}/disks/data-0`)).not.toHaveProperty("users");
});

test("a resource that is still being created cannot be created again, deleted or used", async () => {
  const pods = { ...SUBNETWORK, name: "pods", ipCidrRange: "10.241.0.0/24" };
  await lab.must("POST", `${REGION}/subnetworks`, pods);
  const path = `projects/p1/${REGION}/subnetworks/pods`;
  expect(await lab.refusal("POST", `${REGION}/subnetworks`, pods)).toContain("already exists");
  expect(await lab.refusal("DELETE", `${REGION}/subnetworks/pods`)).toBe(
    `400 The resource '${path}' is not ready`,
  );
  const address = { name: "a", addressType: "INTERNAL", subnetwork: path };
  expect(await lab.refusal("POST", `${REGION}/addresses`, address)).toContain("is not ready");
  lab.clock += 12_000;
  await lab.must("POST", `${REGION}/addresses`, address);
});

test("running operations finish on time even if the API was killed meanwhile", async () => {
  const made = operationOf(await lab.must("POST", `${ZONE}/instances`, INSTANCE));
  await lab.restart();
  expect([await status(made), await status(VM)]).toEqual(["RUNNING", "PROVISIONING"]);
  lab.clock += 12_000;
  await lab.restart();
  expect([await status(made), await status(VM)]).toEqual(["DONE", "RUNNING"]);
});

test("a deletion that fails reports the error, and the resource remains", async () => {
  await lab.must("POST", `${ZONE}/instances`, INSTANCE);
  lab.clock += 12_000;
  lab.broken.add("destroy");
  const started = operationOf(await lab.must("DELETE", VM));
  lab.clock += 20_000;
  expect(await lab.get(started)).toMatchObject({
    status: "DONE",
    error: { errors: [{ code: "INTERNAL_ERROR", message: "destroy is broken" }] },
  });
  expect(await lab.get(VM)).toMatchObject({ name: "controller-0" });
});

test("in a stockout, a new VM is visible until its operation fails, and a stopped VM stays stopped", async () => {
  const out = (...stockouts: object[]) => lab.conditions({ stockouts });
  const NO_ROOM = { status: "DONE", error: { errors: [{ code: "ZONE_RESOURCE_POOL_EXHAUSTED" }] } };
  await out({ zone: "us-west1-c", family: "e2" });
  const started = operationOf(await lab.must("POST", `${ZONE}/instances`, INSTANCE));
  expect(await status(VM)).toBe("PROVISIONING");
  lab.clock += 12_000;
  expect(await lab.get(started)).toMatchObject(NO_ROOM);
  for (const path of [VM, `${ZONE}/disks/controller-0`])
    expect((await lab.call("GET", path)).status).toBe(404);

  await out({ zone: "us-west1-c", family: "n2" }, { zone: "us-west1-a" });
  await lab.must("POST", `${ZONE}/instances`, INSTANCE);
  lab.clock += 12_000;
  await lab.must("POST", `${VM}/stop`);
  lab.clock += 20_000;
  await out({ zone: "us-west1-c" });
  const again = operationOf(await lab.must("POST", `${VM}/start`));
  lab.clock += 12_000;
  expect(await lab.get(again)).toMatchObject(NO_ROOM);
  expect(await status(VM)).toBe("TERMINATED");
});
