import childProcess from "node:child_process";
import { Server, Socket } from "node:net";
import {
  getImageOutput,
  getNetwork,
  getSubnetworkOutput,
  Network,
  Subnetwork,
} from "@pulumi/gcp/compute/index.js";
import { CryptoKey, KeyRing } from "@pulumi/gcp/kms/index.js";
import { Provider } from "@pulumi/gcp/provider.js";
import { Bucket } from "@pulumi/gcp/storage/index.js";
import * as pulumi from "@pulumi/pulumi";
import {
  EtcdCluster,
  type EtcdClusterArgs,
  readEtcdStack,
  runWithMocks,
  stackSettings,
} from "../../../../components/index.ts";
import { validateOutputs } from "../../../../core/contract/outputs.ts";
import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { turnOffStackTraces } from "../stackTraces.ts";

const SMALL = {
  etcdVersion: `${recommendedRelease()}`,
  controllerCount: 1,
  deletionProtection: false,
} as const;
const SUBNET = "projects/host-project/regions/us-west1/subnetworks/shared";
const cluster = (args: Partial<EtcdClusterArgs> = {}, opts: pulumi.ComponentResourceOptions = {}) =>
  new EtcdCluster("etcd", { ...SMALL, ...args }, opts).outputs();

/** The mocks of Pulumi's guide to unit testing. */
const GUIDE: pulumi.runtime.Mocks = {
  newResource: ({ name, inputs }) => ({ id: `${name}_id`, state: inputs }),
  call: ({ inputs }) => inputs,
};

function throwing(message: string) {
  return (): never => {
    throw new Error(message);
  };
}

let forbidden: jest.SpyInstance[];
let restoreStackTraces: () => void;
beforeEach(() => {
  restoreStackTraces = turnOffStackTraces();
  forbidden = [
    jest.spyOn(childProcess, "spawn"),
    jest.spyOn(Server.prototype, "listen"),
    jest.spyOn(Socket.prototype, "connect"),
    jest.spyOn(globalThis, "fetch"),
    jest.spyOn(process, "exit"),
    jest.spyOn(console, "warn"),
  ];
  for (const spy of forbidden) spy.mockImplementation(throwing("forbidden in a unit test"));
});
afterEach(() => {
  const calls = forbidden.flatMap((spy) => spy.mock.calls);
  jest.restoreAllMocks();
  restoreStackTraces();
  expect(calls).toEqual([]);
  expect(process.exitCode).toBeUndefined();
});

test("a test can read the VMs, the firewall rules and the outputs", async () => {
  const { vms, firewallRules, outputs } = await runWithMocks(() => cluster({ controllerCount: 3 }), {
    mocks: GUIDE,
  });
  expect(vms.map(({ inputs }) => inputs.zone)).toEqual(["us-west1-a", "us-west1-b", "us-west1-c"]);
  // The metadata is a secret, because it has the host key.
  expect(vms[0]?.inputs.metadata["serial-port-enable"]).toBe("FALSE");
  expect(firewallRules.flatMap(({ inputs }) => inputs.allows[0].ports)).toEqual([
    "6443",
    "2379",
    "2380",
    "22",
  ]);
  expect(validateOutputs(outputs).members.map(({ name }) => name)).toEqual(vms.map(({ name }) => name));
});

test.each<[string, Partial<EtcdClusterArgs>]>([
  [
    "OS Login",
    { osLoginServiceAccount: "etcd-ssh@my-project.iam.gserviceaccount.com", exportSshAccess: true },
  ],
  [
    "a backup to restore",
    {
      backupBucket: "backups",
      restoreFrom: `gs://backups/20260101T000000Z-controller-0-${SMALL.etcdVersion}.db`,
    },
  ],
  ["public addresses", { sshReach: "external", sshSourceRanges: ["198.51.100.7/32"] }],
  ["an existing subnet", { sshReach: "internal", subnetwork: SUBNET }],
])("a cluster with %s needs nothing from outside, even if the test's mocks know no call", async (_, args) => {
  // Without an engine, the SDK prints the plan's note about the restore to the console.
  jest.spyOn(console, "log").mockImplementation();
  const { vms } = await runWithMocks(() => cluster(args), { mocks: { call: throwing("unexpected call") } });
  expect(vms).toHaveLength(1);
});

test("the IDs of the program's own resources work as settings", async () => {
  const program = () => {
    const subnet = new Subnetwork("own", { network: new Network("own").id, ipCidrRange: "10.240.0.0/24" });
    const key = new CryptoKey("disks", { keyRing: new KeyRing("ring", { location: "us-west1" }).id });
    return { etcd: cluster({ subnetwork: subnet.id, diskKmsKey: key.id }, { dependsOn: [subnet] }) };
  };
  const { outputs } = await runWithMocks(program, { mocks: GUIDE, config: { "gcp:project": "my-project" } });
  expect(outputs.etcd.subnetSelfLink).toMatch(/projects\/my-project\/regions\/us-west1\/subnetworks\/own$/);
  expect(outputs.etcd.networkSelfLink).toMatch(/projects\/my-project\/global\/networks\/own$/);
});

test.each([
  [
    "creates",
    (provider: Provider) =>
      new Subnetwork("own", { network: "own", ipCidrRange: "10.240.0.0/16" }, { provider }).id,
  ],
  ["looks up", (provider: Provider) => getSubnetworkOutput({ name: "own" }, { provider }).selfLink],
])("a subnet that the program %s is in the project and region of its provider", async (_, subnetOf) => {
  const program = () => {
    const provider = new Provider("europe", { project: "our-project", region: "europe-west4" });
    return cluster(
      { region: "europe-west4", zones: ["europe-west4-b"], subnetwork: subnetOf(provider) },
      { providers: [provider] },
    );
  };
  const { outputs } = await runWithMocks(program, { mocks: GUIDE });
  expect(outputs.subnetSelfLink).toContain("projects/our-project/regions/europe-west4/subnetworks/own");
});

test("a bucket's URL and an image that was looked up work as settings", async () => {
  const program = () =>
    cluster({
      backupBucket: new Bucket("backups", { name: "our-backups", location: "US" }).url,
      image: getImageOutput({ project: "our-images", family: "hardened" }).selfLink,
    });
  expect((await runWithMocks(program)).outputs.settings).toMatchObject({
    backupBucket: "our-backups",
    image: expect.stringContaining("projects/our-images/global/images/hardened"),
  });
});

test("the outputs of one run can be the etcd stack that another run reads", async () => {
  const etcd = await runWithMocks(() => cluster({ exportSshAccess: true }));
  const newResource: pulumi.runtime.Mocks["newResource"] = ({ type, name, inputs }) => ({
    id: name,
    state: type === "pulumi:pulumi:StackReference" ? { outputs: etcd.outputs } : inputs,
  });
  const program = async () => {
    const stack = await readEtcdStack("organization/etcd/prod");
    return { endpoints: stack.outputs.endpoints, hostKey: stack.connection(0).hostKey };
  };
  expect((await runWithMocks(program, { mocks: { newResource } })).outputs).toEqual({
    endpoints: ["https://10.240.0.10:2379"],
    hostKey: expect.stringContaining("ssh-ed25519 "),
  });
});

test("the test's mocks answer for the rest of the program, without disturbing the cluster", async () => {
  const mocks: pulumi.runtime.Mocks = {
    newResource: ({ name }) => ({ id: name, state: { stdout: "done", outputs: { domain: "example.com" } } }),
    call: () => ({ description: "the company's network" }),
  };
  const program = async () => ({
    etcd: cluster(),
    domain: new pulumi.StackReference("organization/dns/prod").getOutput("domain"),
    network: (await getNetwork({ name: "shared" })).description,
  });
  expect((await runWithMocks(program, { mocks })).outputs).toMatchObject({
    etcd: { members: [{ name: "controller-0" }] },
    domain: "example.com",
    network: "the company's network",
  });
});

test("runs at the same time each have their own configuration and resources", async () => {
  const program = () => ({ default: () => cluster(stackSettings({ ownKeys: ["password"] })) });
  const run = (namePrefix: string) =>
    runWithMocks(program, { config: { namePrefix, labels: { a: "b" } }, secrets: { password: "hunter2" } });
  const stacks = await Promise.all([run("blue"), run("green")]);
  expect(stacks.map(({ vms }) => vms.map(({ name }) => name))).toEqual([
    ["blue-controller-0"],
    ["green-controller-0"],
  ]);
});

test("configuration that the test has set through the SDK applies too, and stays secret", async () => {
  pulumi.runtime.setAllConfig({ "project:region": "us-east1" }, ["project:region"]);
  const run = runWithMocks(() => cluster(stackSettings()));
  pulumi.runtime.setAllConfig({});
  await expect(run).rejects.toThrow("region is a secret");
});

test.each<[string, Parameters<typeof runWithMocks>, string]>([
  ["an invalid setting", [() => cluster({ controllerCount: 2 })], "controllerCount: got 2"],
  ["an invalid output", [() => cluster({ image: pulumi.output("?") })], 'image: got "?"'],
  [
    "an invalid output that the plan does not wait for",
    [() => cluster({ labels: { team: pulumi.output("Ops") } })],
    'labels.team: got "Ops"',
  ],
  [
    "a refused plan",
    [() => cluster({ subnetwork: SUBNET }), { mocks: { call: () => ({ ipCidrRange: "10.1.0.0/24" }) } }],
    "its range is 10.1.0.0/24",
  ],
  [
    "a subnet that the program creates with the wrong range",
    [() => cluster({ subnetwork: new Subnetwork("own", { network: "own", ipCidrRange: "10.1.0.0/24" }).id })],
    "its range is 10.1.0.0/24",
  ],
  [
    "an output that no mock supplies",
    [() => cluster({ image: new pulumi.StackReference("organization/images/prod").getOutput("image") })],
    "mocks.newResource",
  ],
  [
    "an etcd stack that no mock supplies",
    [() => readEtcdStack("organization/etcd/prod")],
    "mocks.newResource",
  ],
  ["a missing export", [() => ({ endpoints: cluster().endpoints })], "does not export the output"],
  ["an error in the test's mocks", [cluster, { mocks: { newResource: throwing("oops") } }], "oops"],
  ["a failed call", [() => getNetwork({ name: "a" }), { mocks: { call: throwing("oops") } }], "oops"],
  ["a module that has already run", [() => ({})], "the program created no resources"],
])("%s reaches the test as an error", async (_, args, message) => {
  await expect(runWithMocks(...args)).rejects.toThrow(message);
});

test("a program may load its own copy of the package", async () => {
  jest.resetModules();
  const program = () => new (require("../../../../components/index.ts").EtcdCluster)("etcd", SMALL).outputs();
  expect((await runWithMocks(program)).vms).toHaveLength(1);
});
