import { Cluster, etcdctlFor } from "../e2e/harness/cluster";
import { untilWell } from "../e2e/harness/faults";
import { Lab } from "../e2e/harness/lab";
import { RECOMMENDED } from "../e2e/harness/recommended";
import { Advice } from "./harness/advice";

// When etcd cannot start on a member's data, both verify and converge say so, and the fix they suggest works.

const VICTIM = "controller-1";
const DATA = "/mnt/disks/etcd/data/member";
const lab = new Lab();
const cluster = new Cluster(lab);
const advice = new Advice(lab);
let clusterId: string;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED });
  clusterId = await cluster.clusterId();
});
afterAll(() => lab.down());

const on = (script: string) => lab.onHost(VICTIM, "bash", "-c", `set -e; ${script}`);

async function expectMendedAsTold(): Promise<void> {
  await advice.statusWith("data-unreadable");
  const refused = await lab.upRefused({}, "--replace", "**::member-1-install");
  expect(refused).toContain("etcd cannot start on its own data on controller-1");
  const { findings } = await advice.verify();
  await advice.follow(findings.find(({ id }) => id === "data-unreadable")?.fix);
  await untilWell(lab, VICTIM);
  await cluster.expectMembers(3);
  expect(await cluster.clusterId()).toBe(clusterId);
  await cluster.expectAsDeclared();
}

test("a member with an old copy of its data and a corrupt database is repaired as verify says", async () => {
  await on(`systemctl stop etcd; cp -a ${DATA} /mnt/disks/etcd/copy; systemctl start etcd`);
  await untilWell(lab, VICTIM);
  const put = `${etcdctlFor()} put key`;
  await lab.onHost("controller-0", "bash", "-c", `for i in $(seq 300); do ${put} $i >/dev/null; done`);
  await on(
    `systemctl stop etcd; rm -rf ${DATA}; cp -a /mnt/disks/etcd/copy ${DATA}; echo broken >${DATA}/snap/db`,
  );
  await on("rm -rf /mnt/disks/etcd/copy; systemctl start --no-block etcd");
  await expectMendedAsTold();
});

test("a member with a corrupt WAL is repaired as verify says", async () => {
  await on(
    `systemctl stop etcd; f=$(ls ${DATA}/wal/*.wal | head -n1); printf garbage | dd of="$f" bs=1 seek=600 conv=notrunc status=none; systemctl start --no-block etcd`,
  );
  await expectMendedAsTold();
});
