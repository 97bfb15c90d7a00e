import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";

// Sending 600 MB over 8 Mbit/s links takes longer than any fixed timeout in a phase.

const lab = new Lab(2_900_000);
const cluster = new Cluster(lab);
const KEYS = 600;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: "3.5.37" });
  await cluster.writeMegabytes(KEYS);
  for (const host of ["controller-0", "controller-2"])
    await lab.onHost(
      host,
      "sh",
      "-c",
      "dev=$(ip -o route get 10.240.0.1 | sed 's/.* dev \\([^ ]*\\).*/\\1/'); tc qdisc add dev $dev root tbf rate 8mbit burst 64kb latency 400ms",
    );
}, 900_000);
afterAll(() => lab.down());

test("a member joins, and the phase reports its progress", async () => {
  const clusterId = await cluster.clusterId();
  await lab.must("wipe", "controller-1");
  const { status, output } = await lab.up({}, "--replace", "**::member-1-converge");
  expect([status, output]).toEqual([0, expect.stringMatching(/waiting until the snapshot of .* MiB so far/)]);
  expect(output).toMatch(/waiting until the learner has caught up: \d+ MiB received/);
  await cluster.expectMembers(3);
  expect(await cluster.clusterId()).toBe(clusterId);
}, 3_000_000);

test("each member saves a snapshot before a minor upgrade", async () => {
  const hosts = controllers(3);
  const output = await lab.mustUp({ etcdVersion: "3.6.18" });
  expect(await cluster.versions(hosts)).toEqual(["3.6.18", "3.6.18", "3.6.18"]);
  for (const host of hosts) {
    expect(output).toContain(`${host}: converge: saved a snapshot to `);
    const size = await lab.onHost(host, "sh", "-c", "stat -c %s /mnt/disks/etcd/snapshots/*.db | tail -n 1");
    expect(Number(size)).toBeGreaterThan(KEYS * 1_000_000);
  }
  const { stdout } = await lab.must("etcdctl", "get", "key-", "--prefix", "--count-only", "-w", "fields");
  expect(stdout).toContain(`"Count" : ${KEYS}`);
  await cluster.expectAsDeclared();
}, 1_800_000);
