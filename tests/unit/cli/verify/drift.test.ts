import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { COMPUTE_KINDS } from "../../../../cli/verify/computeKinds.ts";
import { ANSWERS, type Changes, readerOf, resource, STATE } from "./computeResources.ts";
import { reported } from "./verified.ts";

const check = (changes: Changes = {}, state = STATE) => checkCloud(state, readerOf(changes)).then(reported);
const withInputs = (name: string, inputs: object) =>
  STATE.map((one) => (one.name === name ? { ...one, inputs: { ...one.inputs, ...inputs } } : one));
const withVmInputs = (inputs: object) => withInputs("controller-1", inputs);
const nat = (changed: object) => ({ router: { nats: [{ ...ANSWERS.router.nats[0], ...changed }] } });
const [bootDisk, dataDisk] = ANSWERS.vm.disks;
const metadata = (values: Record<string, string>) => {
  const all = { ...Object.fromEntries(ANSWERS.vm.metadata.items.map((i) => [i.key, i.value])), ...values };
  return { vm: { metadata: { items: Object.entries(all).map(([key, value]) => ({ key, value })) } } };
};

test("Google's defaults and its spelling of links, numbers and keys are not drift", async () => {
  expect(STATE.map(({ type }) => type).sort()).toEqual(Object.keys(COMPUTE_KINDS).sort());
  expect(await check()).toEqual({ differences: [], unchecked: {} });
});

test.each<[string, Changes, string]>([
  ["VM controller-1 (tags)", { vm: { tags: { items: ["controller", "web"] } } }, "controller, web"],
  ["VM controller-1 (tags)", { vm: { tags: { fingerprint: "x" } } }, "not set"],
  [
    "VM controller-1 (machineType)",
    { vm: { machineType: "zones/z/machineTypes/n2-standard-2" } },
    "n2-standard-2",
  ],
  ["VM controller-1 (deletionProtection)", { vm: { deletionProtection: false } }, "false"],
  ["VM controller-1 (enableDisplay)", { vm: { displayDevice: { enableDisplay: true } } }, "true"],
  ["VM controller-1 (serviceAccount)", { vm: { serviceAccounts: undefined } }, "not set"],
  ["VM controller-1 (attachedDisks)", { vm: { disks: [bootDisk] } }, "not set"],
  [
    "VM controller-1 (attachedDisks[0].mode)",
    { vm: { disks: [bootDisk, { ...dataDisk, mode: "READ_ONLY" }] } },
    "READ_ONLY",
  ],
  [
    "VM controller-1 (networkInterfaces[0].accessConfigs)",
    {
      vm: {
        networkInterfaces: [
          { ...ANSWERS.vm.networkInterfaces[0], accessConfigs: [{ natIP: "203.0.113.1" }] },
        ],
      },
    },
    "1 entry",
  ],
  ["VM controller-1 (bootDisk.initializeParams.size)", { bootDisk: { sizeGb: "30" } }, "30"],
  ["disk controller-1-etcd-data (labels.team)", { disk: { labels: undefined } }, "not set"],
  [
    "metadata ssh-keys of VM controller-1",
    metadata({ "ssh-keys": "deploy:ssh-ed25519 A\nann:ssh-rsa B" }),
    "extra keys for ann",
  ],
  ["metadata serial-port-enable of VM controller-1", metadata({ "serial-port-enable": "true" }), "a value"],
  ["disk controller-1-etcd-data (size)", { disk: { sizeGb: "20" } }, "20"],
  ["address controller-1", { address: null }, "deleted"],
])("%s is drift on its controller after %j", async (what, changes, found) => {
  expect((await check(changes)).differences).toMatchObject([
    { where: "controller-1", what, found: expect.stringContaining(found), fix: "pulumi up --refresh" },
  ]);
});

test.each<[string, Changes, string]>([
  ["firewall rule vpc-etcd", { rule: null }, "deleted"],
  ["firewall rule vpc-etcd (disabled)", { rule: { disabled: true } }, "true"],
  ["firewall rule vpc-etcd (priority)", { rule: { priority: 65535 } }, "65535"],
  ["firewall rule vpc-etcd (targetTags)", { rule: { targetTags: undefined } }, "not set"],
  ["firewall rule vpc-etcd (allows)", { rule: { allowed: [{ IPProtocol: "tcp" }] } }, "tcp:all"],
  ["subnet kubernetes (privateIpGoogleAccess)", { subnet: { privateIpGoogleAccess: false } }, "false"],
  ["subnet kubernetes (logConfig)", { subnet: { logConfig: { enable: true } } }, "set"],
  ["NAT vpc-nat", { router: { nats: undefined } }, "deleted"],
  ["NAT vpc-nat (icmpIdleTimeoutSec)", nat({ icmpIdleTimeoutSec: 40 }), "40"],
])("%s is drift of the cluster after %j", async (what, changes, found) => {
  expect((await check(changes)).differences).toMatchObject([
    { where: "cluster", what, found, fix: "pulumi up --refresh" },
  ]);
});

test.each<[Changes, string]>([
  [{ subnet: { ipCidrRange: "10.240.0.0/20" } }, "set subnetCidr to 10.240.0.0/20"],
  [{ disk: { sizeGb: "80" } }, "set dataDiskSizeGb to 80"],
  [{ disk: { type: "pd-standard" } }, "acceptDataLoss"],
  [{ disk: { diskEncryptionKey: undefined } }, "acceptDataLoss"],
])("the fix for what cannot be changed back in place names a setting: %j", async (changes, fix) => {
  expect((await check(changes)).differences).toMatchObject([{ fix: expect.stringContaining(fix) }]);
});

test.each<[Changes, string]>([
  [
    { rule: { sourceRanges: ["0.0.0.0/0"] } },
    "firewall-rules update vpc-etcd --source-ranges= --source-tags=controller",
  ],
  [
    { rule: { sourceRanges: ["0.0.0.0/0"], sourceTags: undefined } },
    "firewall-rules update vpc-etcd --source-ranges= --source-tags=controller",
  ],
  [{ rule: { destinationRanges: ["10.0.0.0/8"] } }, "firewall-rules update vpc-etcd --destination-ranges="],
  [
    { rule: { sourceRanges: ["0.0.0.0/0"], destinationRanges: ["10.0.0.0/8"] } },
    "firewall-rules update vpc-etcd --source-ranges= --source-tags=controller --destination-ranges=",
  ],
  [{ rule: { network: "projects/p/global/networks/default" } }, "firewall-rules delete vpc-etcd"],
  [{ rule: { allowed: undefined, denied: [{ IPProtocol: "tcp" }] } }, "firewall-rules delete vpc-etcd"],
  [
    nat({ natIpAllocateOption: "MANUAL_ONLY", natIps: ["fixed"] }),
    "routers nats update vpc-nat --router=vpc-router --auto-allocate-nat-external-ips --region=us-west1",
  ],
])("what the provider leaves in place is reverted with gcloud: %j", async (changes, command) => {
  const fixes = new Set((await check(changes)).differences.map(({ fix }) => fix));
  expect([...fixes]).toEqual([`gcloud compute ${command} --project=p && pulumi up --refresh`]);
});

test.each([
  [
    ["0.0.0.0/0"],
    "gcloud compute firewall-rules update vpc-etcd --source-ranges=10.240.0.0/24 --project=p && ",
  ],
  [["0.0.0.0/0", "10.240.0.0/24"], ""],
  [["192.0.2.0/24"], ""],
])("a declared range needs gcloud only if 0.0.0.0/0 has replaced it: %j", async (sourceRanges, gcloud) => {
  const state = withInputs("etcd-network-etcd", { sourceRanges: ["10.240.0.0/24"], sourceTags: undefined });
  const { differences } = await check({ rule: { sourceRanges, sourceTags: undefined } }, state);
  expect(differences).toMatchObject([{ fix: `${gcloud}pulumi up --refresh` }]);
});

test("Private Google Access needs gcloud if a transform has removed it from the inputs", async () => {
  const { differences } = await check(
    {},
    withInputs("etcd-network-subnet", { privateIpGoogleAccess: undefined }),
  );
  expect(differences[0]?.fix).toContain(
    "subnets update kubernetes --no-enable-private-ip-google-access --region=us-west1",
  );
});

describe("a value that Google spells differently", () => {
  const policies = (...names: string[]) => ({
    resourcePolicies: names.map((name) => `projects/p/regions/r/resourcePolicies/${name}`),
  });
  const scope = (name: string) => ({
    serviceAccounts: [{ scopes: [`https://www.googleapis.com/auth/${name}`] }],
  });
  const account = (email: string) => ({ serviceAccounts: [{ email }] });
  const alias = (ipCidrRange: string) => ({ networkInterfaces: [{ aliasIpRanges: [{ ipCidrRange }] }] });

  test.each<[object, object, object]>([
    [{ resourcePolicies: "spread" }, policies("spread"), policies("spread", "nightly")],
    [{ serviceAccount: { scopes: ["cloud-platform"] } }, scope("cloud-platform"), scope("compute")],
    [
      { serviceAccount: { scopes: ["storage-ro"] } },
      scope("devstorage.read_only"),
      scope("devstorage.read_write"),
    ],
    [
      { serviceAccount: { email: "default" } },
      account("12-compute@developer.gserviceaccount.com"),
      account("a@p.iam.gserviceaccount.com"),
    ],
    [alias("/24"), alias("10.200.1.0/24"), alias("10.200.0.0/23")],
    [alias("10.200.1.1"), alias("10.200.1.1/32"), alias("10.200.1.2/32")],
  ])("is not drift, but another value is: %j", async (inputs, same, other) => {
    expect(await check({ vm: same }, withVmInputs(inputs))).toEqual({ differences: [], unchecked: {} });
    expect((await check({ vm: other }, withVmInputs(inputs))).differences).toHaveLength(1);
  });

  test.each<[string, object, Changes]>([
    [
      "etcd-network-nat",
      { logConfig: { enable: false, filter: "ALL" } },
      nat({ logConfig: { enable: false, filter: "ALL" } }),
    ],
    ["etcd-network-etcd", { enableLogging: true }, { rule: { logConfig: { enable: true } } }],
  ])("is not drift in the logging of %s", async (name, inputs, changes) => {
    expect(await check(changes, withInputs(name, inputs))).toEqual({ differences: [], unchecked: {} });
  });
});

test("a label that has kept its old value takes two runs to empty, and one that is missing takes one", async () => {
  const state = withInputs("controller-1-data", { labels: { team: "" } });
  expect((await check({}, state)).differences).toMatchObject([
    { found: "infra", fix: expect.stringMatching(/remove team from labels, and run .* Then add it again/) },
  ]);
  expect((await check({ disk: { labels: {} } }, state)).differences).toMatchObject([
    { fix: "pulumi up --refresh" },
  ]);
});

test("a boot disk's label that has kept its old value is emptied by hand", async () => {
  const state = withVmInputs({ bootDisk: { initializeParams: { labels: { team: "" } } } });
  expect((await check({ bootDisk: { labels: { team: "infra" } } }, state)).differences).toMatchObject([
    {
      fix: expect.stringMatching(
        /^gcloud compute disks add-labels controller-1 --labels='?team='? --zone=us-west1-b --project=p &&/,
      ),
    },
  ]);
});

describe("the image", () => {
  const FAMILY = "projects/debian-cloud/global/images/family/debian-12";
  const state = withVmInputs({ bootDisk: { initializeParams: { image: FAMILY } } });
  const checkWith = (answer: () => Promise<unknown>) =>
    checkCloud(state, (path) => (path === FAMILY ? answer() : readerOf()(path)));

  test("is drift once it is gone", async () => {
    expect(await checkWith(async () => ({}))).toEqual({ differences: [], unchecked: {} });
    expect(reported(await checkWith(async () => undefined)).differences).toMatchObject([
      { id: "image-missing", what: `image ${FAMILY}`, isReminder: false },
    ]);
  });

  test("is not checked if Google does not answer", async () => {
    expect(await checkWith(() => Promise.reject(new Error("HTTP 403")))).toEqual({
      differences: [],
      unchecked: { "whether the image exists": "HTTP 403" },
    });
  });
});

test("the fix names the stack that was verified, which may not be the selected one", async () => {
  const { differences } = reported(await checkCloud(STATE, readerOf({ rule: null }), { stack: "prod" }));
  expect(differences).toMatchObject([{ fix: "pulumi up --refresh --stack prod" }]);
});

test("an input that only a transform sets is compared too", async () => {
  const state = withVmInputs({ scheduling: { onHostMaintenance: "TERMINATE" } });
  expect((await check({}, state)).differences).toMatchObject([
    { what: "VM controller-1 (scheduling.onHostMaintenance)", declared: "TERMINATE", found: "MIGRATE" },
  ]);
});

test("an input that Google's answer does not have is reported as not checked, without its value", async () => {
  expect(await check({}, withVmInputs({ metadataStartupScript: "SECRET" }))).toEqual({
    differences: [],
    unchecked: { "VM controller-1": "Google's answer has no metadataStartupScript" },
  });
});

test("a changed startup script is reported without its text, which has the private host key", async () => {
  const result = await check(metadata({ "startup-script": "PRIVATE HOST KEY and more" }));
  expect(result.differences).toHaveLength(1);
  expect(JSON.stringify(result)).not.toContain("PRIVATE");
});

test("resources outside Compute Engine are reported as not checked, and are not read", async () => {
  const account = resource("gcp:serviceaccount:Account", "etcd-account", {});
  expect(await check({}, [...STATE, account])).toEqual({
    differences: [],
    unchecked: { IAM: expect.stringContaining("etcd-account") },
  });
});

test("an existing subnet is not the stack's to compare", async () => {
  const state = STATE.map((one) => ({ ...one, isExternal: one.type === "gcp:compute:Subnetwork" }));
  expect((await check({ subnet: null }, state)).differences).toEqual([]);
});
