import { judgePreview } from "../../cli/guard/judge.ts";
import { recommendedRelease } from "../../core/etcd/upgrades.ts";
import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { expectNobodyMarked } from "../e2e/harness/membership.ts";
import { needsRelease } from "../e2e/harness/recommended.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

/**
 * Downgrades one minor version with etcd's downgrade API, then upgrades to 3.7 with a WAL that 3.5 wrote, under load.
 */

const HOSTS = controllers(3);
const all = (version: string) => HOSTS.map(() => version);

const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let before: Record<string, string>;

needsRelease("3.7.5");
beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: "3.5.37" });
  await lab.mustUp({ etcdVersion: "3.6.18" });
  before = await cluster.memberIds();
  clients = await startClients(lab);
});
afterAll(() => lab.down());

test("a downgrade by two minor versions is refused before anything restarts", async () => {
  const pids = await cluster.pids(HOSTS);
  const output = await lab.upRefused({ etcdVersion: "3.4.23" });
  expect(output).toContain(
    `from 3.6, etcd can only be downgraded to 3.5.32 or later; set it to ${recommendedRelease(5)}`,
  );
  expect(await cluster.pids(HOSTS)).toEqual(pids);
});

test("the guard allows a downgrade by one minor version", async () => {
  await lab.set({ etcdVersion: "3.5.37" });
  const { stdout } = await lab.run("pulumi", "preview", "--json", "--non-interactive");
  const { verdict, program } = judgePreview(JSON.parse(stdout));
  expect([verdict, program.changes.join()]).toEqual([
    "safe",
    expect.stringContaining('etcdVersion "3.6.18" → "3.5.37"'),
  ]);
});

describe("a downgrade that fails at the second member", () => {
  test("stops there, while the other members keep serving", async () => {
    await breakStart(lab, "controller-1", "readlink /usr/local/bin/etcd | grep -q v3.5");
    const output = await lab.upRefused({ etcdVersion: "3.5.37" });
    expect(output).toContain("enabling the downgrade to 3.5");
    expect(output).toContain("the member is not healthy; the rollout stopped here");
    expect(await cluster.versions(["controller-0", "controller-2"])).toEqual(["3.5.37", "3.6.18"]);
    await lab.must("etcdctl", "put", "while-one-is-down", "yes");
    // The members are not all downgraded at once: the remaining one waits for the unhealthy one.
    expect(await lab.upRefused()).toContain("ERROR");
    expect(await cluster.versions(["controller-0", "controller-2"])).toEqual(["3.5.37", "3.6.18"]);
  });

  test("is cancelled by setting the newer version again, without repairing that member first", async () => {
    await lab.mustUp({ etcdVersion: "3.6.18" });
    await repairStart(lab, "controller-1");
    expect(await cluster.versions(HOSTS)).toEqual(all("3.6.18"));
    // The first member cancels the downgrade, unless a leader on 3.5 has already ended it.
    const { stdout } = await lab.must("etcdctl", "endpoint", "status", "--cluster", "-w", "json");
    expect(stdout).toContain('"downgradeInfo"');
    expect(stdout).not.toContain('"enabled":true');
  });
});

test.each([
  [1, "3.5.37"],
  [2, "3.6.18"],
  [3, "3.7.5"],
  [4, "3.6.18"],
])("step %i, to %s, keeps every member ID", async (_step, version) => {
  const output = await lab.mustUp({ etcdVersion: version });
  expect(await cluster.versions(HOSTS)).toEqual(all(version));
  expect(await cluster.memberIds()).toEqual(before);
  // The raft snapshot is forced only before the upgrade to 3.7, once for the whole cluster.
  expect(output.includes("every member save a raft snapshot")).toBe(version === "3.7.5");
});

test("no acknowledged write is lost, and no member is marked as removed", async () => {
  await expectNothingLost(clients, "3.6.18 to 3.5.37, up to 3.7.5, and back", { longestGapMs: "unlimited" });
  await expectNobodyMarked(lab, HOSTS);
});
