import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { applyWithKills } from "../e2e/harness/killMatrix.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { needsRelease } from "../e2e/harness/recommended.ts";
import { Sample } from "../e2e/harness/sample.ts";

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let of34: string;
let of36: string;

needsRelease("3.7.5");
beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: "3.4.10", sshDialErrorLimit: "5" });
});
afterAll(() => lab.down());

function untilBackupSays(host: string, words: string): Promise<string> {
  return lab.onHost(
    host,
    "sh",
    "-c",
    `until journalctl -u etcd-backup | grep -qF '${words}'; do sleep 1; done`,
  );
}

/** Expects `members` members on one version, with these keys and values from a backup. */
async function expectData(keys: Record<string, string>, members: number, version: string): Promise<void> {
  await cluster.expectMembers(members);
  expect(new Set(await cluster.versions(controllers(members)))).toEqual(new Set([version]));
  for (const [key, value] of Object.entries(keys))
    expect([key, await backups.valueOf(key)]).toEqual([key, value]);
  await backups.retryFailed(controllers(members));
  await cluster.expectAsDeclared();
}

test("a failed backup is retried by its timer, and a good one is not", async () => {
  backups.grant();
  await expect(backups.start("controller-0")).rejects.toThrow();
  await untilBackupSays("controller-0", "role=roles/storage.objectCreator");
  backups.grant("objectCreator", "objectViewer");
  const onHost = (command: string) => lab.onHost("controller-0", "sh", "-c", command);
  expect(await onHost("systemctl is-active etcd-backup-retry.timer")).toBe("active");
  const retry =
    "systemctl start etcd-backup-retry; systemctl show etcd-backup-retry -p ConditionResult --value";
  expect(await onHost(retry)).toBe("yes");
  await onHost("while [ -e /var/lib/etcd-node/last-backup-failure ]; do sleep 1; done");
  expect(await onHost(retry)).toBe("no");
});

test("verify detects a disabled backup timer, and its suggested fix works", async () => {
  await lab.onHost("controller-1", "systemctl", "disable", "--now", "etcd-backup.timer");
  const { stdout } = await lab.run("verify");
  const [, fix = "false"] =
    /is off\.\n +fix: +Run `npx --no etcd-on-gce ssh controller-1 sudo (.*)`/.exec(stdout) ?? [];
  await lab.onHost("controller-1", "sh", "-c", `${fix} && systemctl is-active etcd-backup-retry.timer`);
  await cluster.expectAsDeclared();
});

test("a VM that was stopped for a day catches up on its missed backup", async () => {
  const stamps = ["/var/lib/systemd/timers/stamp-etcd-backup.timer", "/var/lib/etcd-node/newest-backup"];
  await lab.onHost("controller-2", "touch", "-d", "1 day ago", ...stamps);
  expect((await lab.run("verify")).output).toContain("none for 24 hours");
  await lab.must("reset", "controller-2");
  await untilBackupSays("controller-2", "saved gs://");
  await cluster.expectAsDeclared();
});

test("one up rolls back from 3.5 to 3.4, given the older version and a backup made with it", async () => {
  await backups.put("3.4", "kept");
  of34 = await backups.save("controller-1");
  await lab.mustUp({ etcdVersion: "3.5.37" });
  // Each member uploaded its own backup before its minor upgrade.
  expect(backups.objects().length).toBeGreaterThanOrEqual(4);
  await backups.put("3.5", "lost");
  await backups.turnOff(controllers(3));
  expect(await lab.mustUp({ etcdVersion: "3.4.10", restoreFrom: of34 })).toContain("cannot bump revisions");
  await expectData({ 3.4: "kept", 3.5: "" }, 3, "3.4.10");
});

test("with restoreFrom still set, the cluster upgrades to 3.6 and grows to five members", async () => {
  await lab.mustUp({ etcdVersion: "3.5.37" });
  await lab.mustUp({ etcdVersion: "3.6.18" });
  await backups.put("3.6", "kept");
  await lab.mustUp({ controllerCount: "5" });
  await expectData({ 3.4: "kept", 3.6: "kept" }, 5, "3.6.18");
});

test("a later backup is restored on five members, one of whose VMs is stopped", async () => {
  of36 = await backups.save("controller-2");
  await backups.put("later", "lost");
  await backups.turnOff(controllers(5));
  await lab.api("POST", "zones/us-west1-b/instances/controller-4/stop");
  await lab.mustUp({ restoreFrom: of36 });
  await expectData({ 3.6: "kept", later: "" }, 5, "3.6.18");
});

test("a single-member clone in another region fails without the bucket, and the next up finishes it", async () => {
  await lab.must("pulumi", "destroy", "--yes", "--non-interactive");
  await lab.unset("backupBucket");
  const elsewhere = { region: "europe-west1", "zones[0]": "europe-west1-b", controllerCount: "1" };
  await backups.without(async () => {
    expect(await lab.upRefused(elsewhere)).toContain(`Cloud Storage rejected the request for ${of36}: 404`);
    expect(await lab.onHost("controller-0", "sh", "-c", "pidof etcd || echo none")).toBe("none");
  });
  await lab.mustUp();
  await expectData({ 3.6: "kept", later: "" }, 1, "3.6.18");
});

test("on 3.7 with three members, none starts until all have the restored data", async () => {
  await lab.mustUp({ etcdVersion: "3.7.5", backupBucket: backups.bucket });
  await lab.mustUp({ controllerCount: "3" });
  await backups.put("3.7", "kept");
  const restoreFrom = await backups.save("controller-1");
  await backups.put("later", "lost");
  await backups.turnOff(controllers(3));
  await lab.onHost("controller-2", "systemctl", "stop", "ssh");
  await lab.upRefused({ restoreFrom });
  for (const host of controllers(3))
    expect(await lab.onHost(host, "sh", "-c", "pidof etcd || echo none")).toBe("none");
  await lab.onHost("controller-2", "systemctl", "start", "ssh");
  await lab.mustUp();
  await expectData({ 3.7: "kept", later: "" }, 3, "3.7.5");
});

test("a restore survives a kill in every phase", async () => {
  await lab.set({ restoreFrom: await backups.save("controller-0") });
  await backups.put("later", "lost");
  await backups.turnOff(controllers(3));
  const points = await applyWithKills(lab, Sample.forSuite("restoreFrom"), "a restore");
  const killed = points.filter(({ isKilled }) => isKilled).map(({ command }) => command);
  for (const phase of ["restore", "bootstrap", "converge"]) expect(killed.join()).toContain(phase);
  await expectData({ 3.7: "kept", later: "" }, 3, "3.7.5");
}, 1_800_000);
