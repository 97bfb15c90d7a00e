import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { needsRelease, RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType, typeBlocks } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";

// Runs the commands in docs/operate/full-database.md, and those for defragmenting without Pulumi.

const SHRINK = manualBlock("compact-by-hand") + manualBlock("defragment-by-hand");
const DEFRAGMENT = manualBlock("defragment");
const RAISE = manualBlock("select-quota") + manualBlock("raise-quota");
const HOSTS = controllers(3);
const SMALLEST = "67108864";

const lab = new Lab();
const cluster = new Cluster(lab);
let clusterId: string;

needsRelease("3.7.5");
beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED, quotaBackendBytes: SMALLEST });
  clusterId = await cluster.clusterId();
});
afterAll(() => lab.down());

async function expectWrites(): Promise<void> {
  await lab.must("etcdctl", "put", "written", "again");
  expect((await lab.must("etcdctl", "alarm", "list")).stdout.trim()).toBe("");
  await cluster.expectMembers(3);
  expect(await cluster.clusterId()).toBe(clusterId);
  await cluster.expectAsDeclared();
}

test("the runbook's command, which `status` prints too, frees the space used by old revisions, and restarts the leader last", async () => {
  await cluster.fillDatabase("same-key");
  const { output } = await typeBlocks(lab.dir, [manualBlock("status")]);
  expect(output).toMatch(/its database is full.*^Next: .* defrag .*--compact/ms);
  const leader = await cluster.leader(HOSTS);
  expect(await mustType(lab.dir, [DEFRAGMENT])).toContain("cluster accepts writes again");
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  expect(lab.membersTakenDown().at(-1)).toBe(leader);
  await expectWrites();
}, 600_000);

test("the commands without Pulumi free the space used by old revisions", async () => {
  await cluster.fillDatabase("same-key");
  expect((await lab.run("verify")).output).toContain("The NOSPACE alarm is raised");
  await lab.onHost("controller-1", "bash", "-c", `set -e\n${SHRINK}`);
  await expectWrites();
}, 600_000);

test("the runbook's commands raise the quota when live data fills the database", async () => {
  await cluster.fillDatabase("key-$i");
  await lab.onHost("controller-1", "bash", "-c", `set -e\n${SHRINK}`);
  await cluster.fillDatabase("more-$i");
  expect(await lab.upRefused({ etcdVersion: "3.7.5" })).toContain("alarm:NOSPACE");
  await lab.set({ etcdVersion: RECOMMENDED });
  expect(await mustType(lab.dir, [RAISE], { QUOTA: "4GiB" })).toMatch(
    /warning: controller-\d: continuing without the lock/,
  );
  await expectWrites();
}, 900_000);

test("a member that loses its data rejoins while the NOSPACE alarm is raised", async () => {
  await lab.mustUp({ quotaBackendBytes: "134217728" });
  await cluster.fillDatabase("yet-more-$i");
  await lab.must("wipe", "controller-1");
  const output = await lab.mustUp({}, "--replace", "**::member-1-converge");
  expect(output).toContain("joined the cluster");
  expect(output).toMatch(/warning: .*etcd rejects all writes: the NOSPACE alarm is raised/);
  await lab.mustUp({ quotaBackendBytes: "1073741824" });
  await expectWrites();
  for (const host of HOSTS)
    expect(await lab.onHost(host, "sh", "-c", "ls -d /mnt/disks/etcd/archive-* 2>/dev/null | wc -l")).toBe(
      "0",
    );
}, 900_000);
