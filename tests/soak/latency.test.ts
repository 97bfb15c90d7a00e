import { setTimeout as sleep } from "node:timers/promises";
import { controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { machineTypeTransform, ownProgram } from "../e2e/harness/ownProgram.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";

// With operations as slow as on Google Cloud, tests what is left when the engine is killed while creating a resource.

const lab = new Lab();

beforeAll(() => lab.boot("--latency", "gce"));
afterAll(() => lab.down());

const stateOf = async (path: string) =>
  (await lab.api("GET", path)) as { status?: string; error?: { code: number } };

/** Deletes the resources that a run reports as already existing, and returns them. */
async function deleteNamed(output: string): Promise<string[]> {
  const named = (pattern: RegExp) => [...output.matchAll(pattern)].map(([, name = ""]) => name);
  // IAM has its own error wording and its own URL, given here relative to the project's URL in the compute API.
  const account = (id: string) =>
    `../../../../iam/v1/projects/etcd-lab/serviceAccounts/${id}@etcd-lab.iam.gserviceaccount.com`;
  const paths = new Set([
    ...named(/'projects\/etcd-lab\/(\S+)' already exists/g),
    ...named(/Service account (\S+) already exists/g).map(account),
  ]);
  for (const path of paths) {
    while (!(await stateOf(path)).error) {
      await lab.api("DELETE", path);
      await sleep(1_000);
    }
  }
  return [...paths];
}

/**
 * Kills the engine as soon as the cloud starts creating a resource. If the run fails earlier on leftovers from a
 * previous run, deletes them and tries again.
 */
async function killWhileMade(path: string): Promise<void> {
  const running = lab.startUp();
  let isOver = false;
  void running.ended.then(() => {
    isOver = true;
  });
  while ((await stateOf(path)).error && !isOver) await sleep(100);
  if (!isOver) {
    expect(lab.cutNow()).toBe(true);
    await running.ended;
    await lab.unlock();
    return;
  }
  const { output } = await running.ended;
  if ((await deleteNamed(output)).length === 0) throw new Error(`the up ended without ${path}:\n${output}`);
  await killWhileMade(path);
}

/** Retries `up` until the killed runs' leftovers are gone. @throws Error if it fails for another reason. */
async function upAtLast(): Promise<string> {
  const { status, output } = await lab.up();
  if (status === 0) return output;
  if ((await deleteNamed(output)).length === 0) throw new Error(output);
  return upAtLast();
}

test.each([
  ["the network is", "global/networks/kubernetes-the-hard-way", undefined],
  ["a VM is", "zones/us-west1-b/instances/controller-1", /PROVISIONING|STAGING/],
])(
  "after a kill while %s being created, the next up reports that it exists, and continues once it is deleted",
  async (_, path, status) => {
    await killWhileMade(path);
    const left = await stateOf(path);
    expect(left.error).toBeUndefined();
    if (status) expect(left.status).toMatch(status);
    // The run may also name other resources that were being created, depending on how far it gets.
    let output: string;
    do {
      output = await lab.upRefused();
      if ((await deleteNamed(output)).length === 0) throw new Error(output);
    } while (
      !output.includes(`Error 409: The resource 'projects/etcd-lab/${path}' already exists, alreadyExists`)
    );
  },
);

test("once the leftovers are deleted, the cluster is created", async () => {
  expect(await upAtLast()).toContain("memberList");
  const { stdout } = await lab.must("etcdctl", "member", "list");
  expect(stdout.match(/^\w+/gm)?.sort()).toEqual([...SEED_IDS].sort());
  expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

test("a VM passes through STOPPING when it stops, and is RUNNING before its host has booted", async () => {
  const path = "zones/us-west1-c/instances/controller-2";
  await lab.api("POST", `${path}/stop`);
  expect((await stateOf(path)).status).toBe("STOPPING");
  while ((await stateOf(path)).status !== "TERMINATED") await sleep(500);
  await lab.api("POST", `${path}/start`);
  while ((await stateOf(path)).status !== "RUNNING") await sleep(500);
  expect((await lab.must("status")).output).toContain("RUNNING, its host is off");
  while ((await lab.must("status")).output.includes("its host is off")) await sleep(500);
});

test("a stop that the plan cannot predict waits for the member, although its VM is RUNNING long before", async () => {
  await untilWell(lab, "controller-2");
  await lab.mustUp(sumOf("3.4.10"), ...ownProgram(lab, machineTypeTransform("e2-standard-4", "transforms")));
  expect(lab.membersTakenDown()).toEqual(controllers(3));
});
