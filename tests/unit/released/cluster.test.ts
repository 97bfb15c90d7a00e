import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster, type EtcdClusterArgs } from "../../../components/etcdCluster.ts";
import { runWithMocks } from "../../../components/testing/runWithMocks.ts";
import { type Graph, graphOf } from "../components/mocks.ts";
import { REQUIRED } from "../core/settings/parsed.ts";

// What stack files, and programs that follow the manual, rely on. Changing a line here needs an upgrade step.

/** Every setting with its default, and a version. */
const SETTINGS = {
  controllerCount: 3,
  region: "us-west1",
  zones: ["us-west1-a", "us-west1-b", "us-west1-c"],
  networkName: "kubernetes-the-hard-way",
  subnetName: "kubernetes",
  subnetCidr: "10.240.0.0/24",
  machineType: "e2-standard-2",
  image: "projects/debian-cloud/global/images/family/debian-12",
  bootDiskSizeGb: 20,
  dataDiskType: "pd-ssd",
  dataDiskSizeGb: 50,
  diskKmsKey: "",
  canIpForward: true,
  serviceAccountEmail: "",
  acceptDataLoss: "",
  labels: {},
  deletionProtection: true,
  etcdVersion: "3.4.10",
  etcdDownloadBaseUrl: "https://github.com/etcd-io/etcd/releases/download",
  etcdSha256: "",
  quotaBackendBytes: 2147483648,
  certKeyAlgorithm: "ECDSA",
  certValidityHours: 87600,
  certEarlyRenewalHours: 720,
  caValidityHours: 87600,
  caTrusted: [1],
  caActive: 1,
  peerMembersOnly: false,
  exportCaKey: false,
  exportSshAccess: false,
  extraSans: [],
  podCidr: "10.200.0.0/16",
  serviceCidr: "10.32.0.0/24",
  apiServerSourceRanges: [],
  sshReach: "iap",
  sshSourceRanges: ["35.235.240.0/20"],
  sshDialErrorLimit: 60,
  bastion: {},
} as const satisfies EtcdClusterArgs;

/** The type of each output, by name. */
const OUTPUTS = {
  contractVersion: 1,
  memberList: expect.any(String),
  members: [
    {
      id: expect.any(String),
      name: expect.any(String),
      peerUrls: [expect.any(String)],
      clientUrls: [expect.any(String)],
      isLearner: false,
    },
  ],
  endpoints: Array(3).fill(expect.any(String)),
  clusterToken: expect.any(String),
  etcdVersion: expect.any(String),
  caCertPem: expect.any(String),
  kubernetesCertPem: expect.any(String),
  kubernetesKeyPem: expect.any(String),
  etcdClientCertPem: expect.any(String),
  etcdClientKeyPem: expect.any(String),
  certificateExpiry: { "ca-1": expect.any(String), "controller-0": expect.any(String) },
  networkSelfLink: expect.any(String),
  subnetSelfLink: expect.any(String),
  externalAddresses: [],
  caKeyPem: expect.any(String),
  sshAccess: Array(3).fill({
    name: expect.any(String),
    connection: {
      host: expect.any(String),
      port: 22,
      user: expect.any(String),
      privateKey: expect.any(String),
      hostKey: expect.any(String),
    },
  }),
};

/** The resources that a program declares, excluding those that it only reads. */
const declared = ({ resources }: Graph) =>
  resources
    .filter(({ type }) => type !== "pulumi:pulumi:StackReference")
    .sort((a, b) => `${a.type} ${a.name}`.localeCompare(`${b.type} ${b.name}`));

/** The program of the repository with a stack's settings, as Pulumi stores them. */
const withStack = (settings: Readonly<Record<string, unknown>>, program: () => unknown) =>
  graphOf(() => {
    const text = ([name, value]: [string, unknown]) =>
      [`etcd-on-gce:${name}`, typeof value === "string" ? value : JSON.stringify(value)] as const;
    pulumi.runtime.setAllConfig(Object.fromEntries(Object.entries(settings).map(text)));
    return program();
  });
const index = () => require("../../../index.ts").default();

let byDefault: Graph;
beforeAll(async () => {
  byDefault = await graphOf(() => new EtcdCluster("etcd", REQUIRED));
});

test("each setting is known, and its default is the same", async () => {
  expect(declared(await graphOf(() => new EtcdCluster("etcd", SETTINGS)))).toEqual(declared(byDefault));
  expect(declared(await withStack(SETTINGS, index))).toEqual(declared(byDefault));
});

test("outputs have their names and types", async () => {
  const graph = await graphOf(() =>
    new EtcdCluster("etcd", { ...REQUIRED, exportCaKey: true, exportSshAccess: true }).outputs(),
  );
  const outputs = await new Promise((resolve) => pulumi.output(graph.exported as object).apply(resolve));
  expect(outputs).toMatchObject(OUTPUTS);
});

test("a program can use the cluster's public members", async () => {
  const graph = await graphOf(() => {
    const { network, pki, vms, members, memberList } = new EtcdCluster("etcd", REQUIRED);
    const { vpc, subnet } = network;
    const made: pulumi.Resource[] = [vpc, subnet, ...vms.map(({ instance }) => instance), ...members];
    return { urns: made.map(({ urn }) => urn), texts: [memberList, pki.caBundlePem, pki.kubernetes.certPem] };
  });
  const used = await new Promise((resolve) => pulumi.output(graph.exported as object).apply(resolve));
  expect(used).toEqual({ urns: Array(8).fill(expect.any(String)), texts: Array(3).fill(expect.any(String)) });
});

test("a program finds each VM's connection", async () => {
  const { outputs } = await runWithMocks(() => {
    const cluster = new EtcdCluster("etcd", { etcdVersion: "3.6.17", sshReach: "iap" });
    return { etcd: cluster.outputs(), connections: cluster.vms.map(({ connection }) => connection) };
  });
  expect(outputs.connections).toMatchObject(
    [0, 1, 2].map((index) => ({
      host: "127.0.0.1",
      port: expect.any(Number),
      user: "etcd-deploy",
      hostKey: `ssh-ed25519 ${btoa(`controller-${index}-host-key`)}`,
      privateKey: expect.stringContaining("etcd-deploy-key"),
    })),
  );
});
