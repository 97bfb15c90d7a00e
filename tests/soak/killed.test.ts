import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { applyWithKills } from "../e2e/harness/killMatrix.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { Sample } from "../e2e/harness/sample.ts";
import { expectNothingLost, RATE_OF_A_MATRIX, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// In the whole matrix, each change is killed about thirty times.
const TIMEOUT_MS = 3_600_000;
/** Wherever a change is interrupted, it must not block writes for this long. */
const GAP_MS = 60_000;

const sample = Sample.forSuite("killed");
const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let clusterId: string;

beforeAll(() => lab.boot());
afterAll(() => lab.down());

/** Applies a change with a kill at each chosen point, and expects the same cluster, with `members` members and no drift. */
async function survives(change: string, members: number, flags: readonly string[] = []): Promise<void> {
  const points = await applyWithKills(lab, sample, change, flags);
  // At least the converge commands, which run one at a time, must have been killed at each chosen point.
  const chain = points.filter(({ command }) => command.endsWith("-converge"));
  expect(chain.filter(({ isKilled }) => !isKilled)).toEqual([]);
  expect(chain.length).toBeGreaterThanOrEqual(2);
  await cluster.expectMembers(members);
  if (clusterId) {
    expect(await cluster.clusterId()).toBe(clusterId);
    // A control plane would do the same after each step of a CA rotation.
    await clients.refreshCredentials();
  }
  await cluster.expectAsDeclared();
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
}

test(
  "the first up survives being killed",
  async () => {
    await lab.set(CLIENTS_MAY_REACH);
    await survives("first up", 3);
    clusterId = await cluster.clusterId();
    clients = await startClients(lab, { seconds: 9_000, rate: RATE_OF_A_MATRIX });
  },
  TIMEOUT_MS,
);

test.each<[string, number, () => Promise<void>]>([
  ["an upgrade", 3, () => lab.set({ etcdVersion: "3.5.37" })],
  ["trusting a new CA", 3, () => lab.set({ "caTrusted[0]": "1", "caTrusted[1]": "2" })],
  ["signing with the new CA", 3, () => lab.set({ caActive: "2" })],
  [
    "removing the old CA",
    3,
    async () => {
      await lab.unset("caTrusted");
      await lab.set({ "caTrusted[0]": "2" });
    },
  ],
  ["growing to 5", 5, () => lab.set({ controllerCount: "5" })],
  ["shrinking to 3", 3, () => lab.set({ controllerCount: "3" })],
])(
  "%s survives being killed",
  async (change, members, declare) => {
    await declare();
    await survives(change, members);
  },
  TIMEOUT_MS,
);

test.each<[string, boolean]>([
  ["a lost VM whose data disk survived", false],
  ["a lost VM and data disk", true],
])(
  "recovery from %s survives being killed",
  async (change, withDisk) => {
    await cluster.loseVm(await cluster.leader(controllers(3)), withDisk);
    await survives(change, 3, ["--refresh"]);
  },
  TIMEOUT_MS,
);

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "killed runs", { longestGapMs: GAP_MS }));
