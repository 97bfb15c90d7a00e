import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

// Whatever the stack's outputs say, a restore is neither skipped nor repeated.

const HOSTS = controllers(3);
const LOSES_WRITES = "every write since then is lost";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let backup: string;
let stateBeforeRestore: string;

beforeAll(async () => {
  await backups.boot();
  backups.grant("objectCreator", "objectViewer");
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
  await backups.put("key", "in the backup");
  backup = await backups.save("controller-0");
  await lab.set({ restoreFrom: backup });
  await backups.put("key", "after the backup");
  stateBeforeRestore = (await lab.quietly("pulumi", "stack", "export")).stdout;
});
afterAll(() => lab.down());

const preview = async (...flags: string[]) =>
  (await lab.must("pulumi", "preview", "--non-interactive", ...flags)).output;

test("a targeted run is refused while a restore is pending, and the restore stays pending", async () => {
  await backups.turnOff(HOSTS);
  expect(await lab.upRefused({}, "--target", "**::etcd-network-ssh")).toMatch(
    /--target or --exclude keeps Pulumi from creating a controller's restore phase/,
  );
  expect(await preview()).toContain(LOSES_WRITES);
});

test("a restore whose run never reached its last phase is recognised as done", async () => {
  const running = lab.startUp();
  await running.shows((output) => output.includes("member-2-converge updating") || undefined);
  expect(lab.cutNow()).toBe(true);
  await running.ended;
  await lab.unlock();
  await untilWell(lab, "controller-0");
  expect(await backups.valueOf("key")).toBe("in the backup");
  await backups.put("key", "after the restore");
  await lab.set({ machineType: "e2-standard-4" });
  expect(await preview()).not.toContain(LOSES_WRITES);
  expect(await lab.mustUp()).toContain("has already been restored");
  expect(lab.membersTakenDown()).toEqual(HOSTS);
  expect(await backups.valueOf("key")).toBe("after the restore");
});

test("a state from before the restore does not repeat it, even with etcd stopped everywhere", async () => {
  await lab.importState(stateBeforeRestore);
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "stop", "etcd");
  await lab.mustUp({}, "--refresh");
  await untilWell(lab, "controller-0");
  expect(await backups.valueOf("key")).toBe("after the restore");
});

test("after every disk is lost, the backup that is still set is restored again only by the command", async () => {
  const revision = await backups.revision(HOSTS);
  for (const host of HOSTS) await cluster.loseVm(host, true);
  expect(await lab.upRefused({}, "--refresh")).toContain("is left over from an earlier restore");
  await lab.must("tool", "restore", backup, "--again", "--yes");
  expect(await backups.valueOf("key")).toBe("in the backup");
  expect(await backups.revision(HOSTS)).toBeGreaterThan(revision);
});

describe("after a destroy that could not delete the network", () => {
  beforeAll(() =>
    lab.api("POST", "global/firewalls", {
      name: "by-hand",
      network: "projects/etcd-lab/global/networks/kubernetes-the-hard-way",
      allowed: [{ IPProtocol: "tcp", ports: ["22"] }],
      sourceRanges: ["10.0.0.0/8"],
    }),
  );

  /** Without `--continue-on-error`, timing decides whether Pulumi deletes the last data disk before it stops. */
  async function failedDestroy(...flags: string[]): Promise<void> {
    const destroy = ["destroy", "--yes", "--skip-preview", "--non-interactive", "--continue-on-error"];
    expect((await lab.run("pulumi", ...destroy, ...flags)).output).toContain("is already being used by");
    expect((await lab.outputs()).settings).toMatchObject({ restoreFrom: expect.stringMatching(/^gs:/) });
  }

  test("up restores another backup if no data disk is left, even if its first attempt fails", async () => {
    const newer = await backups.save("controller-1");
    await failedDestroy();
    expect(await lab.upRefused()).toContain("is left over from an earlier restore");
    await lab.set({ restoreFrom: newer });
    await backups.without(async () => {
      expect(await lab.upRefused()).toContain("Cloud Storage rejected the request for");
    });
    await lab.mustUp();
    expect(await backups.valueOf("key")).toBe("in the backup");
    await lab.mustUp({}, "--expect-no-changes");
  });

  test("up keeps the newer data of a disk that is left, and restore brings it back", async () => {
    lab.allowsOverlappingStops("a restore stops the survivor");
    await backups.put("key", "only on the disk");
    // The read makes every member apply the write.
    await backups.revision(HOSTS);
    await failedDestroy("--exclude", "**::controller-0-data");
    expect(await lab.upRefused()).toContain("NO_QUORUM");
    await lab.must("tool", "restore", "controller-0", "--yes");
    expect(await backups.valueOf("key")).toBe("only on the disk");
    await lab.mustUp({}, "--expect-no-changes");
  });
});
