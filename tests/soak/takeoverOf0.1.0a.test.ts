import { programFiles } from "../../client/remoteFiles";
import { Cluster, controllers } from "../e2e/harness/cluster";
import { Lab, UP } from "../e2e/harness/lab";
import { lastingParts } from "../e2e/harness/lasting";
import { commitOf, programOf, sumOf } from "../e2e/harness/releasedProgram";

/** A release that users have created clusters with. */
const RELEASED = commitOf("0.1.0a");

const HOSTS = controllers(3);
/** One of the flags that take effect at a member's next restart. */
const ADVISED = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true";

const lab = new Lab();
const cluster = new Cluster(lab);
let before: Awaited<ReturnType<typeof lastingParts>>;

beforeAll(async () => {
  await lab.boot();
  const program = programOf(RELEASED, lab);
  await lab.set({ ...sumOf("3.4.10"), "labels.team": "platform", quotaBackendBytes: "3221225472" });
  await lab.must(...UP, "-C", program);
  await lab.must("etcdctl", "put", "written", "before");
  before = await lastingParts(lab);
});
afterAll(() => lab.down());

test("one up takes over a cluster created by the released program, without replacing or restarting anything", async () => {
  expect(before.resources.length).toBeGreaterThan(30);
  await lab.mustUp();
  expect(await lastingParts(lab)).toEqual({ ...before, resources: expect.arrayContaining(before.resources) });
  expect((await lab.must("etcdctl", "get", "written", "--print-value-only")).stdout.trim()).toBe("before");
  await cluster.expectAsDeclared();
  expect(await cluster.flags("controller-0")).not.toContain(ADVISED);
  // The systemd unit refers to the start guard, so it stays. That release's other scripts are removed.
  const scripts = await lab.onHost("controller-0", "find", "/usr/local/lib/etcd-node", "-name", "*.sh");
  expect(scripts.trim()).toBe("/usr/local/lib/etcd-node/start-guard.sh");
  const installed = await lab.onHost("controller-0", "find", "/usr/local/lib", "-path", "*/etcd-node*.py");
  const modules = Object.keys(programFiles()).map((name) => `/usr/local/lib/etcd-node/${name}`);
  expect(installed.trim().split("\n").sort()).toEqual(modules.sort());
});

test("the next up changes nothing", async () => {
  await lab.mustUp({}, "--expect-no-changes");
});

test("a later setting change causes a rolling restart", async () => {
  await lab.mustUp({ quotaBackendBytes: "4294967296" });
  const { pids, ...others } = await lastingParts(lab);
  for (const [index, pid] of pids.entries()) expect(pid).not.toBe(before.pids[index]);
  for (const host of HOSTS) expect(await cluster.flags(host)).toContain(ADVISED);
  expect(others).toMatchObject({ clusterId: before.clusterId, members: before.members });
  // The timestamps are comparable, because the lab's hosts share one kernel clock.
  const away = await Promise.all(HOSTS.map(lastRestart));
  away.sort((a, b) => a.from - b.from);
  for (const [index, { from }] of away.entries()) expect(from).toBeGreaterThan(away[index - 1]?.to ?? 0);
});

/** Returns when etcd last stopped on a host and when it was running again, in microseconds. */
async function lastRestart(host: string): Promise<{ from: number; to: number }> {
  const moment = async (name: string) =>
    Number(await lab.onHost(host, "systemctl", "show", "etcd", "-p", `${name}TimestampMonotonic`, "--value"));
  return { from: await moment("ActiveExit"), to: await moment("ActiveEnter") };
}
