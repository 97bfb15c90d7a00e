import { NEW_IMAGE } from "../../cli/init/goal/goal.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, zoneOf } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { bootAsProduction, prepareLikeInit } from "../e2e/harness/production.ts";
import { commentOnChange, commentOnPreview } from "../e2e/harness/pullRequest.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { expectNothingLost, RATE_OF_A_MATRIX, startClients } from "../e2e/harness/watched.ts";
import type { Workload } from "../e2e/harness/workload.ts";
import { manualBlock } from "../manual/blocks.ts";

// The production stack, as `init` prepares it, goes through the manual's planned changes while clients write to it.

jest.setTimeout(1_800_000);

type Change = Record<string, string>;

const HOSTS = controllers(3);
const UNPROTECT_VM = manualBlock("unprotect-vm");
const UNPROTECT_STATE = manualBlock("unprotect-state");
const OWN_IMAGE = "projects/etcd-lab/global/images/own";
const APPLY = manualBlock("apply-unprotected");

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let clients: Workload;

beforeAll(async () => {
  await bootAsProduction(lab, backups);
  await prepareLikeInit(lab);
  await deploy({});
  clients = await startClients(lab, { rate: RATE_OF_A_MATRIX, seconds: 10_800 });
});
afterAll(() => lab.down());

async function verify(): Promise<void> {
  await backups.retryFailed(Object.keys(await cluster.memberIds()));
  await cluster.expectAsDeclared();
}

const secondLook = (loss: string) => `⚠️ **Take a second look: this run ${loss}.`;

/** Does what the workflows do with a change: preview, guard, `up` and `verify`. */
async function deploy(change: Change, firstLine = "✅ **Safe"): Promise<void> {
  await lab.set(change);
  expect(await commentOnPreview(lab)).toEqual([0, expect.stringContaining(firstLine)]);
  await lab.mustUp();
  await verify();
}

/** Expects the comment and an `up` without a preview to refuse a change, even if it also turns the protection off. */
async function expectRefused(change: Change, reason: string): Promise<void> {
  const [deployed, members] = [lab.settings(), await cluster.memberIds()];
  const refusal = expect.stringMatching(`deletionProtection: [^]*- ${reason}[^]*deletion-protection`);
  for (const settings of [change, { ...change, deletionProtection: "false" }]) {
    expect(await commentOnChange(lab, settings)).toEqual([1, refusal]);
    expect(await lab.upRefused(settings)).toEqual(refusal);
    lab.putSettings(deployed);
  }
  expect([lab.stops(), await cluster.memberIds()]).toEqual([[], members]);
}

async function deployInThreeRuns(change: Change, firstLine?: string): Promise<void> {
  await deploy({ deletionProtection: "false" }, secondLook("turns off deletion protection"));
  expect(lab.stops()).toEqual([]);
  await deploy(change, firstLine);
  await deploy({ deletionProtection: "true" });
}

async function unprotectByHand(hosts: readonly string[]): Promise<void> {
  for (const host of hosts) await mustType(lab.dir, [UNPROTECT_VM], { CONTROLLER: host, ZONE: zoneOf(host) });
}

/** Reads one field of each of the first three VMs, or of their boot disks, from the API. */
function fieldOf(collection: "instances" | "disks", field: string): Promise<unknown[]> {
  const get = (host: string) => lab.api("GET", `zones/${zoneOf(host)}/${collection}/${host}`);
  return Promise.all(HOSTS.map(async (host) => ((await get(host)) as Record<string, unknown>)[field]));
}

test("another machine type, with the VMs' own image pinned, restarts the VMs and replaces none", async () => {
  const [ids, [image]] = [await fieldOf("instances", "id"), await fieldOf("disks", "sourceImage")];
  await deploy({ machineType: "n2d-standard-4", image: String(image) });
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  expect(await fieldOf("instances", "id")).toEqual(ids);
});

test("larger boot disks are refused, and succeed in the three runs that the refusal names", async () => {
  await expectRefused({ bootDiskSizeGb: "30" }, `bootDiskSizeGb: got 30, which replaces ${HOSTS.join(", ")}`);
  // The same replacement moves the VMs to an image that a later test deletes.
  await lab.api("POST", "global/images", { name: "own", sourceImage: NEW_IMAGE });
  await deployInThreeRuns({ bootDiskSizeGb: "30", image: OWN_IMAGE });
  expect(await fieldOf("disks", "sizeGb")).toEqual(["30", "30", "30"]);
  expect(await fieldOf("instances", "deletionProtection")).toEqual([true, true, true]);
});

test("the cluster grows to five members, all on Debian 13", async () => {
  await deploy({ controllerCount: "5" });
  await cluster.expectMembers(5);
  for (const host of controllers(5))
    expect(await lab.onHost(host, "sh", "-c", ". /etc/os-release && echo $VERSION_ID")).toBe("13");
});

test("shrinking is refused, and succeeds in the three runs that the refusal names", async () => {
  await expectRefused(
    { controllerCount: "3" },
    "controllerCount: got 3, which deletes controller-3, controller-4",
  );
  await deployInThreeRuns({ controllerCount: "3" }, secondLook("removes members"));
  await cluster.expectMembers(3);
});

test("the CA is rotated", async () => {
  const { caCertPem } = await lab.outputs();
  const steps: [Change, string?][] = [
    [{ caTrusted: "1,2" }],
    [{ caActive: "2" }, secondLook("changes the signing CA")],
    [{ caTrusted: "2" }, secondLook("stops trusting a CA")],
  ];
  for (const [step, firstLine] of steps) {
    await deploy(step, firstLine);
    await clients.refreshCredentials();
  }
  expect((await lab.outputs()).caCertPem).not.toContain(caCertPem);
});

test("defrag takes every member down once", async () => {
  await lab.must("tool", "defrag", "--yes");
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  await verify();
});

test("reboot restarts every controller that needs it", async () => {
  for (const host of HOSTS) await lab.onHost(host, "touch", "/run/reboot-required");
  await lab.must("reboot");
  expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
  await verify();
});

test("a member recovers from a power loss", async () => {
  await lab.must("power-off", "controller-1");
  await lab.must("reset", "controller-1");
  await untilWell(lab, "controller-1");
  await cluster.expectMembers(3);
});

describe("with one VM lost, and the protection removed by hand", () => {
  test("the VMs are replaced in one run", async () => {
    await cluster.loseVm("controller-1");
    expect(await lab.upRefused({ bootDiskSizeGb: "20" }, "--refresh")).toContain(
      "replaces controller-0, controller-2",
    );
    await unprotectByHand(["controller-0", "controller-2"]);
    await mustType(lab.dir, [APPLY]);
    expect(await fieldOf("disks", "sizeGb")).toEqual(["20", "20", "20"]);
    await verify();
  });

  test("the cluster shrinks in one run, once the state is unprotected too", async () => {
    await deploy({ deletionProtection: "true", controllerCount: "5" });
    await cluster.loseVm("controller-1");
    await unprotectByHand(controllers(5).filter((host) => host !== "controller-1"));
    await lab.set({ controllerCount: "3" });
    expect(
      await commentOnChange(lab, { deletionProtection: "false" }, { pulumiFlags: ["--refresh"] }),
    ).toEqual([2, expect.stringMatching(/Incomplete: deletion protection.*controller-[34]/s)]);
    await mustType(lab.dir, [UNPROTECT_STATE, APPLY]);
    await cluster.expectMembers(3);
    await deploy({ deletionProtection: "true" });
  });
});

test("once the image is gone, a preview with --replace fails, and no VM is deleted", async () => {
  await deploy({ deletionProtection: "false" }, secondLook("turns off deletion protection"));
  await lab.api("DELETE", "global/images/own");
  const ids = await fieldOf("instances", "id");
  const replace = ["--replace", "**:Instance::controller-*"];
  const refusal = expect.stringContaining(`Pulumi would delete the VM of ${HOSTS.join(", ")}`);
  for (const change of [{}, { machineType: "n2-standard-8" }] as Change[]) {
    await lab.set(change);
    expect(await commentOnPreview(lab)).toEqual([0, expect.stringContaining("✅ **Safe")]);
    expect(await commentOnPreview(lab, { pulumiFlags: replace })).toEqual([1, refusal]);
    const { status, output } = await lab.run("pulumi", "up", "--yes", "--non-interactive", ...replace);
    expect([status === 0, output]).toEqual([false, refusal]);
  }
  expect(await fieldOf("instances", "id")).toEqual(ids);
});

test("no acknowledged write is lost", () =>
  expectNothingLost(clients, "production", { longestGapMs: "unlimited" }));
