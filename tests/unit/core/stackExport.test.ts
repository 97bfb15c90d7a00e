import { readStackExport } from "../../../core/stackExport.ts";

const urn = (type: string, name: string) => `urn:pulumi:dev::infra::${type}::${name}`;
const CLUSTER = "etcd-on-gce:index:EtcdCluster";

function cluster(name: string) {
  const member = { urn: urn("Member", `${name}-member`), parent: urn(CLUSTER, name) };
  return [
    { urn: urn(CLUSTER, name), type: CLUSTER },
    member,
    { urn: urn("Command", `${name}-install`), parent: member.urn },
  ];
}

const TWO_CLUSTERS = JSON.stringify({
  deployment: {
    resources: [{ urn: urn("pulumi:pulumi:Stack", "infra-dev") }, ...cluster("blue"), ...cluster("green")],
  },
});

test("a named cluster is read without the other cluster's resources", () => {
  const names = readStackExport(TWO_CLUSTERS, "green").map(({ name }) => name);
  expect(names).toEqual(["infra-dev", "green", "green-member", "green-install"]);
});

test("a name that contains :: is read whole", () => {
  const state = JSON.stringify({
    deployment: { resources: [...cluster("eu::etcd"), ...cluster("us::etcd")] },
  });
  expect(readStackExport(state, "us::etcd").map(({ type, name }) => [type, name])).toEqual([
    [CLUSTER, "us::etcd"],
    ["Member", "us::etcd-member"],
    ["Command", "us::etcd-install"],
  ]);
});

test("a stack with several clusters needs the name of one", () => {
  expect(() => readStackExport(TWO_CLUSTERS)).toThrow("2 clusters (blue, green); choose one with --cluster");
  expect(() => readStackExport(TWO_CLUSTERS, "red")).toThrow("--cluster: got red; the stack has blue, green");
});

test("a pending update marks its resource, but a pending create does not, because it outlasts later runs", () => {
  const resources = ["updating", "creating", "untouched"].map((name) => ({ urn: urn("Instance", name) }));
  const operations = [
    { type: "updating", resource: resources[0] },
    { type: "creating", resource: resources[1] },
  ];
  const state = readStackExport(
    JSON.stringify({ deployment: { resources, pending_operations: operations } }),
  );
  expect(state.filter(({ isBeingChanged }) => isBeingChanged).map(({ name }) => name)).toEqual(["updating"]);
});
