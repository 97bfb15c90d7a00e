import { recommendedRelease } from "../../core/etcd/upgrades.ts";
import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

const HOSTS = controllers(3);

const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let clusterId: string;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp(CLIENTS_MAY_REACH);
  // This leaves a v2 request in the log, so the upgrade to 3.6 has to restart each member twice, under load.
  await lab.onHost("controller-0", "curl", "-fsS", "http://127.0.0.1:2381/health");
  clusterId = await cluster.clusterId();
});
afterAll(() => lab.down());

describe("refused before anything restarts:", () => {
  let pids: string[];
  beforeEach(async () => {
    pids = await cluster.pids(HOSTS);
  });
  afterEach(async () => {
    expect(await cluster.pids(HOSTS)).toEqual(pids);
  });

  test("skipping a minor version", async () => {
    const output = await lab.upRefused({ etcdVersion: "3.6.18" });
    expect(output).toContain(`minor versions cannot be skipped; set it to ${recommendedRelease(5)} first`);
  });

  test("an upgrade while an alarm is raised", async () => {
    const raise = `curl -sf --cacert /etc/etcd/ca.pem --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem -X POST -d '{"action":"ACTIVATE","memberID":"0","alarm":"NOSPACE"}' https://127.0.0.1:2379/v3/maintenance/alarm`;
    await lab.onHost("controller-1", "sh", "-c", raise);
    const output = await lab.upRefused({ etcdVersion: "3.4.23" });
    await lab.must("etcdctl", "alarm", "disarm");
    expect(output).toMatch(/an alarm is raised: .*NOSPACE/);
  });
});

test("a patch upgrade from 3.4.10 to 3.4.23 takes no snapshot", async () => {
  // Start the clients only now, because etcd rejects writes while an alarm is raised.
  clients = await startClients(lab);
  await lab.mustUp({ etcdVersion: "3.4.23" });
  expect(await cluster.versions(HOSTS)).toEqual(["3.4.23", "3.4.23", "3.4.23"]);
  expect(await cluster.snapshots("controller-0")).toEqual([]);
});

describe("an upgrade that fails at the second member", () => {
  test("stops there, while the other members keep serving", async () => {
    await breakStart(lab, "controller-1");
    const output = await lab.upRefused({ etcdVersion: "3.5.37" });
    expect(output).toContain("the member is not healthy; the rollout stopped here");
    expect(await cluster.versions(["controller-0", "controller-2"])).toEqual(["3.5.37", "3.4.23"]);
    await lab.must("etcdctl", "put", "while-one-is-down", "yes");
    await repairStart(lab, "controller-1");
  });

  test("can be rolled back while versions are mixed", async () => {
    await lab.mustUp({ etcdVersion: "3.4.23" });
    expect(await cluster.versions(HOSTS)).toEqual(["3.4.23", "3.4.23", "3.4.23"]);
  });

  test("finishes when it is run again, with a snapshot before each member is upgraded", async () => {
    await lab.mustUp({ etcdVersion: "3.5.37" });
    expect(await cluster.versions(HOSTS)).toEqual(["3.5.37", "3.5.37", "3.5.37"]);
    for (const host of HOSTS) expect((await cluster.snapshots(host)).length).toBeGreaterThanOrEqual(1);
  });
});

test("a downgrade to 3.4 is refused once every member runs 3.5", async () => {
  const output = await lab.upRefused({ etcdVersion: "3.4.23" });
  expect(output).toContain("etcd cannot be downgraded from 3.5");
});

test("the cluster upgrades from 3.5.37 to 3.6.18", async () => {
  await lab.mustUp({ etcdVersion: "3.6.18" });
  expect(await cluster.versions(HOSTS)).toEqual(["3.6.18", "3.6.18", "3.6.18"]);
});

test("the cluster and member IDs never change, and no acknowledged write is lost", async () => {
  expect(await cluster.clusterId()).toBe(clusterId);
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
  await expectNothingLost(clients, "3.4.10 to 3.6.18", { longestGapMs: "unlimited" });
});
