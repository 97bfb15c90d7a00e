import { Image } from "@pulumi/gcp/compute/index.js";
import * as pulumi from "@pulumi/pulumi";
import { type EtcdClusterArgs, splitArgs } from "../../../components/clusterArgs.ts";
import { settled } from "../../../components/engine/settled.ts";
import { EtcdCluster } from "../../../components/etcdCluster.ts";
import { REQUIRED } from "../core/settings/parsed.ts";
import { build, cloudOf, outputsOf, withSubnet } from "./build.ts";
import { CLOUD, type Cloud, type Graph, graphOf } from "./mocks.ts";
import { previewOf } from "./preview.ts";

test("labels and extra SANs may be outputs of other resources", async () => {
  const graph = await graphOf(() => {
    const address = pulumi.output("203.0.113.9");
    return new EtcdCluster("etcd", {
      ...REQUIRED,
      extraSans: ["api.example", address],
      labels: { team: pulumi.output("a") },
    }).outputs();
  });
  expect(graph.one("etcd-pki-kubernetes-request").inputs).toMatchObject({
    dnsNames: expect.arrayContaining(["api.example"]),
    ipAddresses: expect.arrayContaining(["203.0.113.9"]),
  });
  for (const name of ["controller-0", "controller-0-data", "controller-0-address"])
    expect(graph.one(name).inputs.labels).toMatchObject({ team: "a" });
  const { settings } = graph.exported as { settings: pulumi.Output<object> };
  const declared = await new Promise<object>((resolve) => void settings.apply(resolve));
  expect(Object.keys(declared)).toContain("zones");
  expect(Object.keys(declared)).not.toContain("labels");
});

test("extra SANs that become an output are not announced as removed", async () => {
  const last = { extraSans: "api.example" };
  const info = jest.spyOn(pulumi.log, "info").mockClear();
  const program = () =>
    new EtcdCluster("etcd", {
      ...REQUIRED,
      extraSans: [pulumi.output("api.example")],
      podCidr: "10.200.0.0/15",
    });
  await graphOf(program, outputsOf(last), cloudOf(last));
  const plan = info.mock.calls.map(([message]) => message).join("\n");
  expect(plan).toContain("podCidr");
  expect(plan).not.toContain("api.example");
});

const MADE = {
  serviceAccountEmail: "a@p.iam.gserviceaccount.com",
  diskKmsKey: "projects/p/locations/us-west1/keyRings/r/cryptoKeys/k",
  subnetwork: "projects/host/regions/us-west1/subnetworks/shared",
  backupBucket: "my-backups",
  image: "projects/p/global/images/mine",
  networkTags: "audited",
  vmMetadata: "enable-osconfig=TRUE",
  apiServerSourceRanges: "10.1.0.0/24,10.2.0.7/32",
  metricsSourceRanges: "10.3.0.0/24",
  sshSourceRanges: "35.235.240.0/20,10.4.0.0/24",
};
const { output } = pulumi;
const SELF_LINK = "https://www.googleapis.com/compute/v1/";
const withOutputs = () =>
  new EtcdCluster("etcd", {
    ...REQUIRED,
    serviceAccountEmail: output(MADE.serviceAccountEmail),
    diskKmsKey: output(MADE.diskKmsKey),
    subnetwork: output(SELF_LINK + MADE.subnetwork),
    backupBucket: output(MADE.backupBucket),
    image: output(SELF_LINK + MADE.image),
    networkTags: output(["audited"]),
    vmMetadata: { "enable-osconfig": output("TRUE") },
    apiServerSourceRanges: ["10.1.0.0/24", output("10.2.0.7")],
    metricsSourceRanges: [output("10.3.0.0/24")],
    sshSourceRanges: ["35.235.240.0/20", Promise.resolve("10.4.0.0/24")],
  });

test("outputs declare the same cluster as plain values, and are recorded for the next run", async () => {
  const inputsOf = ({ resources }: Graph) =>
    Object.fromEntries(resources.map((r) => [r.type + r.name, r.inputs]));
  const cloud = withSubnet(cloudOf(MADE));
  const plain = await build(MADE, MADE, cloud);
  const graph = await graphOf(() => settled(withOutputs().outputs().settings), outputsOf(MADE), cloud);
  expect(inputsOf(graph)).toEqual(inputsOf(plain));
  expect(graph.exported).toEqual({ isKnown: true, value: outputsOf(MADE).settings });
  expect(graph.questions).toEqual([]);
});

test("changing an image that is an output changes the VMs, after a health check", async () => {
  const last = { ...MADE, image: "projects/p/global/images/older", deletionProtection: "false" };
  const graph = await graphOf(withOutputs, outputsOf(last), withSubnet(cloudOf(last)));
  expect(graph.questions).toContain("may-stop controller-0");
});

test("the cluster depends on an output's resource, but no VM does, so replacing it cannot delete them all", async () => {
  const graph = await graphOf(() => {
    const image = new Image("image");
    return new EtcdCluster("etcd", { ...REQUIRED, image: image.id.apply(() => MADE.image) });
  });
  expect(graph.optionsOf("etcd").dependencies).toEqual(["image"]);
  expect(graph.optionsOf("controller-0").dependencies).not.toContain("image");
});

test("a default is not checked against other settings while an output replaces it", () => {
  const image = output("projects/p/global/images/mine-arm64");
  const sshSourceRanges = [output("203.0.113.9")];
  const { resolved } = splitArgs({
    ...REQUIRED,
    machineType: "t2a-standard-2",
    image,
    sshReach: "external",
    sshSourceRanges,
  });
  return expect(resolved).resolves.toMatchObject({ settings: { sshSourceRanges: ["203.0.113.9/32"] } });
});

test.each<[string, Partial<EtcdClusterArgs>]>([
  ["subnetwork: got an output that is empty", { subnetwork: output("") }],
  ["backupBucket: got an output that is empty", { backupBucket: output(undefined) as never }],
  ["networkTags: got an output that is empty", { networkTags: output([]) }],
  ['metricsSourceRanges: got ""; write an IPv4 range', { metricsSourceRanges: [output("")] }],
  ['sshSourceRanges: got "0.0.0.0/0"; use only the range', { sshSourceRanges: [output("0.0.0.0/0")] }],
  ["vmMetadata: got a secret", { vmMetadata: { "not a key": pulumi.secret("x") } }],
  ["image: got an output of a resource that failed", { image: output(pulumi.unknown) as never }],
])("the run ends before the plan with: %s", async (message, args) => {
  const graph = await graphOf(() => new EtcdCluster("etcd", { ...REQUIRED, ...args }), {}, CLOUD, {
    mayFail: true,
  });
  expect(graph.error).toContain(message);
  expect(graph.resources).toEqual([]);
});

test("other settings, and the lists of ranges themselves, must be plain values", () => {
  const args = { region: output("b") as never, metricsSourceRanges: output(["10.3.0.0/24"]) as never };
  expect(() => splitArgs(args)).toThrow(
    /^region: got an output of another resource.*\nmetricsSourceRanges: got an output for the whole list/,
  );
});

describe("in a preview, with a resource that does not exist yet", () => {
  const unknown = () => new Image("new").id;
  const onRunningCluster = (args: () => Partial<EtcdClusterArgs>) =>
    previewOf(
      () => new EtcdCluster("etcd", { ...REQUIRED, ...args() }).outputs(),
      (name) => name === "new",
      outputsOf(),
      cloudOf(),
    );

  test("a new cluster is planned without a lookup of the unknown values", async () => {
    const asked: string[] = [];
    const cloud: Cloud = (token, inputs) => {
      asked.push(token.replace(/.*:/, ""));
      return CLOUD(token, inputs);
    };
    const program = () => {
      const id = unknown();
      return new EtcdCluster("etcd", { ...REQUIRED, subnetwork: id, image: id, backupBucket: id }).outputs();
    };
    const graph = await previewOf(program, undefined, {}, cloud);
    expect(graph.byType(":Instance")).toHaveLength(3);
    expect(graph.byType(":RouterNat")).toEqual([]);
    expect([...new Set(asked)].sort()).toEqual(["getDisk", "getInstance", "getMachineTypes", "getZones"]);
    expect(graph.error).toBeUndefined();
  });

  test("the cluster keeps its own dependsOn, because `up --plan` rejects other dependencies", async () => {
    const program = () =>
      new EtcdCluster("etcd", { ...REQUIRED, image: unknown() }, { dependsOn: new Image("other") }).outputs();
    const graph = await previewOf(program);
    expect(graph.optionsOf("etcd").dependencies.toSorted()).toEqual(["new", "other"]);
  });

  test("a running cluster accepts an unknown range, and says what it will do", async () => {
    const graph = await onRunningCluster(() => ({ metricsSourceRanges: [unknown()] }));
    expect(graph.one("etcd-network-metrics")).toBeDefined();
    expect(pulumi.log.info).toHaveBeenCalledWith(
      expect.stringContaining('metricsSourceRanges [] → ["not known yet"]: turning metrics on'),
    );
    expect(graph.error).toBeUndefined();
  });

  test.each<[string, () => Partial<EtcdClusterArgs>]>([
    [
      'apiServerSourceRanges [] → ["not known yet","172.16.0.0/12","10.3.0.0/24"]',
      () => ({ apiServerSourceRanges: [unknown(), "172.16.0.0/12", output("10.3.0.0/24")] }),
    ],
    [
      'vmMetadata {} → {"owner":"not known yet","team":"storage"}',
      () => ({ vmMetadata: { owner: unknown(), team: "storage" } }),
    ],
  ])("an unknown entry does not hide the known ones: %s", async (change, args) => {
    const graph = await onRunningCluster(args);
    expect(pulumi.log.info).toHaveBeenCalledWith(expect.stringContaining(change));
    expect(graph.error).toBeUndefined();
  });

  test("a running cluster refuses an unknown image", async () => {
    const { error } = await onRunningCluster(() => ({ image: unknown() }));
    expect(error).toContain("image: its value is unknown");
  });
});

test("a misspelled argument that is a secret gets a suggestion, and no advice to pass a plain value", () => {
  const args = { caPrivateKey: pulumi.secret("key") } as Partial<EtcdClusterArgs>;
  expect(() => new EtcdCluster("etcd", { ...REQUIRED, ...args })).toThrow(
    "there is no such setting; did you mean caPrivateKeys?",
  );
});
