import { checkCloud } from "../../../../cli/verify/cloud";
import { declaredCluster } from "../../../../cli/verify/declared";
import { compare, renderText } from "../../../../cli/verify/report";
import { readStackExport, type StateResource } from "../../../../core/stackExport";
import { CONTROLLERS, EXPIRY, report, stackExport } from "./cluster";

const resource = (type: string, name: string, inputs: object): StateResource => ({
  urn: `urn:pulumi:dev::p::etcd-on-gce:index:EtcdCluster$${type}::${name}`,
  type,
  name,
  inputs: { name, ...inputs },
  outputs: { selfLink: `https://www.googleapis.com/compute/v1/projects/p/${name}` },
});
const STATE = [
  resource("gcp:compute:Instance", "controller-1", { metadata: { "ssh-keys": "deploy:ssh-ed25519 A" } }),
  resource("gcp:compute:Firewall", "etcd", {
    allows: [{ protocol: "tcp", ports: ["2379"] }],
    sourceTags: ["c"],
  }),
];
const vm = (keys: string) => ({ metadata: { items: [{ key: "ssh-keys", value: keys }] } });
const RULE = { allowed: [{ IPProtocol: "tcp", ports: ["2379"] }], sourceTags: ["c"] };
const check = (changed: Record<string, unknown>) => {
  const live: Record<string, unknown> = {
    "controller-1": vm("deploy:ssh-ed25519 A"),
    etcd: RULE,
    ...changed,
  };
  return checkCloud(STATE, async (path) => live[path.replace("projects/p/", "")]);
};
const healthy = CONTROLLERS.map(() => ({ report: report() }));
function clusterWith(outputs: object) {
  const state = stackExport();
  Object.assign(state.deployment.resources[0] ?? {}, { outputs });
  return declaredCluster(readStackExport(JSON.stringify(state)));
}
const cluster = clusterWith({ etcd: { vmFingerprints: {}, certificateExpiry: EXPIRY } });

test("resources that match the state have no findings", async () => {
  expect(await check({})).toEqual({ findings: [], unchecked: {} });
});

test.each([
  [{ "controller-1": vm("deploy:ssh-ed25519 A\nann:ssh-rsa B") }, "controller-1", "extra keys for ann"],
  [{ etcd: undefined }, "cluster", "deleted"],
  [{ etcd: { ...RULE, disabled: true } }, "cluster", "disabled"],
  [{ etcd: { ...RULE, sourceRanges: ["0.0.0.0/0"] } }, "cluster", "0.0.0.0/0"],
])("the manual change %j is drift, and the fix is a refresh", async (changed, where, found) => {
  const { findings, hasDrift } = compare(cluster, healthy, new Date(), 0, await check(changed));
  expect(hasDrift).toBe(true);
  expect(findings).toMatchObject([
    { where, found: expect.stringContaining(found), fix: expect.stringContaining("pulumi up --refresh") },
  ]);
});

test("if the Compute Engine API call fails, its rows are not ok and the verdict says so", async () => {
  const cloud = await checkCloud(STATE, () => Promise.reject(new Error("HTTP 403")));
  const text = renderText(compare(cluster, healthy, new Date(), 0, cloud), cluster);
  expect(text).toMatch(/^firewall +- +- +-$/m);
  expect(text).toContain("Not checked: firewall: HTTP 403");
  expect(text).not.toContain("Everything is as declared");
});

test("expiry is checked with nested outputs, and missing dates do not pass", () => {
  for (const one of [cluster, clusterWith({})])
    expect(compare(one, healthy, new Date(), 40_000).findings[0]?.check).toBe("expiry");
});

test("a replaced client certificate is due until the old one expires, and is not drift", () => {
  const replacedCertificateExpiry = { "etcd-client": "2030-01-20T00:00:00Z" };
  const renewed = clusterWith({ vmFingerprints: {}, certificateExpiry: EXPIRY, replacedCertificateExpiry });
  const before = compare(renewed, healthy, new Date("2030-01-01"));
  expect(before.hasDrift).toBe(false);
  expect(renderText(before, renewed)).toMatch(/^API servers +due.*expires at 2030-01-20T00:00:00Z/ms);
  expect(compare(renewed, healthy, new Date("2030-02-01")).findings).toEqual([]);
});
