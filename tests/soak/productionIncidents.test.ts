import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { bootAsProduction } from "../e2e/harness/production.ts";
import { typeBlocks } from "../e2e/harness/typePage.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";
import { testMemberAddedAgain } from "./cases/addedAgain.ts";
import { testProtectedDestroy } from "./cases/destroy.ts";
import { testFailedGrowth } from "./cases/failedGrowth.ts";
import { testRestoreWithGrownBootDisk } from "./cases/protectedRestore.ts";
import { testRevertedUpdate } from "./cases/revertedUpdate.ts";

// An operator types the incident guide's steps for a VM that does not come back, on the production stack that we ship.

const HOSTS = controllers(3);
const GUIDE = "docs/operate/repairs.md#a-vm-does-not-come-back";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

const status = manualBlock("status");
const select = manualBlock("select-vm");
const start = manualBlock("start-vm");
const switchType = (machineType: string) =>
  filledIn(manualBlock("switch-machine-type"), { MACHINE_TYPE: machineType });
const reset = manualBlock("reset-vm");
const deleteVm = manualBlock("delete-vm");
const recreate = manualBlock("recreate-vm");
const restoreLatest = manualBlock("restore-latest");
const restoreSurvivor =
  filledIn(manualBlock("select-survivor"), { SURVIVOR: "controller-2" }) + manualBlock("restore-survivor");

beforeAll(async () => {
  await bootAsProduction(lab, backups);
  await lab.mustUp();
});
afterAll(() => lab.down());

/** Prints the output as an operator would see it, and returns it with the wrapped lines of `status` joined. */
async function type(block: string, result: "succeeds" | "fails", member = 2): Promise<string> {
  const values = { N: String(member), ZONE: `us-west1-${"abc"[member]}` };
  const { status, output } = await typeBlocks(lab.dir, [select, block], values);
  process.stderr.write(`\n$ ${block.trim()}\n${output.split("\n").slice(-50).join("\n")}\n`);
  expect(status === 0 ? "succeeds" : "fails").toBe(result);
  return output.replace(/\n +/g, " ");
}

describe("a change that a stockout has stopped is reverted", () => testRevertedUpdate(lab, backups));
describe("deletion protection", () => testProtectedDestroy(lab, backups));
describe("a failed attempt to add members", () => testFailedGrowth(lab, backups));
describe("a member was removed and added again by hand", () => testMemberAddedAgain(lab, backups));

test("two VMs that do not boot are recreated, and keep a write that the third member lacks", async () => {
  const ids = await cluster.memberIds();
  await lab.onHost("controller-2", "systemctl", "stop", "etcd");
  await lab.must("etcdctl", "@controller-0", "put", "key", "acknowledged");
  for (const host of HOSTS.slice(0, 2)) {
    await lab.onHost(host, "sh", "-c", "systemctl set-default emergency.target && sync");
    await lab.must("reset", host);
  }
  await lab.onHost("controller-2", "systemctl", "start", "--no-block", "etcd");

  const steps = `reset the VM.*delete the VM, which keeps its data disk.*pulumi up --refresh.*${GUIDE}`;
  expect(await type(status, "fails")).toMatch(new RegExp(`${steps}.*^Next: .*get-serial-port-output`, "ms"));
  // The lab has no serial console to read.
  for (const member of [0, 1]) await type(reset, "succeeds", member);
  expect(await type(restoreSurvivor, "fails")).toMatch(new RegExp(`${steps}.*--ignore-survivors`, "s"));

  for (const member of [0, 1]) await type(deleteVm, "succeeds", member);
  expect(await type(status, "fails")).toMatch(/^Next: pulumi up --refresh/m);
  await type(recreate, "succeeds");

  expect(await backups.valueOf("key")).toBe("acknowledged");
  await backups.revision(HOSTS);
  expect(await cluster.memberIds()).toEqual(ids);
  expect(await lab.api("GET", "zones/us-west1-a/instances/controller-0")).toMatchObject({
    deletionProtection: true,
  });
}, 1_200_000);

describe("the data is wrong, and a zone has no capacity for the machine type", () => {
  let retry = "";

  test("a stopped VM starts with another type, while the cluster serves", async () => {
    await backups.put("key", "right");
    // The read makes every member apply the write.
    await backups.revision(HOSTS);
    // The timer follows the real clock, and must not back up the damage before `latest` is resolved.
    for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd-backup.timer");
    await backups.save("controller-1");
    await backups.put("key", "wrong");
    await lab.api("POST", "zones/us-west1-c/instances/controller-2/stop");
    await lab.must("stockout", "us-west1-c", "n2");

    const refusal = await type(restoreLatest, "fails");
    for (const text of [refusal, await type(status, "fails")]) {
      expect(text).toMatch(/another machineType.*repairs\.md#the-zone-has-no-capacity/);
      expect(text).not.toMatch(/delete/i);
    }
    retry = /npx --no etcd-on-gce restore .*gs:\S+/.exec(refusal)?.[0] ?? "";
    expect(await type(start, "fails")).toContain("does not have enough resources available");
    await type(switchType("n2d-standard-4"), "succeeds");
    await backups.revision(HOSTS);
  }, 1_200_000);

  test("a restore warns of a deleted VM, and the abort that it names brings the service back", async () => {
    lab.allowsOverlappingStops("a restore stops every member");
    await lab.must("stockout", "us-west1-c", "n2d");
    await type(deleteVm, "succeeds");

    const failure = await type(retry, "fails");
    expect(failure).toMatch(/warning: The VM of controller-2 is gone.*does not have enough resources/s);
    const ABORT = /`([^`]*--abort)` brings the cluster back into service/;
    expect(await type(status, "fails")).toMatch(ABORT);
    await type(ABORT.exec(failure)?.[1] ?? "false", "succeeds");
    expect(await backups.valueOf("key")).toBe("wrong");
  }, 1_200_000);

  test("the deleted VM is recreated with another type", async () => {
    await type(switchType("e2-standard-4"), "succeeds");
    await backups.revision(HOSTS);
  }, 1_200_000);

  test("the first refusal's command restores its backup, although a newer one has the damage", async () => {
    lab.allowsOverlappingStops("a restore stops every member");
    await backups.save("controller-2");
    await type(retry, "succeeds");
    expect(await backups.valueOf("key")).toBe("right");
    await cluster.expectMembers(3);
  }, 1_200_000);
});

describe("a boot disk was grown by hand", () => testRestoreWithGrownBootDisk(lab, backups));
