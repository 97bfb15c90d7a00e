import type { VerifyReport } from "../../cli/verify/report.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

// What happens to one cluster between changes: a VM with other user IDs, crashes, a full boot disk, a colleague at the
// console, and disks that are recreated from snapshots.

const HOSTS = controllers(3);
const DISK = "/mnt/disks/etcd";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
});
afterAll(() => lab.down());

const shell = (host: string, script: string) => lab.onHost(host, "sh", "-ec", script);
const disksOf = (host: string) => `zones/us-west1-${"abc"[HOSTS.indexOf(host)]}/disks`;
const diskOf = (host: string) => `${disksOf(host)}/${host}-etcd-data`;
const diskIds = () =>
  Promise.all(HOSTS.map(async (host) => ((await lab.api("GET", diskOf(host))) as { id: string }).id));

async function verify(): Promise<VerifyReport> {
  return JSON.parse((await lab.run("tool", "verify", "--format", "json")).stdout);
}

/** Expects both `status` and `verify` to report this, and returns the fix that `verify` prints. */
async function expectReported(id: string, where: string): Promise<string> {
  const { notices } = JSON.parse((await lab.run("tool", "status", "--format", "json")).stdout);
  expect(notices).toContainEqual(expect.objectContaining({ id }));
  const finding = (await verify()).findings.find((each) => each.id === id);
  expect(finding).toMatchObject({ where, isReminder: false });
  return finding?.fix ?? "";
}

async function takeSnapshot(host: string, name: string): Promise<void> {
  await lab.onHost(host, "fsfreeze", "--freeze", DISK);
  try {
    await lab.api("POST", "global/snapshots", { name, sourceDisk: `projects/etcd-lab/${diskOf(host)}` });
  } finally {
    await lab.onHost(host, "fsfreeze", "--unfreeze", DISK);
  }
  await untilWell(lab, host);
}

/** Deletes the VM and its data disk, and recreates only the disk. */
async function recreateDisk(host: string, snapshot: string): Promise<void> {
  await cluster.loseVm(host, true);
  const sourceSnapshot = `projects/etcd-lab/global/snapshots/${snapshot}`;
  await lab.api("POST", disksOf(host), { name: `${host}-etcd-data`, type: "pd-ssd", sourceSnapshot });
  expect(await lab.api("GET", diskOf(host))).toMatchObject({ status: "READY" });
}

test("a member starts on data that other user IDs wrote, and one whose disk was rolled back rejoins", async () => {
  const before = await cluster.memberIds();
  await takeSnapshot("controller-0", "single");
  await backups.put("key", "after the snapshot");
  await lab.onHost("controller-1", "systemctl", "stop", "etcd");
  // This is the disk as an image with more system users leaves it.
  await lab.onHost("controller-1", "chown", "-R", "876:876", `${DISK}/data`);
  await cluster.loseVm("controller-1");
  await recreateDisk("controller-0", "single");
  await lab.mustUp({}, "--refresh");
  const after = await cluster.memberIds();
  expect(HOSTS.filter((host) => after[host] !== before[host])).toEqual(["controller-0"]);
  expect(await backups.valueOf("key")).toBe("after the snapshot");
  await backups.retryFailed(HOSTS);
  expect((await verify()).findings).toEqual([]);
});

test("a member that keeps crashing is reported while it runs", async () => {
  for (let crashes = 0; crashes < 2; crashes++) {
    await lab.onHost("controller-1", "systemctl", "kill", "--signal=KILL", "etcd");
    await untilWell(lab, "controller-1");
  }
  await expectReported("member-crashed", "controller-1");
});

test("a boot disk is reported before it is full, and a backup names it when it is", async () => {
  const fill = (file: string, spareBytes: number) =>
    shell("controller-1", `fallocate -l $(($(df --output=avail -B1 / | tail -n 1) - ${spareBytes})) ${file}`);
  await fill("/var/tmp/fill-most", 500_000_000);
  const fix = await expectReported("boot-disk-full", "controller-1");
  // A host's root is an overlay, whose files `du -x` takes for those of another file system.
  const flags = /sudo du -x (.*) \/`/.exec(fix)?.[1];
  expect(await shell("controller-1", `du ${flags} /var/tmp`)).toContain("fill-most");
  await fill("/var/tmp/fill-rest", 1_000_000);
  await shell("controller-1", "head -c 50M /dev/zero >/var/tmp/fill-last || true");
  expect((await lab.run("tool", "backup", "--on", "controller-1")).output).toContain("BOOT_DISK_FULL");
  await expectReported("boot-disk-full", "controller-1");
  await shell("controller-1", "rm /var/tmp/fill-*");
});

test("a refresh does not hide a firewall rule that was changed by hand", async () => {
  await lab.api("PATCH", "global/firewalls/kubernetes-the-hard-way-api", { sourceRanges: ["0.0.0.0/0"] });
  await lab.must("pulumi", "refresh", "--yes", "--skip-preview");
  expect((await verify()).findings).toContainEqual(expect.objectContaining({ id: "state-refreshed" }));
});

test("a cluster whose disks were all recreated from snapshots stays stopped until it is restored from one", async () => {
  for (const host of HOSTS) {
    await backups.put("key", `before the snapshot of ${host}`);
    // etcd commits its database when it hashes it.
    await backups.revision(HOSTS);
    await takeSnapshot(host, host);
  }
  await backups.put("key", "lost");
  const served = await backups.revision(HOSTS);
  for (const host of HOSTS) await recreateDisk(host, host);
  const disks = await diskIds();

  expect(await lab.upRefused({}, "--refresh")).toContain("DATA_ROLLED_BACK");
  await shell("controller-0", "systemctl start etcd || true");
  for (const host of HOSTS) expect(await shell(host, "systemctl show etcd -p MainPID --value")).toBe("0");
  const { findings, unchecked } = await verify();
  expect(findings).toContainEqual(expect.objectContaining({ id: "data-rolled-back" }));
  expect(unchecked.firewall).toContain("pulumi preview");

  await lab.must("tool", "restore", "controller-2", "--yes");
  expect(await backups.valueOf("key")).toBe("before the snapshot of controller-2");
  expect(await backups.revision(HOSTS)).toBeGreaterThan(served);
  expect(await diskIds()).toEqual(disks);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
  await lab.must("pulumi", "preview", "--refresh", "--expect-no-changes");
});
