import { OperationFailed, Provider, type Resource } from "./harness/provider.ts";
import { labApp, RecordedApi } from "./harness/recordedApi.ts";
import { secret, UNKNOWN, type WireMap } from "./harness/wire.ts";

/* What a failed run leaves in the state, and what stays secret. The lab's API rejects requests on demand. */

const ADDRESS = "gcp:compute/address:Address";
const DISK = "gcp:compute/disk:Disk";
const FIREWALL = "gcp:compute/firewall:Firewall";
const NETWORK = "gcp:compute/network:Network";
const AT = "/compute/v1/projects/p1";

const api = new RecordedApi(labApp());
let gcp: Provider;
beforeAll(async () => {
  await api.start();
  gcp = Provider.start("gcp", {
    project: "p1",
    region: "us-west1",
    zone: "us-west1-c",
    accessToken: "/dev/null/lab",
    computeCustomEndpoint: `${api.url}/compute/v1/`,
  });
  await gcp.make(NETWORK, { name: "n", autoCreateSubnetworks: false });
});
afterAll(() => api.stop());
afterEach(() => refuse());

const refuse = (...requests: string[]) => {
  api.refusals = new Map(requests.map((request) => [request, 400]));
};
/** What is left of the resource. */
const failing = async (running: Promise<unknown>) => {
  const error = await running.catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(OperationFailed);
  return (error as OperationFailed).partial;
};

test("a firewall rule whose update failed is recorded as updated until the next refresh", async () => {
  const rule = { name: "f", network: "n", allows: [{ protocol: "tcp" }], sourceTags: ["a"] };
  const made = await gcp.make(FIREWALL, rule);
  refuse(`PATCH ${AT}/global/firewalls/f`);
  const changed = { ...rule, sourceTags: ["b"] };
  const after = { ...(await failing(gcp.update(FIREWALL, made, changed))), inputs: changed } as Resource;
  expect((await gcp.diff(FIREWALL, after, changed)).changes).toBe("NONE");
  const seen = (await gcp.read(FIREWALL, after)) as Resource;
  expect((await gcp.diff(FIREWALL, seen, changed)).detailed).toEqual({ "sourceTags[0]": "UPDATE" });
});

test("a disk that could not grow is unchanged, and the next run tries again", async () => {
  const disk = { name: "grows", size: 20, type: "pd-ssd" };
  const made = await gcp.make(DISK, disk);
  refuse(`POST ${AT}/zones/us-west1-c/disks/grows/resize`);
  const larger = { ...disk, size: 30 };
  const after = { ...(await failing(gcp.update(DISK, made, larger))), inputs: larger } as Resource;
  expect((await gcp.diff(DISK, after, larger)).detailed).toEqual({ size: "UPDATE" });
  expect((await gcp.diff(DISK, after, disk)).changes).toBe("NONE");
});

test("the state omits a resource that was not created, and keeps one that was only partly created", async () => {
  refuse(`POST ${AT}/zones/us-west1-c/disks`, `POST ${AT}/regions/us-west1/addresses/a/setLabels`);
  expect(await failing(gcp.make(DISK, { name: "d", size: 20 }))).toBeUndefined();
  const address = { name: "a", addressType: "EXTERNAL", labels: { env: "dev" } };
  expect(await failing(gcp.make(ADDRESS, address))).toMatchObject({ outputs: { name: "a" } });
});

test("secrets stay secret in a preview, in the state and after a refresh", async () => {
  const of = (description: WireMap) => ({
    name: "s",
    network: "n",
    allows: [{ protocol: "tcp" }],
    description,
  });
  const preview = await gcp.create(FIREWALL, of(secret(UNKNOWN)), true);
  expect(preview.outputs.description).toEqual(secret(UNKNOWN));
  const made = await gcp.make(FIREWALL, of(secret("private")));
  for (const seen of [made, await gcp.read(FIREWALL, made)])
    expect([seen?.inputs.description, seen?.outputs.description]).toEqual([
      secret("private"),
      secret("private"),
    ]);
});

test("labels changed outside the program show as drift, and labels that it does not manage are kept", async () => {
  const disk = { name: "labelled", size: 20, labels: { env: "dev" } };
  const made = await gcp.make(DISK, disk);
  const { labelFingerprint } = made.outputs;
  const body = JSON.stringify({ labels: { env: "prod", other: "kept" }, labelFingerprint });
  const headers = { authorization: "Bearer lab", "content-type": "application/json" };
  const setLabels = `${api.url}${AT}/zones/us-west1-c/disks/labelled/setLabels`;
  await fetch(setLabels, { method: "POST", headers, body });
  const drifted = (await gcp.read(DISK, made)) as Resource;
  expect(drifted.inputs.labels).toEqual({ env: "prod" });
  const repaired = await gcp.update(DISK, drifted, disk);
  expect(repaired.outputs.effectiveLabels).toEqual({ env: "dev", other: "kept" });
});
