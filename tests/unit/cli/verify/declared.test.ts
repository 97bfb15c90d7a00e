import { declaredCluster } from "../../../../cli/verify/declared.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { CERTIFICATES, CONTROLLERS, stackExport } from "./cluster.ts";

const read = (state: unknown) => declaredCluster(readStackExport(JSON.stringify(state)));
const without = (name: string) => {
  const state = stackExport();
  state.deployment.resources = state.deployment.resources.filter(
    ({ urn }) => !String(urn).endsWith(`::${name}`),
  );
  return state;
};

test("a member is read from its commands, with secrets decrypted", () => {
  const { members, memberList } = read(stackExport());
  expect(members.map(({ controller }) => controller)).toEqual([
    "controller-0",
    "controller-1",
    "controller-2",
  ]);
  expect(memberList).toHaveLength(3);
  expect(members[1]).toMatchObject({
    ip: "10.240.0.11",
    instanceId: "100",
    version: "3.4.10",
    sha256: "a".repeat(64),
    initialCluster: CONTROLLERS.map((c) => `${c.name}=${c.peerUrl}`).join(","),
    certificates: { ca: CERTIFICATES.ca, cert: CERTIFICATES.cert },
    install: "member-1-install",
  });
  expect(Object.keys(members[1]?.files ?? {})).toContain("etcd.service");
});

test("a cluster whose first up never finished cannot be compared", () => {
  expect(() => read(without("etcd-membership"))).toThrow(
    /run `pulumi up` until it succeeds.*#a-resource-is-missing-from-the-state/,
  );
});

test.each(["member-1-converge", "member-1-bootstrap"])(
  "a member whose %s has not run yet is skipped",
  (name) => {
    const declared = read(without(name));
    expect(declared.members.map(({ controller }) => controller)).toEqual(["controller-0", "controller-2"]);
  },
);

test("a resource that is pending deletion is not declared", () => {
  const state = stackExport();
  for (const resource of state.deployment.resources) {
    if (String(resource.urn).includes("member-2-")) resource.delete = true;
  }
  expect(read(state).members).toHaveLength(2);
});

test("an export without --show-secrets, or any other input, is rejected without being quoted", () => {
  const hidden = JSON.stringify(stackExport()).replaceAll('"plaintext"', '"ciphertext"');
  expect(() => readStackExport(hidden)).toThrow("export it with --show-secrets");
  expect(() => readStackExport("hunter2")).toThrow(/^the stack export is not JSON$/);
  expect(() => declaredCluster(readStackExport("{}"))).toThrow("disasters.md#recover-the-state");
});

test("two clusters in a stack are not mistaken for one", () => {
  const resources = Array(2).fill({ type: "etcd-on-gce:index:EtcdCluster" });
  expect(() => readStackExport(JSON.stringify({ deployment: { resources } }))).toThrow("has 2 clusters");
});
