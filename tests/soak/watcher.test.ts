import { setTimeout as sleep } from "node:timers/promises";
import { controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { machineTypeTransform, ownProgram } from "../e2e/harness/ownProgram.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";

// Tests the lab's watcher on real hosts. If it missed stops, every other test would pass without checking for overlaps.
// The last cases also need the slow operations of Google Cloud, where a VM is RUNNING long before its member is back.

const lab = new Lab();

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp(sumOf("3.4.10"));
});
afterAll(() => lab.down());

const VM_0 = "zones/us-west1-a/instances/controller-0";

async function untilStatus(status: string): Promise<void> {
  while (((await lab.api("GET", VM_0)) as { status: string }).status !== status) await sleep(500);
}

test("every restart is seen, however short", async () => {
  await lab.onHost("controller-1", "sh", "-c", "systemctl restart etcd; sleep 0.5; systemctl restart etcd");
  await untilWell(lab, "controller-1");
  const restart = { host: "controller-1", what: "etcd stopped", by: "test", wasRunning: true, down: [] };
  expect(lab.stops()).toMatchObject([restart, restart]);
});

test("after a crash or a reboot, a member counts as running again", async () => {
  await lab.onHost("controller-0", "pkill", "-KILL", "-x", "etcd");
  await untilWell(lab, "controller-0");
  await lab.onHost("controller-1", "systemctl", "--no-block", "reboot");
  await sleep(3_000);
  await untilWell(lab, "controller-1");
  await lab.onHost("controller-2", "systemctl", "restart", "etcd");
  await untilWell(lab, "controller-2");
  expect(lab.stops()).toMatchObject([
    { host: "controller-0", what: "etcd exited", down: [] },
    { host: "controller-1", what: "etcd stopped", down: [] },
    { host: "controller-2", running: ["controller-0", "controller-1"] },
  ]);
});

describe("at Google's latencies,", () => {
  beforeAll(() => lab.boot("--latency", "gce"));

  test("a stop that the plan cannot predict waits for the member, although its VM is RUNNING long before", async () => {
    await lab.mustUp({}, ...ownProgram(lab, machineTypeTransform("e2-standard-4", "transforms")));
    expect(lab.membersTakenDown()).toEqual(controllers(3));
  });

  // This comes last, because it leaves a VM stopped.
  test("a member is still down when its VM is RUNNING, and a second stop overlaps", async () => {
    await lab.api("POST", `${VM_0}/stop`);
    await untilStatus("TERMINATED");
    await lab.api("POST", `${VM_0}/start`);
    await untilStatus("RUNNING");
    // With a different user agent, the request looks like a plugin's.
    const url =
      "http://127.0.0.1:8700/compute/v1/projects/etcd-lab/zones/us-west1-b/instances/controller-1/stop";
    await lab.inNetwork([
      "curl",
      "-sSf",
      "-X",
      "POST",
      "-A",
      "plugin",
      "-H",
      "Authorization: Bearer lab",
      url,
    ]);
    expect(lab.overlappingStops()).toMatchObject([
      {
        host: "controller-1",
        what: "VM stopped",
        running: ["controller-2"],
        down: [{ host: "controller-0" }],
      },
    ]);
    lab.allowsOverlappingStops("this test plays a product that breaks the promise");
  });
});
