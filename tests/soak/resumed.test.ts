import { join } from "node:path";
import { enginesOf } from "../../lab/commands/shared/engine.ts";
import { breakStart, repairStart } from "../e2e/harness/brokenStart.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// Changes that are interrupted, and then resumed or reverted. A VM is stopped only after a health check in the current
// run, never because of one in an earlier run.

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp(CLIENTS_MAY_REACH);
});
afterAll(() => lab.down());

function pressCtrlC(): void {
  for (const engine of enginesOf(lab.dir)) process.kill(engine, "SIGINT");
}

async function expectRefusedWhileOneIsDown(): Promise<void> {
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  const before = await cluster.pids(controllers(2));
  const { output } = await lab.up();
  const after = await cluster.pids(controllers(2));
  await lab.onHost("controller-2", "systemctl", "start", "etcd");
  await untilWell(lab, "controller-2");
  expect(after).toEqual(before);
  expect(output).toContain("https://10.240.0.12:2379 is not healthy");
}

// The outputs of the last successful `up` have no record of a change that has failed halfway.
describe("while clients write,", () => {
  let clients: Workload;

  beforeAll(async () => {
    clients = await startClients(lab);
  });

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

  test("no acknowledged write is lost, and the clients are served throughout", () =>
    expectNothingLost(clients, "a reverted change", { longestGapMs: 30_000 }));

  test("the next up changes nothing", async () => {
    expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  });
});

test("after Ctrl-C in a VM change, a member that has failed since then goes first", async () => {
  await lab.set({ machineType: "e2-standard-4" });
  const running = lab.startUp();
  expect(await running.shows((output) => output.includes("member-0-converge updating") || undefined)).toBe(
    true,
  );
  pressCtrlC();
  await running.ended;
  await untilWell(lab, "controller-0");
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  const output = await lab.mustUp();
  expect(output).toContain("controller-2 updated");
  expect(output.search(/controller-2 updated/)).toBeLessThan(output.search(/controller-1 updating/));
  expect(lab.membersTakenDown()).toEqual(["controller-0", "controller-1"]);
  await lab.mustUp({}, "--expect-no-changes");
});

test("Ctrl-C ends a run that waits for the lock", async () => {
  const lease = (await lab.must("etcdctl", "lease", "grant", "900")).stdout.split(" ")[1] ?? "";
  const id = BigInt(await cluster.clusterId()).toString(16);
  await lab.must(
    "etcdctl",
    "put",
    "etcd-on-gce/stop-lock",
    `${id}:reboot-0/controller-2`,
    `--lease=${lease}`,
  );
  await lab.set({ machineType: "e2-standard-8" });
  const running = lab.startUp();
  expect(await running.shows((output) => output.includes("STOP_IN_PROGRESS") || undefined)).toBe(true);
  pressCtrlC();
  // Without Ctrl-C the run would wait five minutes, and end with a refusal.
  expect((await running.ended).output).not.toContain("cannot be stopped safely now");
  await lab.must("etcdctl", "lease", "revoke", lease);
  await lab.set({ machineType: "e2-standard-4" });
  expect(lab.membersTakenDown()).toEqual([]);
});

async function changeByHand(action: string, body: object): Promise<void> {
  const vm = "zones/us-west1-b/instances/controller-1";
  await lab.api("POST", `${vm}/stop`);
  await lab.api("POST", `${vm}/${action}`, body);
  await lab.api("POST", `${vm}/start`);
  await untilWell(lab, "controller-1");
  await lab.must("pulumi", "refresh", "--yes", "--skip-preview");
}

test("manually changed scopes are not reverted while a member is down", async () => {
  const scopes = ["https://www.googleapis.com/auth/cloud-platform"];
  await changeByHand("setServiceAccount", {
    email: "etcd-controller@etcd-lab.iam.gserviceaccount.com",
    scopes,
  });
  await expectRefusedWhileOneIsDown();
  await lab.mustUp();
  await lab.mustUp({}, "--expect-no-changes");
});

test("a saved plan for a VM change can be applied", async () => {
  const plan = join(lab.dir, "plan.json");
  await lab.set({ machineType: "e2-standard-2" });
  await lab.must("pulumi", "preview", "--non-interactive", "--save-plan", plan);
  await lab.mustUp({}, "--plan", plan);
  await cluster.expectAsDeclared();
});

test("a restore checks in every run whether etcd is stopped", async () => {
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "disable", "--now", "etcd");
  await lab.set({ restoreFrom: "gs://backups/20260131T120000Z-controller-0-3.4.10.db" });
  // This run changes no VM. It includes the resource in which 0.1.0b stored the answer that etcd was stopped, so that
  // the test fails on that release.
  await lab.up({}, "--target", "**::etcd-network-ssh", "--target", "**::etcd-vm-gate");
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "start", "--no-block", "etcd");
  for (const host of HOSTS) await untilWell(lab, host);
  expect(await lab.upRefused()).toContain("ETCD_RUNS");
  expect(lab.membersTakenDown()).toEqual([]);
});
