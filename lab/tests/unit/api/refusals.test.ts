import type { Resource } from "../../../api/store.ts";
import { IMAGE, INSTANCE, LabApi, prepare, REGION, SUBNETWORK, VM, ZONE } from "./labApi.ts";

// The errors from Google that a user of this program can run into, as the lab words them. Stockouts and resources that
// are still being created are in latency.test.ts.

let lab: LabApi;
beforeAll(async () => {
  lab = new LabApi();
  await prepare(lab);
  await lab.must("POST", `${ZONE}/instances`, INSTANCE);
});
afterAll(() => lab.close());

const ACCOUNTS = "/iam/v1/projects/p1/serviceAccounts";
const account = (id: string) => `${id}@p1.iam.gserviceaccount.com`;
const NO_ACCESS = (email: string) => `The user does not have access to service account '${email}'.`;

const BOOT = (diskType: string) => [
  { boot: true, initializeParams: { sourceImage: IMAGE, diskType: `${ZONE}/diskTypes/${diskType}` } },
];
const vm = (changes: Resource) => ({ ...INSTANCE, name: "other", disks: BOOT("pd-balanced"), ...changes });
const nic = (networkIP: string) => ({
  networkInterfaces: [{ subnetwork: `${REGION}/subnetworks/kubernetes`, networkIP }],
});
const type = (name: string) => ({ machineType: `${ZONE}/machineTypes/${name}` });
const ARM = { ...type("c4a-standard-1"), disks: BOOT("hyperdisk-balanced") };

test.each<[what: string, call: string, body: Resource | undefined, words: string]>([
  [
    "a name that is taken",
    "POST global/networks",
    { name: "kthw" },
    "409 The resource 'projects/p1/global/networks/kthw' already exists",
  ],
  [
    "a range that overlaps",
    `POST ${REGION}/subnetworks`,
    { ...SUBNETWORK, name: "two" },
    "conflicts with existing",
  ],
  [
    "a smaller range",
    `POST ${REGION}/subnetworks/kubernetes/expandIpCidrRange`,
    { ipCidrRange: "10.240.0.0/28" },
    "must contain the existing one",
  ],
  [
    "a change of flow logs without the subnetwork's fingerprint",
    `PATCH ${REGION}/subnetworks/kubernetes`,
    { logConfig: { enable: true } },
    "412 Invalid fingerprint.",
  ],
  ["a subnetwork in use", `DELETE ${REGION}/subnetworks/kubernetes`, undefined, "is already being used by"],
  [
    "a network in use",
    "DELETE global/networks/kthw",
    undefined,
    `used by 'projects/p1/${REGION}/subnetworks/kubernetes'`,
  ],
  [
    "a disk in use",
    `DELETE ${ZONE}/disks/data-0`,
    undefined,
    `400 The disk resource 'projects/p1/${ZONE}/disks/data-0'`,
  ],
  ["another VM's disk", `POST ${ZONE}/instances`, { ...INSTANCE, name: "other" }, "400 The disk resource"],
  [
    "an unknown image",
    `POST ${ZONE}/disks`,
    { name: "d", sourceImage: IMAGE.replace("12", "7") },
    "404 The resource",
  ],
  [
    "an unknown machine type",
    `POST ${ZONE}/instances`,
    vm(type("e2-standrad-4")),
    "'e2-standrad-4' does not exist in zone 'us-west1-c'.",
  ],
  [
    "a machine type that the zone lacks",
    `POST ${ZONE}/instances`,
    vm(type("c4-standard-2")),
    "'c4-standard-2' does not exist",
  ],
  [
    "a disk that does not fit",
    `POST ${ZONE}/instances`,
    vm(type("n4-standard-2")),
    "400 pd-balanced disk type cannot be used by n4-standard-2",
  ],
  ["an image of another architecture", `POST ${ZONE}/instances`, vm(ARM), "whose architecture is ARM64"],
])("%s", async (_, call, body, words) => {
  const [method = "", path = ""] = call.split(" ");
  expect(await lab.refusal(method, path, body)).toContain(words);
  for (const left of [`${ZONE}/instances/other`, `${ZONE}/disks/other`])
    expect((await lab.call("GET", left)).status).toBe(404);
});

test("a VM whose internal address is in use fails through its operation, and leaves nothing behind", async () => {
  expect(await lab.must("POST", `${ZONE}/instances`, vm(nic("10.240.0.10")))).toMatchObject({
    error: { errors: [{ message: "IP '10.240.0.10' is already being used by another resource." }] },
  });
  expect((await lab.call("GET", `${ZONE}/instances/other`)).status).toBe(404);
});

test("a protected VM cannot be deleted, and a stopped VM cannot change to another machine generation", async () => {
  await lab.must("POST", `${VM}/setDeletionProtection?deletionProtection=true`);
  expect(await lab.refusal("DELETE", VM)).toContain(
    "Resource cannot be deleted if it's protected against deletion.",
  );
  await lab.must("POST", `${VM}/setDeletionProtection?deletionProtection=false`);
  await lab.must("POST", `${VM}/stop`);
  expect(await lab.refusal("POST", `${VM}/setMachineType`, type("n4-standard-2"))).toContain(
    "cannot be changed from e2-standard-2 to n4-standard-2",
  );
  await lab.must("POST", `${VM}/start`);
});

test("a missing or unusable service account is rejected, also on a VM that was stopped to change it", async () => {
  await lab.must("POST", ACCOUNTS, { accountId: "etcd-vms", serviceAccount: {} });
  const [usable, missing] = [account("etcd-vms"), `serviceAccount:${account("etcd-vms")}`];
  const other = { ...INSTANCE, name: "other" };
  const insert = (email: string) =>
    lab.refusal("POST", `${ZONE}/instances`, { ...other, serviceAccounts: [{ email, scopes: [] }] });
  expect(await insert(missing)).toContain(`400 ${NO_ACCESS(missing)}`);
  await lab.must("POST", `${VM}/stop`);
  await lab.must("POST", `${VM}/setServiceAccount`, { email: usable, scopes: [] });
  await lab.must("POST", `${ACCOUNTS}/${usable}:disable`, {});
  expect(await lab.refusal("POST", `${VM}/setServiceAccount`, { email: usable })).toContain(
    `400 ${NO_ACCESS(usable)}`,
  );
  expect(await insert(usable)).toContain(`400 ${NO_ACCESS(usable)}`);
  await lab.must("POST", `${VM}/start`);
});

test("an image that is larger than the boot disk", async () => {
  const sourceImage = "projects/debian-cloud/global/images/family/debian-12";
  await lab.must("POST", "global/images", {
    name: "golden-1",
    family: "golden",
    sourceImage,
    diskSizeGb: "30",
  });
  const boot = {
    boot: true,
    initializeParams: { sourceImage: "projects/p1/global/images/family/golden", diskSizeGb: "20" },
  };
  expect(
    await lab.refusal("POST", `${ZONE}/instances`, { ...INSTANCE, name: "other", disks: [boot] }),
  ).toContain("Requested disk size cannot be smaller than the image size (30 GB)");
});

test.each<[constraint: string, words: string]>([
  ["compute.requireOsLogin", "project p1."],
  [
    "compute.vmExternalIpAccess",
    `project 424242424242. Add instance projects/p1/${ZONE}/instances/other to the constraint`,
  ],
  ["compute.vmCanIpForward", "projects/p1. Enabling IP forwarding is not allowed for"],
  ["compute.trustedImageProjects", "project p1. Use of images from project debian-cloud is prohibited."],
  [
    "gcp.restrictNonCmekServices",
    "project p1 attempting to create a resource not protected by CMEK crypto key.",
  ],
])("the organisation policy %s, by `lab policy`", async (constraint, words) => {
  await lab.conditions({ constraints: [constraint] });
  const refused = `412 Constraint constraints/${constraint} violated for ${words}`;
  expect(await lab.refusal("POST", `${ZONE}/instances`, { ...INSTANCE, name: "other" })).toContain(refused);
  await lab.conditions({ constraints: [] });
});

test("policies on service accounts and NAT", async () => {
  await lab.conditions({
    constraints: ["iam.disableServiceAccountCreation", "compute.restrictCloudNATUsage"],
  });
  expect(await lab.refusal("POST", ACCOUNTS, { accountId: "etcd-controller" })).toBe(
    "400 Service account creation is not allowed on this project.",
  );
  const nats = [{ name: "nat", sourceSubnetworkIpRangesToNat: "ALL_SUBNETWORKS_ALL_IP_RANGES" }];
  const router = { name: "r", network: "global/networks/kthw", nats };
  expect(await lab.refusal("POST", `${REGION}/routers`, router)).toContain(
    `projects/p1/${REGION}/subnetworks/kubernetes is not allowed to use Cloud NAT.`,
  );
  await lab.conditions({ constraints: [] });
});

test("the policy on flow logs refuses a new subnet without them", async () => {
  await lab.conditions({ constraints: ["compute.requireVpcFlowLogs"] });
  const subnet = { ...SUBNETWORK, name: "logged", ipCidrRange: "10.250.0.0/24" };
  for (const logConfig of [{ enable: false }, { enable: true, flowSampling: 0.05 }])
    expect(await lab.refusal("POST", `${REGION}/subnetworks`, { ...subnet, logConfig })).toContain(
      "412 Constraint constraints/compute.requireVpcFlowLogs violated",
    );
  await lab.must("POST", `${REGION}/subnetworks`, {
    ...subnet,
    logConfig: { enable: true, flowSampling: 0.1 },
  });
  await lab.conditions({ constraints: [] });
});

test("unsupported features are rejected, not ignored", async () => {
  const rule = { name: "f", network: "global/networks/kthw", allowed: [{ IPProtocol: "tcp" }] };
  expect(await lab.refusal("POST", "global/firewalls", { ...rule, direction: "EGRESS" })).toContain("501");
  for (const path of ["global/routes", `${ZONE}/disks?filter=a+%3A+b`])
    expect(await lab.refusal("GET", path)).toContain("501 the lab does not implement");
});

test("a suspended VM must be resumed, not started", async () => {
  await lab.must("POST", `${VM}/suspend`);
  expect(await lab.get(VM)).toMatchObject({ status: "SUSPENDED" });
  expect(await lab.refusal("POST", `${VM}/start`)).toContain("400 You cannot start the instance");
  expect(await lab.refusal("POST", `${VM}/suspend`)).toContain("400 You cannot suspend the instance");
  await lab.must("POST", `${VM}/resume`);
  expect(await lab.get(VM)).toMatchObject({ status: "RUNNING" });
  expect(await lab.refusal("POST", `${VM}/resume`)).toContain("400 You cannot resume the instance");
});
