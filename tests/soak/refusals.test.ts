import { Lab } from "../e2e/harness/lab.ts";
import { commentOnPreview } from "../e2e/harness/pullRequest.ts";
import { testFailedFirstRun } from "./cases/failedFirstRun.ts";
import { testLocalSsds } from "./cases/localSsd.ts";

// Tests how `pulumi up` reports requests that Google Cloud refuses.

const lab = new Lab();

beforeAll(async () => {
  await lab.boot();
  // Create the settings file, so that the tests can restore it.
  await lab.set({ machineType: "e2-standard-2" });
});
afterAll(() => lab.down());

/** The VMs are created in parallel, so any of them may be the first to be refused. */
const ANY_INSTANCE = /projects\/etcd-lab\/zones\/us-west1-[abc]\/instances\/controller-\d/g;
const EXTERNAL = { sshReach: "external", "sshSourceRanges[0]": "198.51.100.0/24" };

test.each<[constraint: string, words: string, settings?: Record<string, string>]>([
  [
    "iam.disableServiceAccountCreation",
    "Error 400: Service account creation is not allowed on this project.",
  ],
  [
    "compute.restrictCloudNATUsage",
    "violated for projects/etcd-lab. projects/etcd-lab/regions/us-west1/subnetworks/kubernetes is not allowed to use Cloud NAT.",
  ],
  [
    "gcp.restrictNonCmekServices",
    "violated for project etcd-lab attempting to create a resource not protected by CMEK crypto key.",
  ],
  [
    "compute.trustedImageProjects",
    "violated for project etcd-lab. Use of images from project debian-cloud is prohibited.",
  ],
  ["compute.requireOsLogin", "violated for project etcd-lab."],
  [
    "compute.vmCanIpForward",
    "violated for projects/etcd-lab. Enabling IP forwarding is not allowed for INSTANCE.",
  ],
  [
    "compute.vmExternalIpAccess",
    "violated for project 424242424242. Add instance INSTANCE to the constraint to use external IP with it.",
    EXTERNAL,
  ],
])("up reports a violation of %s", async (constraint, words, settings = {}) => {
  const before = lab.settings();
  expect((await lab.must("policy", "deny", constraint)).output).toContain(`${constraint}: denied`);
  const output = await lab.upRefused(settings);
  const isGoogles = constraint.startsWith("iam.") ? "" : `Error 412: Constraint constraints/${constraint} `;
  expect(output.replace(ANY_INSTANCE, "INSTANCE")).toContain(`${isGoogles}${words}`);
  await lab.must("policy", "allow", constraint);
  lab.putSettings(before);
  // The failed run has created other resources. Destroy them, so that the next constraint gets to refuse them.
  await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
});

describe("after a protected stack's first run has failed,", () => testFailedFirstRun(lab));

test("up reports a stockout, and succeeds once the zone has capacity", async () => {
  expect((await lab.must("stockout", "us-west1-b", "e2")).output).toContain(
    "no capacity in us-west1-b for e2",
  );
  const output = await lab.upRefused();
  expect(output).toContain(
    "The zone 'projects/etcd-lab/zones/us-west1-b' does not have enough resources available to fulfill the request.",
  );
  expect(await lab.api("GET", "zones/us-west1-b/instances/controller-1")).toMatchObject({
    error: { code: 404 },
  });
  expect((await lab.must("status")).output).toContain("no capacity in us-west1-b for e2");
  expect((await lab.must("restock", "us-west1-b")).output).toContain("all zones have capacity");
  expect(await lab.mustUp()).toContain("memberList");
});

test("a machine type or image that does not exist fails the run before a VM is touched", async () => {
  const output = await lab.upRefused({
    machineType: "e2-standrad-4",
    image: "projects/debian-cloud/global/images/debian-12-bookwrom-v1",
  });
  expect(output).toContain("Google Cloud does not have what the settings ask for; no VM was touched:");
  expect(output).toContain("us-west1-a has no such type");
  await lab.unset("image");
  await lab.set({ machineType: "e2-standard-2" });
  expect(await lab.api("GET", "zones/us-west1-a/instances/controller-0")).toMatchObject({
    status: "RUNNING",
  });
});

test("missing permission to use the service account fails the run before a VM is stopped", async () => {
  const serviceAccountEmail = "of-others@etcd-lab.iam.gserviceaccount.com";
  await lab.api("POST", "serviceAccounts", { accountId: "of-others" });
  await lab.api("POST", `serviceAccounts/${serviceAccountEmail}:setIamPolicy`, { policy: { bindings: [] } });
  const output = await lab.upRefused({ serviceAccountEmail });
  await lab.unset("serviceAccountEmail");
  expect(output).toContain(
    `add-iam-policy-binding ${serviceAccountEmail} --role=roles/iam.serviceAccountUser`,
  );
  expect(await lab.api("GET", "zones/us-west1-a/instances/controller-0")).toMatchObject({
    status: "RUNNING",
  });
});

test("no VM is replaced while the stack's own account is deleted, and a refresh recreates it", async () => {
  const account = "etcd-controller@etcd-lab.iam.gserviceaccount.com";
  const vm = () => lab.api("GET", "zones/us-west1-a/instances/controller-0");
  const before = await vm();
  await lab.api("DELETE", `serviceAccounts/${account}`);
  expect(await lab.upRefused({ bootDiskSizeGb: "25" })).toContain(`${account} does not exist any more`);
  expect((await commentOnPreview(lab))[1]).toContain("`pulumi up --refresh` creates a new account");
  expect(await vm()).toEqual(before);
  await lab.mustUp({}, "--refresh");
  expect(await vm()).not.toEqual(before);
});

describe("a machine type", () => testLocalSsds(lab));

test("once the image is gone, only a change that replaces the VM is refused", async () => {
  const sourceImage = "projects/debian-cloud/global/images/family/debian-12";
  await lab.api("POST", "global/images", { name: "own", sourceImage });
  await lab.mustUp({ image: "projects/etcd-lab/global/images/own" });
  await lab.api("DELETE", "global/images/own");
  await lab.mustUp({ machineType: "c3-standard-8" });
  expect(await lab.run("verify")).toMatchObject({
    status: 1,
    output: expect.stringContaining("a VM that is lost cannot be recreated"),
  });
  expect(await lab.upRefused({ bootDiskSizeGb: "30" })).toContain("no VM was touched");
});
