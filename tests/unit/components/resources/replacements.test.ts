import type * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { build, cloudOf, outputsOf } from "../build.ts";
import { type Cloud, type Graph, graphOf } from "../mocks.ts";

// What keeps Pulumi from replacing the data, the VMs, the network and the CA: resource options in an `up`, and refusals
// in a preview.

const DISKS = [0, 1, 2].map((index) => `controller-${index}-data`);
const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

const deletesFirst = (graph: Graph, names: string[]) =>
  names.map((name) => graph.optionsOf(name).deleteBeforeReplace);

/** A preview of an existing cluster in which Pulumi would replace one resource. */
function previewReplacing(replaced: string, raw: Record<string, string> = {}): Promise<Graph> {
  return build(raw, {}, cloudOf(), {
    isPreview: true,
    mayFail: true,
    step: ({ name }) => (name === replaced ? "pending" : undefined),
  });
}

describe("a data disk", () => {
  test("is not deleted first, even if every member is healthy", async () => {
    expect(deletesFirst(await build({}, {}), DISKS)).toEqual([false, false, false]);
  });

  test("that Pulumi would replace is refused in the preview, with the procedure to follow instead", async () => {
    const { error } = await previewReplacing("controller-0-data");
    expect(error).toMatch(/controller-0: Pulumi would replace its data disk.*#replace-one-data-disk/s);
  });

  test("takes its VM with it when it is replaced", async () => {
    expect((await build()).optionsOf("controller-0").replaceWith).toEqual(["controller-0-data"]);
  });
});

describe("a VM", () => {
  test("is not replaced for a key revocation action or a NIC type that a refresh finds, and ignores nothing else", async () => {
    expect((await build()).optionsOf("controller-0").ignoreChanges).toEqual([
      "keyRevocationActionType",
      "networkInterfaces[0].nicType",
    ]);
  });

  test("follows a transformation that sets one of them and clears ignoreChanges", async () => {
    const stopOnRevocation: pulumi.ResourceTransformation = ({ type, props, opts }) =>
      type.endsWith(":Instance")
        ? { props: { ...props, keyRevocationActionType: "STOP" }, opts: { ...opts, ignoreChanges: [] } }
        : undefined;
    const graph = await graphOf(
      () => new EtcdCluster("etcd", REQUIRED, { transformations: [stopOnRevocation] }),
    );
    expect(graph.one("controller-0").inputs.keyRevocationActionType).toBe("STOP");
    expect(graph.optionsOf("controller-0").ignoreChanges).toEqual([]);
  });
});

describe("the network and the subnet", () => {
  const withSubnet = (range: () => string, replaced = "") => {
    const cloud: Cloud = (token, asked) =>
      token.endsWith(":getSubnetwork") ? { ipCidrRange: range() } : cloudOf()(token, asked);
    return graphOf(
      () => new EtcdCluster("etcd", REQUIRED),
      { ...outputsOf(), subnetSelfLink: "link" },
      cloud,
      {
        isPreview: true,
        mayFail: true,
        step: ({ name }) => (name === replaced ? "pending" : undefined),
      },
    );
  };

  test("are never deleted first, whatever the provider asks for", async () => {
    const graph = await previewReplacing("etcd-network");
    expect(deletesFirst(graph, ["etcd-network", "etcd-network-subnet"])).toEqual([false, false]);
    expect(graph.error).toContain("Pulumi would replace the cluster's network");
    expect(graph.byType(":PrivateKey")).toEqual([]);
  });

  test("the refusal for a subnet that was widened by hand names the value to set", async () => {
    const { error } = await withSubnet(() => "10.240.0.0/23", "etcd-network-subnet");
    expect(error).toMatch(/would replace the cluster's subnet.*set subnetCidr to 10.240.0.0\/23/);
    expect(error).not.toContain("--replace");
  });

  test("a preview needs no permission to look up the subnet", async () => {
    const { error, warnings } = await withSubnet(() => {
      throw new Error("googleapi: Error 403: Required 'compute.subnetworks.get' permission");
    });
    expect(error).toBeUndefined();
    expect(warnings.join()).not.toContain("subnet");
  });
});

describe("the CA that signed the members' certificates", () => {
  test("does not get a new key: the preview refuses, and names the ways out if the key is lost", async () => {
    const { error } = await previewReplacing("etcd-pki-ca-1-key");
    expect(error).toMatch(/new key for ca-1.*older state.*restore controller-N/);
  });

  test.each([
    ["a rotation adds another CA", "etcd-pki-ca-2-key", { caTrusted: "[1,2]" }],
    ["its expired certificate is reissued", "etcd-pki-ca-1", {}],
    ["a restore gives it a new key", "etcd-pki-ca-1-key", { restoreFrom }],
  ])("is not in the way when %s", async (_what, replaced, raw) => {
    expect((await previewReplacing(replaced, raw)).error).toBeUndefined();
  });
});
