import { lastingParts } from "../e2e/harness/lasting.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { HOSTS, Takeover } from "../e2e/harness/takeover.ts";

// Format f9972ad has no `settings` output and no backups, and its controllers have shell scripts.

/** One of the flags that take effect at a member's next restart. */
const ADVISED = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true";

const takeover = new Takeover("0.1.0a");
const { lab, cluster } = takeover;

beforeAll(async () => {
  await lab.boot();
  await lab.unset("deletionProtection");
  await takeover.create({ ...sumOf("3.4.10"), "labels.team": "platform", quotaBackendBytes: "3221225472" });
});
afterAll(() => lab.down());

takeover.testStatus();
takeover.testUp();

test("of the shell scripts, only the start guard is left, because etcd's unit refers to it", async () => {
  const scripts = await lab.onHost("controller-0", "find", "/usr/local/lib/etcd-node", "-name", "*.sh");
  expect(scripts.trim()).toBe("/usr/local/lib/etcd-node/start-guard.sh");
});

test("a later setting change causes a rolling restart, which applies the new flags", async () => {
  const before = await lastingParts(lab);
  expect(await cluster.flags("controller-0")).not.toContain(ADVISED);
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
