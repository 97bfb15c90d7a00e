import { Backups } from "./harness/backups.ts";
import { Cluster, controllers } from "./harness/cluster.ts";
import { Lab } from "./harness/lab.ts";

const HOSTS = controllers(3);

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let restoreFrom: string;

beforeAll(() => backups.boot());
afterAll(() => lab.down());

async function expectRestored(): Promise<void> {
  await cluster.expectMembers(3);
  expect([await backups.valueOf("before"), await backups.valueOf("after")]).toEqual(["the backup", ""]);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}

test("up warns but succeeds when the backup bucket does not exist, and verify reports drift", async () => {
  await backups.without(async () => {
    expect(await lab.mustUp({ backupBucket: backups.bucket })).toMatch(
      /warning: controller-0: backupBucket: the first backup to "etcd-backups" failed: STORAGE_REFUSED: .* 404/,
    );
    const { stdout } = await lab.run("verify");
    expect(stdout).toMatch(/^backups +DRIFT +DRIFT +DRIFT$/m);
    expect(stdout).toContain("The backup bucket gs://etcd-backups does not exist.");
    expect(stdout).toMatch(/found: +The last backup on controller-0.* failed.* UTC: STORAGE_REFUSED/);
  });
});

test("a member uploads a backup to Cloud Storage, and verify finds it recent", async () => {
  await backups.put("before", "the backup");
  restoreFrom = await backups.save("controller-0");
  expect(restoreFrom).toMatch(/\/\d{8}T\d{6}Z-controller-0-3\.4\.10\.db$/);
  await backups.put("after", "the backup");
  await backups.retryFailed(HOSTS);
  expect((await lab.must("verify")).stdout).toMatch(/^backups +ok +ok +ok$/m);
});

test("a restore is refused while etcd is running, with or without consent, and changes nothing", async () => {
  const before = await cluster.pids(HOSTS);
  expect(await lab.upRefused({ restoreFrom })).toMatch(/no consent.*no VM was touched.*- ETCD_RUNS/s);
  // This gives consent, and leaves etcd running.
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "disable", "etcd");
  expect(await lab.upRefused()).toContain(
    "ERROR ETCD_RUNS: refused for the reasons above; nothing was changed on",
  );
  expect([await cluster.pids(HOSTS), await backups.valueOf("after")]).toEqual([before, "the backup"]);
});

test("a restore fails if the account cannot read backups, and the error says which role to grant", async () => {
  await backups.turnOff(HOSTS);
  expect(await lab.upRefused()).toContain(
    "--role=roles/storage.objectViewer --member=serviceAccount:etcd-controller@",
  );
  backups.grant("objectCreator", "objectViewer");
});

test("with etcd stopped and a disk lost, one up restores the backup on all members", async () => {
  await cluster.loseVm("controller-2", true);
  const up = await lab.mustUp({}, "--refresh");
  expect(up).toMatch(/all data is rolled back to .* UTC: every write since then is lost/);
  expect(up).toContain("warning: etcdVersion: 3.4.10 cannot bump revisions");
  await expectRestored();
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

test("a restore gives the VMs the storage scope in the same run, but only once etcd is stopped everywhere", async () => {
  // The backup itself has been restored onto these disks, which happens only once.
  restoreFrom = await backups.copy(restoreFrom, "again");
  await lab.unset("backupBucket", "restoreFrom");
  await lab.mustUp();
  await backups.put("after", "the restore");
  await cluster.loseVm("controller-1", false);
  const serving = ["controller-0", "controller-2"];
  const before = await cluster.pids(serving);
  for (const host of serving) await lab.onHost(host, "systemctl", "disable", "etcd");
  expect(await lab.upRefused({ restoreFrom }, "--refresh")).toMatch(
    /no further VM was touched:\n +- ETCD_RUNS/,
  );
  expect(await cluster.pids(serving)).toEqual(before);
  await backups.turnOff(serving);
  await lab.mustUp();
  await expectRestored();
});
