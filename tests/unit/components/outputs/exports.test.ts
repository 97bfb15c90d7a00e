import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { readEtcdStack } from "../../../../components/etcdStack.ts";
import { missingExport } from "../../../../components/outputs/requireExport.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { graphOf } from "../mocks.ts";

// The fixtures hold only some of the contract's outputs, and validation has its own tests.
jest.mock("../../../../core/contract/outputs", () => ({
  ...jest.requireActual("../../../../core/contract/outputs"),
  validateOutputs: (outputs: unknown) => outputs,
}));

const urn = (name: string) => `urn:pulumi:test::etcd-on-gce::etcd-on-gce:index:EtcdCluster::${name}`;
const exported = (name: string) => ({ ...outputsOf(), contractVersion: 1, clusterUrn: urn(name) });

test("the outputs may be exported under any name", () => {
  expect(missingExport("main", "", { etcd: exported("main") })).toBeUndefined();
});

test("readEtcdStack reads nested outputs, and needs a name if there are several clusters", async () => {
  const read = (outputs: Record<string, unknown>, cluster?: string) =>
    graphOf(() => readEtcdStack("o/p/s", cluster).then(({ addresses }) => addresses[0], String), outputs);
  expect((await read({ etcd: exported("main") })).exported).toBe("10.240.0.10");
  const both = { a: exported("blue"), b: { ...exported("green"), endpoints: ["https://10.9.0.10:2379"] } };
  expect((await read(both, "green")).exported).toBe("10.9.0.10");
  expect((await read(both)).exported).toContain("has several clusters (blue, green)");
});

test("the run that replaces a client certificate warns, and exports the old expiry as the deadline", async () => {
  // The mocks give each certificate the expiry END(name), so only etcd-client changes here.
  const certificateExpiry = { kubernetes: "END(etcd-pki-kubernetes)", "etcd-client": "2099-01-20T00:00:00Z" };
  const last = { anyName: { ...outputsOf(), certificateExpiry } };
  const program = () => settled(new EtcdCluster("etcd", REQUIRED).outputs().replacedCertificateExpiry);
  const graph = await graphOf(program, last, cloudOf());
  expect(graph.exported).toEqual({ isKnown: true, value: { "etcd-client": "2099-01-20T00:00:00Z" } });
  expect(graph.warnings.join("\n")).toMatch(/certificate etcd-client was replaced.*2099-01-20T00:00:00Z/);
});
