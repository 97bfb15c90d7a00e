import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { typeBlocks } from "../e2e/harness/typePage.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";

// Restores that stay unfinished while something else goes wrong.

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({
    backupBucket: backups.bucket,
    etcdVersion: RECOMMENDED,
    sshDialErrorLimit: "3",
    deletionProtection: "true",
  });
});
afterAll(() => lab.down());

/** Also prints the output, so that it can be read as an operator would see it. */
async function tool(exitCode: number, ...args: string[]): Promise<string> {
  const { status, output } = await lab.run("tool", ...args);
  process.stderr.write(`\n$ etcd-on-gce ${args.join(" ")}\n${output}\n`);
  expect(status).toBe(exitCode);
  return output;
}

async function backUpAndWrite(): Promise<string> {
  await backups.put("key", "in the backup");
  const address = await backups.save("controller-1");
  await backups.put("key", "after the backup");
  return address;
}

describe("the manual's steps", () => {
  const status = manualBlock("status");
  const recreate = manualBlock("recreate-vms");
  const restoreLatest = manualBlock("restore-latest");
  const restoreSurvivor =
    filledIn(manualBlock("select-survivor"), { SURVIVOR: "controller-2" }) + manualBlock("restore-survivor");

  async function type(block: string, succeeds: boolean): Promise<string> {
    const { status, output } = await typeBlocks(lab.dir, [block]);
    process.stderr.write(`\n$ ${block}${output.replace(/^.*^Diagnostics:/ms, "")}\n`);
    expect(status === 0).toBe(succeeds);
    return output;
  }

  test("start stopped VMs, which `restore` refuses before it changes anything", async () => {
    await backUpAndWrite();
    const roles = () => readFileSync(join(lab.dir, `${backups.bucket}.roles`), "utf8");
    const surroundings = () => [roles(), lab.settings()];
    const [before, pids] = [surroundings(), await cluster.pids(HOSTS.slice(0, 2))];
    await lab.api("POST", "zones/us-west1-c/instances/controller-2/stop");
    expect(await type(restoreLatest, false)).toContain("gcloud compute instances start controller-2");
    expect(await cluster.pids(HOSTS.slice(0, 2))).toEqual(pids);

    await lab.api("POST", "zones/us-west1-a/instances/controller-0/stop");
    await lab.api("POST", "zones/us-west1-b/instances/controller-1/stop");
    const START = /gcloud compute instances start (\S+) --project=etcd-lab --zone=([\w-]+)/g;
    const starts = [...(await type(restoreLatest, false)).matchAll(START)];
    expect(surroundings()).toEqual(before);
    expect(await type(status, false)).toContain(`Next: ${starts[0]?.[0]}`);
    for (const [, host, zone] of starts) await lab.api("POST", `zones/${zone}/instances/${host}/start`);
    for (const host of HOSTS) await untilWell(lab, host);
    expect(await backups.valueOf("key")).toBe("after the backup");
  });

  test("keep the data of the only disk that is left, which `restore latest` refuses to replace", async () => {
    lab.allowsOverlappingStops("a restore stops the survivor");
    await backUpAndWrite();
    // The read makes every member apply the write.
    const served = await backups.revision(HOSTS);
    for (const host of HOSTS) await cluster.loseVm(host, host !== "controller-2");
    expect(await type(restoreLatest, false)).toMatch(/VM of controller-2 is gone.*--ignore-survivors/s);

    expect(await type(status, false)).toMatch(/^controller-2 .* VM gone .*^Next: pulumi up --refresh/ms);
    expect(await type(recreate, false)).toContain("NO_QUORUM");
    expect(await type(status, false)).toMatch(/^Next: .* restore controller-2$/m);
    await type(restoreSurvivor, true);
    expect(await backups.revision(HOSTS)).toBeGreaterThan(served);
    expect(await backups.valueOf("key")).toBe("after the backup");
  });
});

test("a marker from a restore that was killed during its checks does not explain a later outage", async () => {
  const running = lab.start("tool", "restore", await backUpAndWrite(), "--yes");
  await running.shows((output) => output.includes("Downloading and checking") || undefined);
  lab.killCommands("restore");
  await running.ended;
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd");

  expect(await tool(1, "status")).toMatch(/etcd on controller-0 is stopped.*Next: [^\n]*restore --abort/s);
  expect(await tool(1, "restore", "--continue", "--yes")).toContain("start those members instead");
  await tool(0, "restore", "--abort", "--yes");
  expect(await backups.valueOf("key")).toBe("after the backup");
});

test("a restore's stop no longer counts once the members have been started by hand", async () => {
  lab.allowsOverlappingStops("a restore stops every member");
  const running = lab.start("tool", "restore", await backUpAndWrite(), "--yes");
  await running.shows((output) => output.includes("Running `pulumi up") || undefined);
  lab.killCommands("restore", "up");
  await running.ended;
  await lab.unlock();
  expect(await tool(1, "status")).toMatch(/^Next: .*restore --continue/m);

  await Promise.all(HOSTS.map((host) => lab.onHost(host, "systemctl", "start", "etcd")));
  await backups.put("key", "after the stop");
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd");
  expect(await tool(1, "restore", "--continue", "--yes")).toContain("start those members instead");
  expect(await lab.upRefused()).toMatch(/no consent.*RESTORE_IN_PROGRESS/s);
  await tool(0, "restore", "--abort", "--yes");
  expect(await backups.valueOf("key")).toBe("after the stop");
});

test.each([
  ["its VM", false],
  ["its VM and data disk", true],
])(
  "a controller that falls silent after its restore phase is replaced by deleting %s",
  async (_, withData) => {
    lab.allowsOverlappingStops("a restore stops every member");
    const address = await backUpAndWrite();
    const hangUp = "sudo test -e /var/lib/etcd/member/restored-for && exit 255";
    await lab.onHost("controller-2", "sh", "-c", `sed -i '1i ${hangUp}' /home/*/.bashrc`);
    expect(await tool(1, "restore", address, "--yes")).toMatch(/no member was started.*restore --continue/s);
    await lab.onHost("controller-2", "systemctl", "stop", "ssh");
    for (const flag of ["--abort", "--continue"])
      expect(await tool(1, "restore", flag, "--yes")).toMatch(
        /controller-2 did not answer.*delete the VM.*continue the restore/,
      );

    await cluster.loseVm("controller-2", withData);
    if (withData)
      expect(await tool(1, "restore", "--continue", "--yes")).toContain("not every controller has the data");
    expect(await tool(0, "restore", "--continue", "--yes")).toContain(`Restored ${address}`);
    expect(await backups.valueOf("key")).toBe("in the backup");
    await backups.revision(HOSTS);
    await cluster.expectMembers(3);
  },
  1_200_000,
);

describe("a forgotten restoreFrom is refused after the loss of every VM", () => {
  let address: string;

  beforeEach(async () => {
    backups.grant("objectCreator", "objectViewer");
    address = await backUpAndWrite();
    await lab.set({ restoreFrom: address });
    for (const host of HOSTS) await cluster.loseVm(host, false);
    const refusal = await lab.upRefused({}, "--refresh");
    process.stderr.write(refusal.slice(refusal.indexOf("Diagnostics:")));
    expect(refusal).toMatch(/no consent.*To keep the data.*--abort.*To restore this backup/s);
    expect(refusal).not.toMatch(/controller-\d creat/);
  });

  test("and the data comes back after an abort", async () => {
    await tool(0, "restore", "--abort", "--yes");
    await lab.mustUp({}, "--refresh");
    expect(await backups.valueOf("key")).toBe("after the backup");
  });

  test("and the command restores that backup only if it is told to discard the disks' data", async () => {
    expect(await tool(1, "restore", address, "--yes")).toMatch(
      /restore --abort.*pulumi up --refresh.*--ignore-survivors/s,
    );
    await tool(0, "restore", address, "--yes", "--ignore-survivors");
    expect(await backups.valueOf("key")).toBe("in the backup");
  });
});

test("a restore by `pulumi up` can be retried after it has recreated a VM on a disk with data", async () => {
  backups.grant("objectCreator");
  const restoreFrom = await backUpAndWrite();
  await backups.turnOff(HOSTS);
  await cluster.loseVm("controller-2", false);
  expect(await lab.upRefused({ restoreFrom }, "--refresh")).toContain("STORAGE_REFUSED");
  backups.grant("objectCreator", "objectViewer");
  await lab.mustUp({}, "--refresh");
  expect(await backups.valueOf("key")).toBe("in the backup");
});
