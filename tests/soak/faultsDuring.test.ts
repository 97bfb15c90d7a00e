import { CLIENTS_MAY_REACH, Cluster } from "../e2e/harness/cluster.ts";
import { type Change, meetEveryFault, presentControllers } from "../e2e/harness/faultMatrix.ts";
import { FAULTS, type Fault } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { Sample } from "../e2e/harness/sample.ts";
import { expectNothingLost, RATE_OF_A_MATRIX, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// Injects faults into every kind of change. Even a sample has every fault in at least one of them.

const TIMEOUT_MS = 3_600_000;
const LADDER = ["3.5.37", "3.6.18"];

const sample = Sample.forSuite("faultsDuring");
const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let clusterId: string;

beforeAll(async () => {
  await lab.boot();
  // The low dial limit makes a run give up on a dead host quickly.
  await lab.mustUp({ ...CLIENTS_MAY_REACH, sshDialErrorLimit: "3" });
  clusterId = await cluster.clusterId();
  clients = await startClients(lab, { seconds: 14_000, rate: RATE_OF_A_MATRIX });
});
afterAll(() => lab.down());

async function leavesAreDue(): Promise<string> {
  await lab.leavesEndIn(20);
  return "leaf certificates due";
}

/** Cycles through the three steps of a rotation from CA n to CA n + 1. */
async function nextCaStep(round: number): Promise<string> {
  const [old, next] = [Math.floor(round / 3) + 1, Math.floor(round / 3) + 2].map(String) as [string, string];
  await clients.refreshCredentials();
  if (round % 3 === 0) return declare({ "caTrusted[0]": old, "caTrusted[1]": next, caActive: old });
  if (round % 3 === 1) return declare({ caActive: next });
  await lab.unset("caTrusted");
  return declare({ "caTrusted[0]": next });
}

async function loseVm(round: number, fault: Fault): Promise<string> {
  const host = `controller-${round % 3}`;
  const withData = round % 2 !== 0 && !fault.takesData;
  await cluster.loseVm(host, withData);
  return `${host} deleted${withData ? " with its data disk" : ""}`;
}

function quota(round: number): Promise<string> {
  return declare({ quotaBackendBytes: String(2_147_483_648 + (round + 1) * 1_048_576) });
}

async function declare(settings: Record<string, string>): Promise<string> {
  await lab.set(settings);
  return Object.entries(settings)
    .map(([name, value]) => `${name} ${value}`)
    .join(", ");
}

/** `faults` is how many a sample injects into the change. A step that one fault has stopped meets the next fault too. */
const CHANGES: readonly (Change & { readonly faults: number })[] = [
  { name: "configuration", faults: 1, declare: quota },
  {
    name: "upgrade",
    faults: LADDER.length,
    // After the newest release there is nothing to upgrade to, so cause a rolling restart instead.
    declare: (round) => {
      const etcdVersion = LADDER[round];
      return etcdVersion ? declare({ etcdVersion }) : quota(100 + round);
    },
  },
  { name: "renewal", faults: 1, declare: leavesAreDue },
  { name: "CA rotation", faults: 3, declare: nextCaStep },
  {
    name: "growing and shrinking",
    faults: 2,
    declare: (round) => declare({ controllerCount: round % 2 === 0 ? "5" : "3" }),
  },
  { name: "lost VM", faults: 2, declare: loseVm, takesData: true, flags: ["--refresh"] },
];

/** One entry for each fault of a sample: the change that it is injected into. */
const TURNS = CHANGES.flatMap((change) => Array<Change>(change.faults).fill(change));

function faultsFor(change: Change): Fault[] {
  const chosen = TURNS.flatMap((each, turn) =>
    each === change ? sample.take("faults", FAULTS, 1, turn) : [],
  );
  return FAULTS.filter((fault) => chosen.includes(fault));
}

test("the changes get every fault between them", () => {
  expect(new Set(CHANGES.flatMap(faultsFor))).toEqual(new Set(FAULTS));
});

test.each(CHANGES.map((change) => [change.name, change] as const))(
  "%s survives each fault, and ends without drift",
  async (_name, change) => {
    const faults = faultsFor(change);
    const encounters = await meetEveryFault(lab, change, faults, () => presentControllers(lab));
    expect(encounters.map(({ fault }) => fault)).toEqual(faults.map(({ name }) => name));
    await lab.mustUp({}, ...(change.flags ?? []));
    await cluster.expectMembers((await presentControllers(lab)).length);
    expect(await cluster.clusterId()).toBe(clusterId);
    await cluster.expectAsDeclared();
  },
  TIMEOUT_MS,
);

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "faults during changes", { longestGapMs: "unlimited" }));
