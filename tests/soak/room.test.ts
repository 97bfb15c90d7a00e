import { Cluster, controllers } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";

// A snapshot is saved before a minor upgrade, so the data disk must have room for it.

const HOSTS = controllers(3);
const DISK = "/mnt/disks/etcd";
const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: "3.5.33" });
});
afterAll(() => lab.down());

/** Fills controller-0's data disk until only 100 MiB are free. */
async function leaveLittle(): Promise<void> {
  const most = `$(($(df --output=avail -B1 ${DISK} | tail -n1) - 104857600))`;
  await lab.onHost("controller-0", "bash", "-c", `fallocate -l ${most} ${DISK}/taken`);
}

test("without room for the snapshot, the upgrade is refused with the free and needed space, and nothing restarts", async () => {
  await leaveLittle();
  const before = await cluster.pids(HOSTS);
  expect(await lab.upRefused({ etcdVersion: "3.6.17" })).toMatch(
    /DATA_DISK_FULL: the data disk has (99|100) MiB free, and a snapshot needs 2\d\d MiB;/,
  );
  expect(await cluster.pids(HOSTS)).toEqual(before);
  expect(await cluster.versions(HOSTS)).toEqual(["3.5.33", "3.5.33", "3.5.33"]);
});

test("with enough room, the upgrade succeeds", async () => {
  await lab.onHost("controller-0", "rm", `${DISK}/taken`);
  await lab.mustUp({ etcdVersion: "3.6.17" });
  expect(await cluster.versions(HOSTS)).toEqual(["3.6.17", "3.6.17", "3.6.17"]);
  await cluster.expectMembers(3);
  await cluster.expectAsDeclared();
});
