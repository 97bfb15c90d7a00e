import { readFileSync } from "node:fs";
import { enginesOf } from "../../lab/commands/shared/engine.ts";
import { processesWith, signal } from "../../lab/commands/shared/processes.ts";
import { PROMETHEUS_MAY_REACH, testMonitoring } from "./cases/monitoring.ts";
import { testReaders } from "./cases/readers.ts";
import { Backups } from "./harness/backups.ts";
import { Cluster, controllers, SEED_IDS } from "./harness/cluster.ts";
import { recoverCloud } from "./harness/killMatrix.ts";
import { Lab } from "./harness/lab.ts";
import { bootAsProduction } from "./harness/production.ts";
import { commentOnChange } from "./harness/pullRequest.ts";
import { RECOMMENDED } from "./harness/recommended.ts";

// The shipped production stack, with backups. Everything reaches its controllers through IAP.

const HOSTS = controllers(3);
const NOTHING = /Resources:\n +\d+ unchanged(\n|$)/;
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(() => bootAsProduction(lab, backups));
afterAll(() => lab.down());

async function verify(): Promise<void> {
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}

/** Returns the PIDs of the running tunnels. */
function tunnels(): number[] {
  const isOne = (pid: number) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("lab/gcloud/");
    } catch {
      return false;
    }
  };
  return processesWith(`ETCD_LAB_DIR=${lab.dir}`).filter(isOne);
}

async function untilGone(): Promise<void> {
  const end = Date.now() + 120_000;
  while (tunnels().length > 0 && Date.now() < end) await new Promise((resolve) => setTimeout(resolve, 200));
  expect(tunnels()).toEqual([]);
}

test("a first up deploys the stack, and a second one changes nothing", async () => {
  await lab.mustUp({ exportSshAccess: "true", ...PROMETHEUS_MAY_REACH });
  expect(tunnels()).toEqual([]);
  await cluster.expectMembers(3);
  await verify();
  expect(await lab.mustUp()).toMatch(NOTHING);
  expect(await cluster.versions(HOSTS)).toEqual(HOSTS.map(() => RECOMMENDED));
  expect(backups.objects()).not.toEqual([]);
});

test("etcdctl prints no warning, either for the program or for the tool", async () => {
  expect((await lab.must("etcdctl", "put", "key", "value")).output).toBe("OK");
  expect(lab.printed.join("\n")).not.toContain("unrecognized environment variable");
});

describe("deletion protection", () => {
  const off = { deletionProtection: "false" };

  test("the plan refuses to replace the VMs in the run that turns the protection off", async () => {
    expect(await commentOnChange(lab, { ...off, bootDiskSizeGb: "30" })).toEqual([
      1,
      expect.stringMatching(/the program refuses.*deletionProtection: .*bootDiskSizeGb: got 30/s),
    ]);
  });

  test("the guard explains a preview that fails because --replace names a protected VM", async () => {
    expect(
      await commentOnChange(lab, {}, { pulumiFlags: ["--replace", "**:Instance::controller-0"] }),
    ).toEqual([2, expect.stringMatching(/Incomplete: deletion protection.*protects: controller-0\./s)]);
  });

  test("the guard refuses a preview that succeeds, but replaces a VM that is still protected", async () => {
    expect(
      await commentOnChange(lab, off, { pulumiFlags: ["--replace", "**:Instance::controller-0"] }),
    ).toEqual([1, expect.stringMatching(/Unsafe: deletion protection.*protects: controller-0\./s)]);
  });
});

describe("another stack", () => testReaders(lab));

test("switching from IAP to internal addresses and back restarts no member", async () => {
  const pids = await cluster.pids(HOSTS);
  await lab.mustUp({ sshReach: "internal" });
  await verify();
  await lab.mustUp({ sshReach: "iap" });
  expect(await cluster.pids(HOSTS)).toEqual(pids);
});

test("a rolling restart works, and the next up reruns a phase whose tunnel was cut", async () => {
  const pids = await cluster.pids(HOSTS);
  await lab.setTunnels({ startMs: 1_200 });
  const refused = lab.upRefused({ quotaBackendBytes: "3221225472" });
  // Hold the phase while its tunnel is cut, so that it cannot finish first.
  const hold = "until p=$(pgrep -nf 'etcd-node [c]onverge'); do sleep 0.05; done; kill -STOP $p; echo $p";
  const phase = await lab.onHost("controller-0", "sh", "-c", hold);
  for (const tunnel of tunnels()) signal(tunnel, "SIGKILL");
  expect(await refused).toContain("exited without exit status");
  await lab.onHost("controller-0", "sh", "-c", `kill -CONT ${phase} || true`);
  await lab.mustUp();
  await lab.setTunnels({ startMs: 0 });
  for (const [index, pid] of (await cluster.pids(HOSTS)).entries()) expect(pid).not.toBe(pids[index]);
  await verify();
});

test("a lost VM is recreated", async () => {
  await cluster.loseVm("controller-1");
  await lab.mustUp({}, "--refresh");
  expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
});

test("killing the engine leaves no tunnel behind, and the next up finishes the change", async () => {
  await lab.set({ quotaBackendBytes: "2147483648" });
  const running = lab.startUp();
  expect(await running.shows((output) => /member-1-converge updating/.exec(output)?.[0])).toBeDefined();
  for (const engine of enginesOf(lab.dir)) signal(engine, "SIGKILL");
  await running.ended;
  await untilGone();
  await lab.mustUp({}, ...(await recoverCloud(lab)));
  await verify();
});

describe("monitoring", () => testMonitoring(lab));

test("the tool says why a tunnel cannot be opened", async () => {
  await lab.setTunnels({ startMs: 0, isRefused: true });
  expect((await lab.run("verify")).output).toContain("Error while connecting [4033: 'not authorized']");
  await lab.setTunnels({ startMs: 0 });
  await cluster.loseVm("controller-2");
  expect((await lab.run("verify")).output).toContain("The VM of controller-2 is gone.");
  expect((await lab.run("tool", "ssh", "controller-2", "true")).output).toContain(
    "[4047: 'Failed to lookup instance']",
  );
});
