import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

/** Reverts changes that failed halfway. The outputs of the last successful `up` have no record of them. */

const HOSTS = controllers(3);
const LARGER_QUOTA = "4294967296";
const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED });
  clients = await startClients(lab);
});
afterAll(() => lab.down());

test("a machine type change fails at the second VM", async () => {
  await breakStart(lab, "controller-1");
  const output = await lab.upRefused({ machineType: "e2-standard-4" });
  expect(output).toContain("the member is not healthy; the rollout stopped here");
  await repairStart(lab, "controller-1");
  await lab.onHost("controller-1", "systemctl", "restart", "etcd");
  await cluster.expectMembers(3);
});

test("reverting it changes one VM at a time, although the settings match the last successful up", async () => {
  const output = await lab.mustUp({ machineType: "e2-standard-2" });
  const at = (event: RegExp) => output.search(event);
  expect(output).toContain("Command member-0-converge updated");
  expect(at(/Instance controller-1 updating/)).toBeGreaterThan(at(/Command member-0-converge updated/));
  expect(at(/Instance controller-0 updating/)).toBeGreaterThan(-1);
  await cluster.expectMembers(3);
  await cluster.expectAsDeclared();
});

test("a setting that keeps the second member from starting is reverted without repairing that member", async () => {
  await breakStart(lab, "controller-1", `grep -q ${LARGER_QUOTA} /etc/etcd/etcd.env`);
  expect(await lab.upRefused({ quotaBackendBytes: LARGER_QUOTA })).toContain("SELF_UNHEALTHY");
  await lab.unset("quotaBackendBytes");
  const output = await lab.mustUp();
  await repairStart(lab, "controller-1");
  expect(output.match(/member-\d-converge(?= updated)/g)).toEqual(
    [1, 0, 2].map((i) => `member-${i}-converge`),
  );
  await cluster.expectAsDeclared();
});

test("no acknowledged write is lost, and clients are served throughout", () =>
  expectNothingLost(clients, "set back", { longestGapMs: 30_000 }));

test("once the VMs match the settings again, the next up changes nothing", async () => {
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  expect(await cluster.versions(HOSTS)).toEqual([RECOMMENDED, RECOMMENDED, RECOMMENDED]);
});
