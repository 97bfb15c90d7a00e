import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { restore, restoreFromSurvivor, takeSnapshot, upAfterRestore } from "../e2e/harness/restorePage.ts";

const HOSTS = controllers(3);

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let clusterId: string;
let snapshot: string;

beforeAll(async () => {
  await backups.boot();
  // The other restores run the recommended release. This one covers 3.5, which many clusters still run.
  await lab.mustUp({ etcdVersion: "3.5.37", sshDialErrorLimit: "5" });
  clusterId = await cluster.clusterId();
});
afterAll(() => lab.down());

test("the commands in restore.md take a snapshot", async () => {
  await lab.must("etcdctl", "put", "before", "the snapshot");
  snapshot = await takeSnapshot(lab);
  expect(Buffer.from(snapshot, "base64").length % 512).toBe(32);
  await lab.must("etcdctl", "put", "after", "the snapshot");
});

test("with most disks lost, up recreates the VMs but refuses to bootstrap a new cluster", async () => {
  for (const host of ["controller-0", "controller-1"]) await cluster.loseVm(host, true);
  const { status, output } = await lab.up({}, "--refresh");
  expect(status).not.toBe(0);
  expect(output).toMatch(/no healthy quorum to join|the member is not healthy/);
  for (const host of ["controller-0", "controller-1"]) {
    expect(await lab.onHost(host, "sh", "-c", "pidof etcd || echo none")).toBe("none");
    // Pulumi does not show the bootstrap phase's log, so read it from the journal.
    const log = await lab.onHost(host, "journalctl", "-t", "etcd-node", "-o", "cat", "--no-pager");
    expect(log).toContain("bootstrap: no data here");
    expect(log).not.toContain("creating the cluster");
  }
});

test("the commands in restore.md restore the snapshot on every controller", async () => {
  const up = await restore(lab, HOSTS, snapshot, "3.5");
  process.stderr.write(`the preview of the end of a restore:\n${await upAfterRestore(lab, up)}\n`);
});

test("the restored cluster has a new ID, the snapshot's data, and no later writes", async () => {
  await cluster.expectMembers(3);
  expect(await cluster.clusterId()).not.toBe(clusterId);
  const value = async (key: string) =>
    (await lab.must("etcdctl", "get", key, "--print-value-only")).stdout.trim();
  expect([await value("before"), await value("after")]).toEqual(["the snapshot", ""]);
  await cluster.expectAsDeclared();
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

test("with two members lost, following restore.md recreates their VMs and disks, and keeps every write of the survivor", async () => {
  await backups.put("newest", "write");
  const served = await backups.revision(HOSTS);
  for (const host of ["controller-0", "controller-1"]) await cluster.loseVm(host, true);
  expect(await restoreFromSurvivor(lab, backups.bucket)).toContain("create controller-1-data (Disk)");
  expect(await backups.valueOf("newest")).toBe("write");
  expect(await backups.revision(HOSTS)).toBeGreaterThan(served);
  await cluster.expectAsDeclared();
});

test("restoring the first snapshot by hand again still moves the revision forward", async () => {
  const served = await backups.revision(HOSTS);
  await restore(lab, HOSTS, snapshot, "3.5");
  await lab.must("etcdctl", "endpoint", "health", "--dial-timeout=1m", "--command-timeout=1m");
  expect(await backups.valueOf("newest")).toBe("");
  expect(await backups.revision(HOSTS)).toBeGreaterThan(served);
});
