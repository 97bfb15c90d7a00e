import type { VerifyReport } from "../../cli/verify/report.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { FAULTS, type Fault, repair, untilPeersAreReconnected } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { expectNothingLost, RATE_OF_A_MATRIX, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";
import { testComingBack } from "./cases/comesBack.ts";

const HOSTS = controllers(3);
/**
 * The longest acceptable time without an acknowledged write while one of three members is faulty. It allows for
 * elections and timeouts.
 */
const SERVES_WITHIN_MS = 30_000;

const lab = new Lab();
const cluster = new Cluster(lab);
/** The controllers that a fault has hit so far. */
const victims = new Set<string>();
let clients: Workload;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED });
  clients = await startClients(lab, { rate: RATE_OF_A_MATRIX, seconds: 6000 });
});
afterAll(() => lab.down());

/** Retries a write through a healthy member until it is acknowledged. */
async function expectServing(host: string): Promise<void> {
  const begin = Date.now();
  for (;;) {
    const { status, output } = await lab.run("etcdctl", `@${host}`, "put", "served", String(begin));
    if (status === 0) return;
    if (Date.now() - begin > SERVES_WITHIN_MS) throw new Error(`${host} takes no writes:\n${output}`);
  }
}

/** Expects the other members to keep serving, and `verify` to report only the victim. */
async function expectSurvivedAndTold(fault: Fault, victim: string): Promise<void> {
  const others = HOSTS.filter((host) => host !== victim);
  for (const host of others) await expectServing(host);
  const { status, stdout } = await lab.run("tool", "verify", "--format=json");
  process.stderr.write(`${fault.name}, ${victim}:\n${stdout}\n`);
  expect(status).toBe(1);
  const { findings }: VerifyReport = JSON.parse(stdout);
  // The crashes of an earlier test's victim are still listed.
  const current = findings.filter(({ id, where }) => id !== "member-crashed" || !victims.has(where));
  expect(current.map(({ where }) => where)).toContain(victim);
  expect(current.filter(({ where }) => others.includes(where))).toEqual([]);
}

// Each fault hits the leader, which is the worst case.
describe("a cluster with no change in progress", () => {
  test.each(FAULTS.map((fault) => [fault.name, fault] as const))(
    "survives a fault on its leader (%s), reports it, and recovers",
    async (_name, fault: Fault) => {
      await untilPeersAreReconnected(lab, HOSTS);
      const victim = await cluster.leader(HOSTS);
      victims.add(victim);
      try {
        await fault.strike(lab, victim);
        await expectSurvivedAndTold(fault, victim);
      } catch (error) {
        // End this fault, so that it does not affect the next test.
        await fault.cease(lab, victim);
        throw error;
      }
      await repair(lab, victim, fault);
      await cluster.expectMembers(3);
      await cluster.expectAsDeclared();
    },
  );
});

describe("after a long fault", () => testComingBack(lab));

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "faults", { longestGapMs: "unlimited" }));
