import { Cluster } from "../e2e/harness/cluster";
import { untilWell } from "../e2e/harness/faults";
import { Lab } from "../e2e/harness/lab";

const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  const { status, output } = await lab.up();
  if (status !== 0) throw new Error(output);
});
afterAll(() => lab.down());

test("variables planted in start.env do not run code as root at the next start", async () => {
  const evil = "BASH_ENV=/run/evil.sh\\nENV=/run/evil.sh\\nLD_PRELOAD=/run/evil.so\\nNODE_ROOT=/run/evil\\n";
  const plant = `echo 'touch /run/pwned' >/run/evil.sh; printf '${evil}' >/run/etcd-node/start.env`;
  await lab.onHost("controller-1", "sh", "-c", `${plant}; kill -9 $(pidof etcd)`);
  await untilWell(lab, "controller-1");
  expect(
    await lab.onHost("controller-1", "sh", "-c", "ls /run/pwned /run/etcd-node/start.env 2>&1 || true"),
  ).not.toMatch(/^\/run/m);
});

test("a member without its data refuses to start", async () => {
  await lab.must("etcdctl", "put", "kept", "value");
  await lab.must("wipe", "controller-2");
  await new Promise((resolve) => setTimeout(resolve, 7_000));
  const journal = await lab.onHost("controller-2", "journalctl", "-u", "etcd", "-o", "cat", "--no-pager");
  expect(journal).toContain("no WAL in /var/lib/etcd and no permit: the data is gone");
  expect(await lab.onHost("controller-2", "sh", "-c", "pidof etcd || echo none")).toBe("none");
});

test("a lost VM whose data disk survived comes back with the same member ID", async () => {
  const before = await cluster.memberIds();
  await cluster.loseVm("controller-1");
  // controller-2 is still down from the previous test. The run reports that once controller-1 is back.
  const { status, output } = await lab.run("pulumi", "up", "--yes", "--non-interactive", "--refresh");
  expect(status).not.toBe(0);
  expect(output).toContain("MEMBER_UNHEALTHY: https://10.240.0.12:2379 is not healthy");
  const after = await cluster.memberIds();
  expect(after["controller-1"]).toBe(before["controller-1"]);
});

test("a member whose data is lost joins as a learner under a new ID, never as a new cluster", async () => {
  const before = await cluster.memberIds();
  const clusterId = await cluster.clusterId();
  // Delete the VM and its data disk.
  await cluster.loseVm("controller-2", true);
  const { status, output } = await lab.run("pulumi", "up", "--yes", "--non-interactive", "--refresh");
  expect([status, output]).toEqual([0, expect.stringContaining("joined the cluster")]);
  const after = await cluster.memberIds();
  expect(Object.keys(after).sort()).toEqual(["controller-0", "controller-1", "controller-2"]);
  expect(after["controller-0"]).toBe(before["controller-0"]);
  expect(after["controller-2"]).not.toBe(before["controller-2"]);
  expect(await cluster.clusterId()).toBe(clusterId);
  const journal = await lab.onHost("controller-2", "journalctl", "-u", "etcd", "-o", "cat", "--no-pager");
  expect(journal).not.toContain('"initial-cluster-state":"new"');
  expect(journal).toContain('"initial-cluster-state":"existing"');
  const { stdout } = await lab.must("etcdctl", "get", "kept", "--print-value-only");
  expect(stdout.trim()).toBe("value");
});

test("without a quorum nothing is created and nothing is changed", async () => {
  await lab.must("freeze", "controller-0");
  await cluster.loseVm("controller-1", true);
  const { status, output } = await lab.run("pulumi", "up", "--yes", "--non-interactive", "--refresh");
  expect(status).not.toBe(0);
  expect(output).toContain("NO_QUORUM");
  // Pulumi does not show what a successful bootstrap logs, so read the journal.
  const phases = await lab.onHost("controller-1", "journalctl", "-t", "etcd-node", "-o", "cat", "--no-pager");
  expect(phases).toContain("install: ");
  expect(phases).not.toContain("creating the cluster");
  expect(await lab.onHost("controller-1", "sh", "-c", "pidof etcd || echo none")).toBe("none");
});
