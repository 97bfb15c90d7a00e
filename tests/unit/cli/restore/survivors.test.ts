import { assess } from "../../../../cli/health/health.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { step } from "../guard/steps.ts";
import { evidenceOf } from "../health/evidence.ts";
import { NEW, OLD, World } from "./world.ts";

const printed = capturedOutput();
const DOWN = { state: "stopped", revision: null } as const;
const UNREADABLE = { ...DOWN, data: "unreadable" } as const;
const UNMOUNTED = { ...DOWN, data: "unknown", dataDisk: null } as const;
const IGNORE = { ignoreSurvivors: true };
const BLANK = { ...DOWN, data: "absent" } as const;

async function healthOf(world: World) {
  const { members, machines, restore } = await world.operator.context({});
  return assess({ ...evidenceOf(), members, machines, restore });
}

describe("data that etcd cannot read", () => {
  test("on a majority leads to a restore from the member that is left", async () => {
    const world = new World({}, UNREADABLE, UNREADABLE);
    expect((await healthOf(world)).nextCommand).toMatch(/restore .*controller-0$/);
    await expect(world.restore("latest")).rejects.toThrow(
      /exists on controller-0, and is.*restore controller-0/s,
    );
    await world.restore("controller-0");
    expect(printed()).not.toContain("needs no restore");
  });

  test("is replaced by a backup only with consent, because its database may be intact", async () => {
    const world = new World(UNREADABLE);
    expect((await healthOf(world)).nextCommand).toMatch(/restore .*controller-0$/);
    await expect(world.restore("latest")).rejects.toThrow(/cannot start.*restore controller-0/s);
    await world.restore("latest", { ignoreSurvivors: true });
    expect([world.last, printed()]).toEqual([
      NEW,
      expect.stringContaining("cannot read its data on controller-0"),
    ]);
  });
});

test("a newer database on a member that crashes is offered only with a warning", async () => {
  const world = new World({ revision: 5 }, { ...UNREADABLE, revision: 6 }, BLANK);
  await expect(world.restore("controller-0")).rejects.toThrow(
    /newer data.*crashes on the data of controller-1/s,
  );
});

describe("a VM that is lost after `pulumi up` refused to restore", () => {
  let world: World;
  beforeEach(async () => {
    world = new World({});
    world.operator.configured = OLD;
    // With its unit disabled, the run gets as far as the restore phase, as every run did up to 0.4.0.
    for (const member of world.members) member.isDisabled = true;
    await expect(world.operator.up()).rejects.toThrow("ETCD_RUNS");
    for (const member of world.members) member.deleteVm();
  });

  test("is recreated only after an abort", async () => {
    expect((await healthOf(world)).nextCommand).toContain("--abort");
    await expect(world.operator.up()).rejects.toThrow(/no consent.*restore --abort/s);

    await world.abort();
    expect(world.operator.configured).toBe("");
    expect((await healthOf(world)).nextCommand).toContain("pulumi up --refresh");
  });

  test("is not reported as stopped by the restore", async () => {
    const { findings } = await healthOf(world);
    expect(findings.find(({ id }) => id === "restore-unfinished")?.problem).toContain(
      "may have stopped etcd",
    );
  });

  test("is protected from --continue, because the stop is only assumed", async () => {
    await expect(world.restore()).rejects.toThrow(
      /restore --abort.*pulumi up --refresh.*--ignore-survivors/s,
    );
  });

  test.each([
    ["with --ignore-survivors", {}, IGNORE],
    ["if Google cannot be asked", { doesGoogleAnswer: false }, {}],
  ])("does not hide another member's data from --continue %s", async (_, circumstances, options) => {
    world = new World({}, {}, {});
    world.operator.configured = OLD;
    for (const member of world.members) member.isDisabled = true;
    await expect(world.operator.up()).rejects.toThrow("ETCD_RUNS");
    for (const member of world.members) member.isRunning = false;
    for (const member of world.members.slice(1)) member.deleteVm();

    await expect(world.restore()).rejects.toThrow("also exists on controller-0,");
    await Object.assign(world, circumstances).restore(undefined, options);
    expect(printed()).toContain("warning: The cluster's data still exists on controller-0,");
  });

  test("does not let --continue replace its disk without --allow-deletions", async () => {
    world.pending = [step("replace", "disk", "controller-0-data")];
    await expect(world.restore(undefined, IGNORE)).rejects.toThrow("--allow-deletions");
    await world.restore(undefined, { ...IGNORE, allowDeletions: true });
    expect(world.last).toBe(OLD);
  });
});

test.each([
  ["gone", (world: World) => world.members[0]?.deleteVm()],
  ["new", () => {}],
])("a survivor whose VM is %s needs a pending restore aborted before `pulumi up`", async (_, change) => {
  const world = new World({ ...UNMOUNTED, version: "" });
  change(world);
  world.operator.configured = OLD;
  await expect(world.restore("controller-0")).rejects.toThrow(/restore --abort.*pulumi up --refresh/s);

  await world.abort();
  await expect(world.restore("controller-0")).rejects.toThrow(/^(?!.*--abort).*pulumi up --refresh/s);
});

describe("a data disk that is not mounted", () => {
  test.each([[[UNMOUNTED]], [[UNMOUNTED, BLANK, BLANK]]])(
    "is no reason to advise a restore",
    async (members) => {
      expect((await healthOf(new World(...members))).nextCommand).toContain("systemctl start");
    },
  );

  test.each(["latest", "controller-0", "controller-1"])("refuses a restore of %s", async (source) => {
    const world = new World(UNMOUNTED, {}, BLANK);
    await expect(world.restore(source)).rejects.toThrow(/data disk of controller-0 is not mounted/);
    expect(world.calls).toEqual([]);
  });

  test("is overruled by --ignore-survivors, which a blank disk does not need", async () => {
    const [unmounted, blank] = [new World(UNMOUNTED), new World(BLANK)];
    await unmounted.restore(OLD, { ignoreSurvivors: true });
    await blank.restore(OLD);
    expect([unmounted.last, blank.last]).toEqual([OLD, OLD]);
  });

  test("is left to `pulumi up` only after an abort, if that run would restore a backup", async () => {
    const world = new World({ ...UNMOUNTED, version: "" });
    world.operator.configured = OLD;
    await expect(world.restore()).rejects.toThrow(/restore --abort.*Mount it with `pulumi up/s);
    const { findings } = await healthOf(world);
    expect(findings.find(({ id }) => id === "restore-unfinished")?.advice).toMatch(
      /pulumi up.*replace the data/,
    );
    await expect(world.operator.up()).rejects.toThrow("no consent");

    await world.abort();
    expect((await healthOf(world)).nextCommand).toContain("pulumi up --refresh");
  });

  test("is not left to `pulumi up` if the cluster went down after a restore was interrupted", async () => {
    const world = new World({ ...UNMOUNTED, version: "" }, DOWN, DOWN);
    for (const member of world.members.slice(1))
      Object.assign(member, { marker: { backup: OLD, source: OLD } });
    world.operator.configured = OLD;
    expect((await healthOf(world)).nextCommand).toContain("--abort");
    await expect(world.operator.up()).rejects.toThrow("RESTORE_IN_PROGRESS");
  });

  test("may hide that its member has started on the restored data", async () => {
    const world = await new World({}, {}, {}).killRestoreBefore("bootstrap phase 1");
    Object.assign(world.members[0] ?? {}, { status: UNMOUNTED, isRunning: false, history: [], marker: null });
    await expect(world.abort()).rejects.toThrow("may have started");
  });
});

describe("a data disk whose controller does not answer", () => {
  /** Two VMs are gone with their disks. Only the disk of the third is left. */
  function oneDiskLeft(): World {
    const world = new World("lost", "lost", {});
    world.members[2]?.deleteVm();
    return world;
  }

  test.each(["latest", OLD])("refuses a restore of %s, and its dry run", async (source) => {
    const world = oneDiskLeft();
    for (const command of [world.restore, world.dryRun])
      await expect(command(source)).rejects.toThrow(
        /^(?!.*--abort).*VM of controller-2 is gone.*pulumi up --refresh.*--ignore-survivors/s,
      );
    expect(world.calls).toEqual([]);
  });

  test("does not hide a member that answers, whose data the same flag would discard", async () => {
    const world = new World(DOWN, BLANK, BLANK);
    world.members[1]?.deleteVm();
    await expect(world.restore("latest")).rejects.toThrow(
      /VM of controller-1 is gone.*also exists on controller-0,.*give its name as the source.*add --ignore-survivors/s,
    );
    await expect(world.restore("controller-0")).rejects.toThrow(/^(?!.*also exists).*is gone/s);

    await world.restore("latest", IGNORE);
    expect(printed()).toContain("warning: The cluster's data still exists on controller-0");
  });

  test("does not choose among several members that answer, because their revisions are not known yet", async () => {
    const world = new World({ ...DOWN, revision: 5 }, DOWN, DOWN, "lost", "lost");
    world.members[2]?.deleteVm();
    await expect(world.restore("latest")).rejects.toThrow(
      /^(?!.*restore controller-).*also exists on controller-0 and controller-1,.*give its name as the source/s,
    );
    await expect(world.restore("controller-1")).rejects.toThrow(
      /^(?!.*restore controller-).*also exists on controller-0,/s,
    );
    await expect(world.restore("controller-0")).rejects.toThrow("also exists on controller-1,");
  });

  test.each([
    ["etcd cannot read", UNREADABLE],
    ["comes from a disk snapshot", { ...DOWN, isRolledBack: true }],
  ])("names, but does not recommend, a member whose data %s", async (_, status) => {
    const world = new World(status, BLANK, BLANK);
    world.members[1]?.deleteVm();
    await expect(world.restore("latest")).rejects.toThrow(
      /^(?!.*restore controller-).*also exists on controller-0,/s,
    );
  });

  test("does not hide a member that answers if `restoreFrom` already names the source", async () => {
    const world = new World(DOWN, BLANK, BLANK);
    world.operator.configured = OLD;
    world.members[1]?.deleteVm();
    await world.restore(OLD, IGNORE);
    expect(printed()).toContain("warning: The cluster's data still exists on controller-0,");
  });

  test("refuses another member's data too, also if its VM is running", async () => {
    const world = new World(DOWN, DOWN, "lost");
    Object.assign(world.members[1] ?? {}, { isSilent: true });
    await expect(world.restore("controller-0")).rejects.toThrow(
      /controller-1 did not answer, although its VM is running.*--ignore-survivors/s,
    );
  });

  test("does not refuse the command that a failed attempt prints", async () => {
    const world = Object.assign(oneDiskLeft(), { failures: ["it failed"] });
    await expect(world.restore(OLD, IGNORE)).rejects.toThrow(/--continue --ignore-survivors`.*--abort`/);
    await world.restore(undefined, IGNORE);
    expect(world.last).toBe(OLD);
  });

  test("is protected in a stack without outputs, where the refusal says that it may be empty", async () => {
    const world = Object.assign(oneDiskLeft(), { hasFinishedUp: false });
    await expect(world.restore(OLD)).rejects.toThrow(
      /VM of controller-2 is gone.*empty leftovers.*--ignore-survivors/s,
    );
    await world.restore(OLD, IGNORE);
    expect(world.last).toBe(OLD);
  });

  test("is protected after a `destroy` that has left only that disk", async () => {
    const world = Object.assign(new World(), { diskOwners: ["controller-0"] });
    await expect(world.restore(OLD)).rejects.toThrow("VM of controller-0 is gone");
  });

  test.each([
    ["with --ignore-survivors", {}, IGNORE],
    ["if Google cannot be asked", { doesGoogleAnswer: false }, {}],
  ])("is replaced after a warning %s", async (_, circumstances, options) => {
    const world = Object.assign(oneDiskLeft(), circumstances);
    await world.restore(OLD, options);
    expect(world.last).toBe(OLD);
    expect(printed()).toContain("controller-2 did not answer. A data disk that still exists there");
  });

  test("does not hold up a rollback while the others are serving", async () => {
    const world = new World({}, {}, {});
    world.members[2]?.deleteVm();
    await world.restore(OLD);
    expect(world.last).toBe(OLD);
  });

  test.each(["up", "bootstrap phase 1"])(
    "does not hold up a restore that the other controllers record, after a kill before %s",
    async (call) => {
      const world = await new World({}, {}, {}).killRestoreBefore(call);
      world.members[2]?.deleteVm();
      await world.restore();
      expect(world.last).toBe(OLD);
    },
  );
});

test("a survivor gets no warning about the others while their data is compared with its own", async () => {
  await new World({ ...DOWN, revision: 5 }, DOWN, "lost").restore("controller-0");
  expect(printed()).not.toContain("may be newer than this source");
});

describe("a stopped VM", () => {
  function withStopped(count: number): World {
    const world = new World({}, {}, {});
    for (const member of world.members.slice(0, count)) member.stopVm();
    return world;
  }

  test.each([1, 3])(
    "refuses a restore before anything changes, whatever its flags (%d stopped)",
    async (count) => {
      const world = withStopped(count);
      await expect(world.restore(OLD, { ...IGNORE, allowDeletions: true })).rejects.toThrow(
        /gcloud compute instances start controller-0 --project=my-project --zone=us-west1-a/,
      );
      expect(world.calls).toEqual([]);
    },
  );

  test.each(["startVm", "deleteVm"] as const)("lets the restore run after %s", async (wayOut) => {
    const world = withStopped(1);
    world.members[0]?.[wayOut]();
    await world.restore(OLD);
    expect(world.last).toBe(OLD);
  });

  test("refuses --continue before the stop, but neither a dry run nor an abort", async () => {
    const world = await new World({}, {}, {}).killRestoreBefore("prepare-restore 0");
    world.members[2]?.stopVm();
    Object.assign(world.operator, { configured: OLD });
    await expect(world.restore()).rejects.toThrow(/^(?!.*--abort).*controller-2 is not running/s);
    await world.dryRun(OLD);
    await world.abort();
    expect(printed()).toMatch(/This was a dry run.*Aborted the restore/s);
  });

  test("does not prolong the outage of a restore that has stopped etcd", async () => {
    const world = await new World({}, {}, {}).killRestoreBefore("up");
    world.members[2]?.stopVm();
    await world.restore();
    expect(world.last).toBe(OLD);
  });
});

test("a backup that has already been restored points to the others, which may be newer", async () => {
  const world = new World({}, {}, {});
  await world.restore(OLD);
  await world.restore(OLD);
  expect(printed()).toMatch(/already been restored.*backup list --bucket bucket/s);
});
