import { join } from "node:path";
import { enginesOf } from "../../lab/commands/shared/engine";
import { Cluster, controllers } from "../e2e/harness/cluster";
import { untilWell } from "../e2e/harness/faults";
import { Lab } from "../e2e/harness/lab";

// A VM is stopped on a health check of this run, never on one of an earlier run.

const lab = new Lab();
const cluster = new Cluster(lab);
const LARGER = { machineType: "e2-standard-4" };

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp();
});
afterAll(() => lab.down());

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

test.each([
  ["etcd-vm-gate", "controller-1"],
  ["member-0-converge", "controller-0"],
])("Ctrl-C during %s, then a member fails", async (check, host) => {
  await lab.set(LARGER);
  const running = lab.startUp();
  await running.shows((output) => output.includes(`${check} updating`) || undefined);
  // Ctrl-C ends a command that still dials, and waits for one that runs.
  await lab.onHost(host, "sh", "-c", "until pgrep -x timeout; do sleep 0.05; done");
  for (const engine of enginesOf(lab.dir)) process.kill(engine, "SIGINT");
  expect((await running.ended).output).toContain(`${check} updated`);
  await expectRefusedWhileOneIsDown();
});

test("with all members healthy the change goes on, and then nothing is left to do", async () => {
  await lab.mustUp();
  await lab.mustUp({}, "--expect-no-changes");
});

test("a change that was refused and is taken back does not keep a member from its repair", async () => {
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  expect(await lab.upRefused({ machineType: "e2-standard-8" })).toContain("no VM was touched");
  await lab.mustUp(LARGER, "--replace", "**::member-2-converge");
  await cluster.expectAsDeclared();
});

async function changeByHand(action: string, body: object): Promise<void> {
  const vm = "zones/us-west1-b/instances/controller-1";
  await lab.api("POST", `${vm}/stop`);
  await lab.api("POST", `${vm}/${action}`, body);
  await lab.api("POST", `${vm}/start`);
  await untilWell(lab, "controller-1");
  await lab.must("pulumi", "refresh", "--yes", "--skip-preview");
}

test("scopes that were changed by hand are not set back while a member is down", async () => {
  const scopes = ["https://www.googleapis.com/auth/cloud-platform"];
  await changeByHand("setServiceAccount", {
    email: "etcd-controller@etcd-lab.iam.gserviceaccount.com",
    scopes,
  });
  await expectRefusedWhileOneIsDown();
  await lab.mustUp();
  await lab.mustUp({}, "--expect-no-changes");
});

test("nor is a machine type; a member without data is repaired first once its VM is stopped", async () => {
  await changeByHand("setMachineType", { machineType: "zones/us-west1-b/machineTypes/e2-standard-8" });
  await expectRefusedWhileOneIsDown();
  await lab.must("wipe", "controller-2");
  await lab.api("POST", "zones/us-west1-c/instances/controller-2/stop");
  expect(await lab.mustUp({}, "--replace", "**::member-2-install")).toContain("joined the cluster");
  await cluster.expectAsDeclared();
});

test("a saved plan of a VM change holds for its run", async () => {
  const plan = join(lab.dir, "plan.json");
  await lab.set({ machineType: "e2-standard-2" });
  await lab.must("pulumi", "preview", "--non-interactive", "--save-plan", plan);
  await lab.mustUp({}, "--plan", plan);
  await cluster.expectAsDeclared();
});
