import { ProjectMetadata } from "@pulumi/gcp/compute/index.js";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { CLOUD, graphOf } from "../mocks.ts";
import { previewOf } from "../preview.ts";

const ON_REQUEST = ["caKeyPem", "sshAccess", "metricsTargets"];

test.each<[Partial<EtcdClusterArgs>, string]>([
  [{ exportCaKey: true }, "caKeyPem"],
  [{ exportSshAccess: true }, "sshAccess"],
])("%j adds %s, and none of the other optional outputs", async (args, output) => {
  const { exported } = await graphOf(() =>
    new EtcdCluster("etcd", { controllerCount: 1, etcdVersion: "3.5.33", ...args }).outputs(),
  );
  expect(Object.keys(exported as object).filter((name) => ON_REQUEST.includes(name))).toEqual([output]);
});

describe("with an older Pulumi, a first run in which --target or --exclude leaves out", () => {
  const args: Partial<EtcdClusterArgs> = {
    controllerCount: 1,
    etcdVersion: "3.5.33",
    sshReach: "external",
    sshSourceRanges: ["203.0.113.7/32"],
    exportSshAccess: true,
  };

  // Pulumi also leaves out whatever depends on a resource that it does not create.
  test.each([
    ["the last phase", /::etcd-membership$/],
    ["the VMs and their phases", /^command:|:Instance::/],
    ["everything but the keys and certificates", /^(command|gcp):/],
  ])("%s succeeds, with no members in its outputs", async (_, leftOut) => {
    const program = () => settled(new EtcdCluster("etcd", { ...REQUIRED, ...args }).outputs());
    const { exported } = await graphOf(program, {}, CLOUD, {
      step: ({ type, name }) => (leftOut.test(`${type}::${name}`) ? "left-out" : undefined),
    });
    expect(exported).toMatchObject({ isKnown: true, value: { members: [] } });
  });
});

describe("in a preview, a team's resource gets the clients' certificates", () => {
  const KNOWN = expect.stringMatching(/^CERT\(etcd-pki/);
  const previewWithNew = (names: RegExp) =>
    previewOf(
      () => {
        const etcd = new EtcdCluster("etcd", REQUIRED).outputs();
        new ProjectMetadata("mine", { metadata: { ca: etcd.caCertPem, client: etcd.etcdClientCertPem } });
        return etcd;
      },
      (name) => names.test(name),
    );

  test("as they are if only the phases run, and still depends on the last phase", async () => {
    const graph = await previewWithNew(/etcd-membership/);
    expect(graph.one("mine").inputs.metadata).toEqual({ ca: KNOWN, client: KNOWN });
    expect(graph.optionsOf("mine").dependencies).toContainEqual(expect.stringMatching(/etcd-membership$/));
  });

  test("as unknown if they are renewed", async () => {
    const { metadata } = (await previewWithNew(/etcd-membership|etcd-client$/)).one("mine").inputs;
    expect(metadata).toMatchObject({ ca: KNOWN });
    expect(metadata).not.toMatchObject({ client: KNOWN });
  });
});
