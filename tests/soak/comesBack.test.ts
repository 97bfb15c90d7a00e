import { CLIENTS_MAY_REACH, Cluster, etcdctlFor } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";

// etcd recovers by itself once the cause of its failure is gone, without an `up`.

const VICTIM = "controller-1";
const lab = new Lab();
const cluster = new Cluster(lab);
let clients: Workload;
let clusterId: string;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED });
  clusterId = await cluster.clusterId();
  clients = await startClients(lab);
});
afterAll(() => lab.down());

async function show(property: string): Promise<string> {
  return lab.onHost(VICTIM, "systemctl", "show", "etcd", "-p", property, "--value");
}

/** Waits until systemd has restarted etcd `times` times without success. The unit used to give up after ten. */
async function untilStartedInVain(times: number): Promise<void> {
  const before = Number(await show("NRestarts"));
  for (let waited = 0; Number(await show("NRestarts")) < before + times; waited++) {
    if (waited > 150)
      throw new Error(`etcd was started ${await show("NRestarts")} times: ${await show("ActiveState")}`);
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}

async function expectWhole(): Promise<void> {
  await untilWell(lab, VICTIM);
  // `verify` fails for repeated crashes until they are acknowledged.
  await lab.onHost(VICTIM, "systemctl", "reset-failed", "etcd");
  await cluster.expectMembers(3);
  expect(await cluster.clusterId()).toBe(clusterId);
  await cluster.expectAsDeclared();
}

test("etcd recovers after its disk was full for a long time", async () => {
  await lab.must("fill", VICTIM);
  // Write more than the preallocated WAL file can hold.
  const put = `head -c 1000000 /dev/urandom | base64 -w0 | ${etcdctlFor()} put big >/dev/null`;
  await lab.onHost("controller-0", "bash", "-c", `for i in $(seq 100); do ${put}; done`);
  await untilStartedInVain(12);
  expect((await lab.run("verify")).output).toMatch(/^controller-1: /m);
  await lab.must("unfill", VICTIM);
  await expectWhole();
}, 600_000);

test("etcd recovers once its key is readable again", async () => {
  const key = "/etc/etcd/pki/current/kubernetes-key.pem";
  await lab.onHost(VICTIM, "sh", "-c", `chmod 0600 ${key}; kill -9 $(pidof etcd)`);
  await untilStartedInVain(12);
  await lab.onHost(VICTIM, "chmod", "0640", key);
  await expectWhole();
}, 600_000);

test("etcd recovers after a long partition from its peers", async () => {
  await lab.must("partition", VICTIM, "peer");
  await lab.onHost(VICTIM, "sh", "-c", "kill -9 $(pidof etcd)");
  await new Promise((resolve) => setTimeout(resolve, 30_000));
  await lab.must("heal", VICTIM);
  await expectWhole();
}, 600_000);

test("etcd does not start without its data: systemd stops retrying, and verify names the cause", async () => {
  const before = Number(await show("NRestarts"));
  await lab.must("wipe", VICTIM);
  await new Promise((resolve) => setTimeout(resolve, 20_000));
  expect([await show("ActiveState"), await show("Result")]).toEqual(["inactive", "exec-condition"]);
  expect(Number(await show("NRestarts")) - before).toBeLessThanOrEqual(1);
  const { output } = await lab.run("verify");
  expect(output).toMatch(/controller-1 has no data\.\n.*--replace '\*\*::member-1-converge'/);
  await lab.mustUp({}, "--replace", "**::member-1-converge");
  await expectWhole();
}, 600_000);

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "coming back", { longestGapMs: "unlimited" }));
