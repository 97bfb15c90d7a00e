import { setTimeout as sleep } from "node:timers/promises";
import { Subnetwork } from "@pulumi/gcp/compute/index.js";
import { Provider } from "@pulumi/gcp/provider.js";
import * as pulumi from "@pulumi/pulumi";
import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf, withSubnet } from "../build.ts";
import { CLOUD, type Cloud, graphOf } from "../mocks.ts";
import { previewOf } from "../preview.ts";

afterEach(() => jest.restoreAllMocks());

const SMALL = {
  controllerCount: 1,
  deletionProtection: false,
  etcdVersion: "3.5.33",
  sshReach: "external",
  sshSourceRanges: ["203.0.113.9"],
} as const;
const group = (opts: pulumi.ComponentResourceOptions = {}) =>
  new pulumi.ComponentResource("a:b:Group", "group", {}, opts);

test.each<[string, () => pulumi.ComponentResourceOptions, RegExp[]]>([
  ["no option", () => ({ parent: group() }), []],
  ["protect", () => ({ protect: true }), [/^protect is set.*renewal will fail.*deletionProtection/]],
  ["protect on a parent", () => ({ parent: group({ protect: true }) }), [/^protect is set/]],
  [
    "retainOnDelete and ignoreChanges",
    () => ({ retainOnDelete: true, ignoreChanges: ["image"] }),
    [/^retainOnDelete is set/, /^ignoreChanges has no effect.*image/],
  ],
])("the warnings for %s", async (_, opts, expected) => {
  const { warnings } = await graphOf(() => new EtcdCluster("etcd", SMALL, opts()));
  expect(warnings.filter((warning) => !warning.includes("has known defects"))).toEqual(
    expected.map((pattern) => expect.stringMatching(pattern)),
  );
});

describe("with an explicit provider", () => {
  const inEurope = () => new Provider("europe", { zone: "europe-west1-b" });

  test("a new cluster in the default region is refused if the provider names another", async () => {
    const program = () => new EtcdCluster("etcd", SMALL, { provider: inEurope() });
    const { error } = await graphOf(program, {}, CLOUD, { mayFail: true });
    expect(error).toContain(`region: got "us-west1", but the provider's region is "europe-west1"`);
  });

  test("a running cluster gets a warning instead, also if the provider comes from a parent", async () => {
    const program = () => new EtcdCluster("etcd", REQUIRED, { parent: group({ providers: [inEurope()] }) });
    const { warnings } = await graphOf(program, outputsOf(), cloudOf());
    expect(warnings).toContainEqual(
      expect.stringContaining("although its provider's region is europe-west1"),
    );
  });

  test("the program's own API calls go to the provider's endpoints", async () => {
    const fetched = jest.spyOn(globalThis, "fetch").mockRejectedValue(new Error("no answer"));
    const account = { serviceAccountEmail: "a@p.iam.gserviceaccount.com" };
    const cloud: Cloud = (token, asked) =>
      token.endsWith(":getClientConfig") ? { accessToken: "token" } : cloudOf(account)(token, asked);
    const endpoints = {
      computeCustomEndpoint: "http://127.0.0.1:9/compute/v1/",
      iamBetaCustomEndpoint: "http://127.0.0.1:9/iam/v1/",
    };
    const program = () =>
      new EtcdCluster("etcd", { ...REQUIRED, ...account }, { provider: new Provider("own", endpoints) });
    await graphOf(program, outputsOf(account), cloud);
    const bases = fetched.mock.calls.map(([url]) => String(url).replace(/projects\/.*/, ""));
    expect([...new Set(bases)].sort()).toEqual(Object.values(endpoints));
  });
});

describe("with dependsOn and the name of a subnet that a component of the same program creates", () => {
  const subnetwork = "projects/p/regions/us-west1/subnetworks/mine";
  let exists: boolean;
  const cloud: Cloud = (token, asked) => {
    if (token.endsWith(":getSubnetwork") && !exists) throw new Error(`${subnetwork} not found`);
    return withSubnet(CLOUD)(token, asked);
  };

  function program() {
    const network = group();
    const slow = sleep(300, "vpc");
    const subnet = new Subnetwork("subnet", { network: slow }, { parent: network });
    exists = false;
    subnet.id.apply(() => {
      exists = true;
    });
    return new EtcdCluster("etcd", { ...SMALL, subnetwork }, { dependsOn: network }).outputs();
  }

  test("the preview neither looks it up nor reads it", async () => {
    const read = jest.spyOn(Subnetwork, "get");
    const graph = await previewOf(program, undefined, {}, cloud);
    expect([graph.error, graph.byType(":Instance").length]).toEqual([undefined, 1]);
    expect(read).toHaveBeenCalledTimes(1);
    expect(await settled(read.mock.calls[0]?.[1])).toEqual({ isKnown: false });
  });

  test("the run waits for it", async () => {
    expect((await graphOf(program, {}, cloud)).byType(":Instance")).toHaveLength(1);
  });
});
