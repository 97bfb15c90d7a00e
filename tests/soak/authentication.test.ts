import { Cluster } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";

const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: "3.4.23" });
});
afterAll(() => lab.down());

async function turnOn(): Promise<void> {
  await lab.must("etcdctl", "user", "add", "root:x");
  await lab.must("etcdctl", "role", "add", "root");
  await lab.must("etcdctl", "user", "grant-role", "root", "root");
  await lab.must("etcdctl", "user", "add", "etcd-member", "--no-password");
}

/** Fails unless `status` exits with code 0. */
async function statusReport(): Promise<string> {
  return (await lab.must("tool", "status", "--format=json")).stdout;
}

test("with authentication enabled, the upgrade from 3.4 is refused, even if the certificates' user has the root role", async () => {
  await turnOn();
  await lab.must("etcdctl", "user", "grant-role", "etcd-member", "root");
  await lab.must("etcdctl", "auth", "enable");
  const output = await lab.upRefused({ etcdVersion: "3.5.37" });
  expect(output).toContain("authentication is enabled, which etcd does not support during an upgrade");
  await lab.must("etcdctl", "auth", "disable");
  await lab.mustUp();
  await cluster.expectMembers(3);
});

test("status gives a reminder, and a join fails with permission denied, until the certificates' user has the root role", async () => {
  await lab.must("etcdctl", "user", "revoke-role", "etcd-member", "root");
  await lab.must("etcdctl", "auth", "enable");
  expect(await statusReport()).toContain('"access-denied"');
  await lab.must("wipe", "controller-1");
  const before = await cluster.memberIds();
  const output = await lab.upRefused({}, "--replace", "**::member-1-converge");
  expect(output).toContain("permission denied");
  expect(await cluster.memberIds()).toEqual(before);
  const asRoot = ["--user", "root:x"];
  await lab.must("etcdctl", ...asRoot, "user", "grant-role", "etcd-member", "root");
  await lab.mustUp({}, "--replace", "**::member-1-converge");
  await cluster.expectMembers(3);
  await cluster.expectAsDeclared();
  expect(await statusReport()).not.toContain('"access-denied"');
});

test("the next minor upgrade works with authentication enabled", async () => {
  await lab.mustUp({ etcdVersion: "3.6.18" });
  await cluster.expectMembers(3);
});
