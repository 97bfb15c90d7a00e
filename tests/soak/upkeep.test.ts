import { Cluster, controllers } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";
import { RECOMMENDED } from "../e2e/harness/recommended";
import { keyLines, leaks } from "../e2e/harness/secrets";

// Tests docs/operate/command-line.md and full-database.md.

const HOSTS = controllers(3);
const QUOTA_BYTES = 64 * 2 ** 20;
const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED, quotaBackendBytes: String(QUOTA_BYTES) });
});
afterAll(() => lab.down());

test("controllers that need a reboot are restarted one at a time, the leader last", async () => {
  const leader = await cluster.leader(HOSTS);
  const [follower = ""] = HOSTS.filter((host) => host !== leader);
  const before = await cluster.pids(HOSTS);
  for (const host of [leader, follower]) await lab.onHost(host, "touch", "/run/reboot-required");
  const { status, output } = await lab.run("verify");
  expect([status, output]).toEqual([0, expect.stringMatching(/^reboot .*due/m)]);
  const { stdout } = await lab.must("reboot");
  expect(stdout.match(/^controller-\d: restarting/gm)).toEqual([
    `${follower}: restarting`,
    `${leader}: restarting`,
  ]);
  const after = await cluster.pids(HOSTS);
  for (const [index, host] of HOSTS.entries())
    expect([host, after[index] === before[index]]).toEqual([host, ![leader, follower].includes(host)]);
  expect((await lab.must("reboot")).stdout).toBe("No controller needs a reboot.");
  await cluster.expectAsDeclared();
});

test("the logs of all controllers are merged in time order, with private keys redacted", async () => {
  await lab.onHost("controller-1", "sh", "-c", "logger -t etcd-node -f /etc/etcd/kubernetes-key.pem");
  const { stdout } = await lab.must("journals");
  const lines = stdout.split("\n").filter((line) => /^\d{4}-/.test(line));
  expect(lines).toEqual([...lines].sort((a, b) => (a.slice(0, 26) < b.slice(0, 26) ? -1 : 1)));
  for (const host of HOSTS) {
    expect(stdout).toMatch(new RegExp(`^\\S+ ${host} etcd-node\\[\\d+\\]: converge: `, "m"));
    expect(stdout).toMatch(new RegExp(`^\\S+ ${host} etcd\\[\\d+\\]: `, "m"));
  }
  expect(stdout).toContain("[a private key]");
  expect(leaks(keyLines(await lab.plainState()).lines, stdout)).toEqual([]);
});

test("verify and the preview warn of a database that is nearly full", async () => {
  expect((await lab.must("preview")).stdout).not.toContain("full-database.md");
  await cluster.growDatabaseTo(0.82 * QUOTA_BYTES);
  for (const tool of ["verify", "preview"])
    expect((await lab.run(tool)).stdout).toContain("full-database.md");
});
