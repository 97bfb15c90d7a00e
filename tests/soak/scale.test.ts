import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let clusterId: string;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED, controllerCount: "1" });
  clusterId = await cluster.clusterId();
  clients = await startClients(lab);
});
afterAll(() => lab.down());

async function expectMembers(count: number): Promise<void> {
  await cluster.expectMembers(count);
  expect(await cluster.clusterId()).toBe(clusterId);
}

/** Pulumi does not show the bootstrap phase's log, so read it from the journal. */
const phaseLog = (host: string) =>
  lab.onHost(host, "journalctl", "-t", "etcd-node", "-o", "cat", "--no-pager");

test("a single-member cluster is healthy", () => expectMembers(1));

test.each([
  [1, 3],
  [3, 7],
])(
  "grows from %i to %i members without a restart, and no new member bootstraps a cluster",
  async (from, count) => {
    const before = await cluster.pids(controllers(from));
    await lab.mustUp({ controllerCount: String(count) });
    await expectMembers(count);
    expect(await cluster.pids(controllers(from))).toEqual(before);
    expect(await phaseLog("controller-0")).toContain("creating the cluster");
    for (const host of controllers(count).slice(1)) {
      expect(await phaseLog(host)).not.toContain("creating the cluster");
      const journal = await lab.onHost(host, "journalctl", "-u", "etcd", "-o", "cat", "--no-pager");
      expect(journal).toContain('"initial-cluster-state":"existing"');
      expect(journal).not.toContain('"initial-cluster-state":"new"');
    }
  },
);

test("`logs` merges what etcd and the phases have logged on every controller, in time order", async () => {
  const { stdout } = await lab.must("tool", "logs", "--inside");
  const times = stdout.match(/^\d{4}-\S{21}/gm) ?? [];
  expect(times).toEqual(times.toSorted());
  for (const host of controllers(7)) {
    expect(stdout).toMatch(new RegExp(`^\\S+ ${host} etcd-node\\[\\d+\\]: converge: `, "m"));
    expect(stdout).toMatch(new RegExp(`^\\S+ ${host} etcd\\[\\d+\\]: `, "m"));
  }
});

test("shrinks to 5 when one of the members that leave is the leader", async () => {
  const id = (await cluster.memberIds())["controller-6"] ?? "";
  const leader = await cluster.leader(controllers(7));
  if (leader !== "controller-6") await lab.must("etcdctl", `@${leader}`, "move-leader", id);
  expect(await cluster.leader(controllers(7))).toBe("controller-6");
  await lab.mustUp({ controllerCount: "5" });
  await expectMembers(5);
});

test.each([3, 1])("shrinks to %i", async (count) => {
  await lab.mustUp({ controllerCount: String(count) });
  await expectMembers(count);
  const instances = (await lab.api("GET", "zones/us-west1-b/instances")) as { items?: { name: string }[] };
  expect((instances.items ?? []).map(({ name }) => name)).toEqual(count === 1 ? [] : ["controller-1"]);
});

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "1, 3, 7, 5, 3, 1 members", { longestGapMs: "unlimited" }));
