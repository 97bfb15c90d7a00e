import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { missingExport } from "../../../../components/outputs/requireExport.ts";
import { type ClusterOutputs, CONTRACT_OUTPUTS } from "../../../../core/contract/outputs.ts";
import { PROGRAM_RELEASE } from "../../../../core/programRelease.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { marksOf } from "../build.ts";
import { type Cloud, type Graph, graphOf } from "../mocks.ts";

const HOST_KEY = `ssh-ed25519 ${"A".repeat(68)}`;

const exportsOf = (args?: Partial<EtcdClusterArgs>, previous: Record<string, unknown> = {}) =>
  graphOf(() => new EtcdCluster("etcd", { ...REQUIRED, ...args }).outputs(), previous);

const known = (output: unknown) =>
  new Promise<unknown>((resolve) => pulumi.output(output as string).apply(resolve));
const isSecret = (output: unknown) => pulumi.isSecret(pulumi.output(output));

describe("index.ts", () => {
  /** Runs index.ts with the given stack settings. */
  const run = (settings: Record<string, string>, cloud?: Cloud) =>
    graphOf(
      () => {
        pulumi.runtime.setAllConfig({ "etcd-on-gce:etcdVersion": REQUIRED.etcdVersion, ...settings });
        return require("../../../../index.ts").default();
      },
      {},
      cloud,
    );
  let graph: Graph;
  let outputs: Record<string, unknown>;
  beforeAll(async () => {
    graph = await run({ "etcd-on-gce:controllerCount": "5", "other:controllerCount": "x" });
    outputs = graph.exported as Record<string, unknown>;
  });

  test("takes the stack's settings", () => {
    expect(graph.byType(":Instance")).toHaveLength(5);
  });

  test("requests no plugin when a setting is invalid", async () => {
    const asked = jest.fn<Record<string, unknown>, [string]>();
    await expect(run({ "etcd-on-gce:controllerCount": "4" }, asked)).rejects.toThrow(
      "controllerCount: got 4",
    );
    expect(asked).not.toHaveBeenCalled();
  });

  test("exports the contract and what the next up reads, in this order", () => {
    expect(Object.keys(outputs)).toEqual([
      ...CONTRACT_OUTPUTS,
      "settings",
      "vmFingerprints",
      "convergedMembers",
      "appliedVms",
      "clusterUrn",
      "generation",
      "restoredBackups",
      "dataDisks",
      "programRelease",
      "replacedCertificateExpiry",
      "replacedExpiryByCa",
      "externalAddresses",
    ]);
  });

  test("leaves no output undefined, which Pulumi would warn about in every run", () => {
    expect(Object.keys(outputs).filter((name) => outputs[name] === undefined)).toEqual([]);
  });

  test("exports the values from its resources", async () => {
    const {
      certificateExpiry,
      settings,
      vmFingerprints,
      convergedMembers,
      appliedVms,
      replacedCertificateExpiry: _replaced,
      replacedExpiryByCa: _byCa,
      clusterUrn,
      generation,
      dataDisks,
      externalAddresses: _,
      ...others
    } = outputs;
    const expected: Omit<ClusterOutputs, "certificateExpiry"> = {
      contractVersion: 1,
      memberList: graph.memberList,
      members: [
        {
          id: "3a57933972cb5131",
          name: "controller-2",
          peerUrls: ["https://10.240.0.12:2380"],
          clientUrls: ["https://10.240.0.12:2379"],
          isLearner: false,
        },
      ],
      endpoints: [0, 1, 2, 3, 4].map((i) => `https://10.240.0.1${i}:2379`),
      clusterToken: "etcd-cluster-0",
      etcdVersion: "3.4.10",
      caCertPem: "CERT(etcd-pki-ca-1)\n",
      kubernetesCertPem: "CERT(etcd-pki-kubernetes)\n",
      kubernetesKeyPem: "KEY(etcd-pki-kubernetes-key)",
      etcdClientCertPem: "CERT(etcd-pki-etcd-client)\n",
      etcdClientKeyPem: "KEY(etcd-pki-etcd-client-key)",
      networkSelfLink: "https://www.googleapis.com/compute/v1/etcd-network",
      subnetSelfLink: "https://www.googleapis.com/compute/v1/etcd-network-subnet",
    };
    expect(await known(others)).toEqual({
      ...expected,
      restoredBackups: [],
      programRelease: PROGRAM_RELEASE,
    });
    expect(await known(settings)).toMatchObject({
      controllerCount: 5,
      networkName: "kubernetes-the-hard-way",
    });
    expect(await known(certificateExpiry)).toMatchObject({
      "ca-1": "END(etcd-pki-ca-1)",
      kubernetes: "END(etcd-pki-kubernetes)",
      "controller-4": "END(etcd-pki-controller-4)",
    });
    expect(await known(vmFingerprints)).toMatchObject(marksOf());
    expect(await known(appliedVms)).toMatchObject({ "controller-1": { instanceId: "id-of-controller-1" } });
    expect(await known(convergedMembers)).toMatchObject({
      "controller-4": { bootstrapRun: graph.memberList.trim() },
    });
    expect(await known(clusterUrn)).toMatch(/:EtcdCluster::etcd$/);
    expect(await known(generation)).toBe(0);
    expect(await known(dataDisks)).toMatchObject({
      "controller-1": { zone: "us-west1-b", type: "pd-ssd", sizeGb: 50, kmsKey: "" },
    });
  });

  test("keeps the keys secret and nothing else", async () => {
    const secrets = await Promise.all(Object.values(outputs).map(isSecret));
    expect(Object.keys(outputs).filter((_, index) => secrets[index])).toEqual([
      "kubernetesKeyPem",
      "etcdClientKeyPem",
    ]);
  });

  test("warns of the release's known defects, and of a protected cluster without backups", () => {
    expect(graph.warnings).toEqual([
      expect.stringContaining("etcdVersion 3.4.10 has known defects: "),
      expect.stringContaining("protected against deletion, but has no backups"),
    ]);
  });
});

test("the CA key and SSH access are exported only on request, and as secrets", async () => {
  const bastion = { host: "b.example", user: "ops", hostKey: HOST_KEY };
  const args = { exportCaKey: true, exportSshAccess: true, sshReach: "bastion", bastion } as const;
  const { caKeyPem, sshAccess } = (await exportsOf(args)).exported as Record<string, unknown>;
  expect(await isSecret(caKeyPem)).toBe(true);
  expect(await isSecret(sshAccess)).toBe(true);
  expect(await known(caKeyPem)).toBe("KEY(etcd-pki-ca-1-key)");
  const key = { privateKey: "SSHKEY(etcd-deploy-key)", port: 22 };
  expect(await known(sshAccess)).toEqual(
    [0, 1, 2].map((i) => ({
      name: `controller-${i}`,
      connection: {
        host: `10.240.0.1${i}`,
        user: "etcd-deploy",
        hostKey: `ssh-ed25519 PUBLIC(controller-${i}-host-key)`,
        ...key,
        proxy: { ...bastion, ...key },
      },
    })),
  );
});

test("metrics ranges add a firewall rule and the metricsTargets output; by default there is neither", async () => {
  const [before, graph] = [await exportsOf(), await exportsOf({ metricsSourceRanges: ["10.250.0.0/24"] })];
  const names = before.resources.map(({ name }) => name);
  expect(graph.resources.filter(({ name }) => !names.includes(name))).toMatchObject([
    {
      name: "etcd-network-metrics",
      inputs: {
        allows: [{ protocol: "tcp", ports: ["2381"] }],
        sourceRanges: ["10.250.0.0/24"],
        targetTags: ["controller"],
      },
    },
  ]);
  const targetsOf = ({ exported }: Graph) => (exported as Record<string, unknown>).metricsTargets;
  expect(await known(targetsOf(graph))).toEqual(["10.240.0.10:2381", "10.240.0.11:2381", "10.240.0.12:2381"]);
  expect(targetsOf(before)).toBeUndefined();
});

test("needs no arguments", async () => {
  const graph = await exportsOf();
  expect(graph.byType(":Instance").map(({ inputs }) => inputs.machineType)).toEqual(
    Array(3).fill("e2-standard-2"),
  );
});

test("reports all invalid arguments at once, before any resource is registered", async () => {
  const args = { controllerCount: 4, region: 5, zoned: true } as unknown as EtcdClusterArgs;
  let error: unknown;
  const graph = await graphOf(() => {
    try {
      new EtcdCluster("etcd", { ...REQUIRED, ...args });
    } catch (caught) {
      error = caught;
    }
  });
  expect(error).toBeInstanceOf(pulumi.RunError);
  expect((error as Error).message.split("\n")).toEqual([
    "3 problems in the settings; nothing was changed:",
    "  - zoned: got a value; there is no such setting; did you mean zones?",
    "  - region: got 5; write a string",
    "  - controllerCount: got 4; use 1, 3, 5 or 7: an even number adds no fault tolerance",
  ]);
  expect(graph.resources).toEqual([]);
});

describe("a program's exports", () => {
  test("must include what the next run reads", () => {
    const message =
      "the program does not export the output vmFingerprints of the cluster etcd, which its next run needs; export the cluster's outputs()";
    const own = { vmFingerprints: {}, settings: { namePrefix: "dev" } };
    for (const exported of [
      undefined,
      {},
      { other: { ...own, settings: { namePrefix: "x" } } },
      { ...own, settings: { namePrefix: "" } },
    ])
      expect(missingExport("etcd", "dev", exported)).toContain(message);
    for (const exported of [{ vmFingerprints: {} }, own, { etcd: own, vmFingerprints: {} }])
      expect(missingExport("etcd", "dev", exported)).toBeUndefined();
  });

  test("are checked by the cluster", async () => {
    const look = jest.spyOn(pulumi.runtime, "getStackResource");
    await graphOf(() => new EtcdCluster("etcd", REQUIRED));
    expect(look).toHaveBeenCalledWith();
    look.mockRestore();
  });
});
