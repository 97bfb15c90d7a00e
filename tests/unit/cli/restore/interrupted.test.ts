import { restoreFindings } from "../../../../cli/health/service.ts";
import { capturedOutput, progressLines } from "../commands/fakeControllers.ts";
import { evidenceOf } from "../health/evidence.ts";
import { OWN_DATA } from "./member.ts";
import { NEW, OLD, World } from "./world.ts";

// Kills the command before each thing that it or `pulumi up` does, and then continues the restore or aborts it.

const printed = capturedOutput();
const serving = () => new World({}, {}, {});
const withSurvivor = () => new World("lost", "lost", {});

/** Yields a world for each point at which `command` can be killed, after the `pulumi cancel` that a kill calls for. */
async function* killed(create: () => World | Promise<World>, command: (world: World) => Promise<void>) {
  for (let point = 0; ; point++) {
    const world = await create();
    const end = world.calls.length + point;
    const { operator } = world;
    operator.before = () => (operator.isKilled ||= world.calls.length >= end);
    await command(world).catch((error: Error) => operator.isKilled || Promise.reject(error));
    if (!operator.isKilled) return expect(point).toBeGreaterThan(5);
    Object.assign(operator, { before: () => undefined, isKilled: false });
    yield world;
  }
}

const hasStarted = ({ members }: World) => members.some(({ history }) => history.length > 0);
const isMarked = ({ members }: World) => members.some(({ marker }) => marker);

function expectServing(world: World, data: string): void {
  const member = { isRunning: true, data, prepared: "", marker: null };
  const configured = data === OWN_DATA ? "" : data;
  expect([world.calls, world.surroundings()]).toEqual([
    world.calls,
    { members: [member, member, member], configured, canRead: false },
  ]);
}

const killedBefore = (step: string) => serving().killRestoreBefore(step);

/** Its restore phase has succeeded on every controller, and no member has started. */
const killedBeforeBootstrap = () => killedBefore("bootstrap phase 0");

describe("a restore that is killed at any step", () => {
  test("is finished by the same command, which stops no member that has started on the backup", async () => {
    for await (const world of killed(serving, (each) => each.restore(OLD))) {
      const [wasStarted, earlier] = [hasStarted(world), world.calls.length];
      await world.restore(OLD);
      expectServing(world, OLD);
      if (wasStarted) expect(world.calls.slice(earlier).join()).not.toMatch(/disable-etcd|restore phase/);
    }
  });

  test.each([
    [OLD, serving],
    ["controller-2", withSurvivor],
  ])(
    "is marked before the first stop, and can then be continued from another checkout: %s",
    async (source, create) => {
      for await (const world of killed(create, (each) => each.restore(source))) {
        if (!world.calls.some((call) => call.startsWith("disable-etcd"))) continue;
        expect(isMarked(world)).toBe(true);
        world.operator.configured = "";
        await world.restore();
        expectServing(world, source === OLD ? OLD : (world.objects.at(-1) ?? ""));
      }
    },
  );

  test("is undone by --abort, unless that says it is too late", async () => {
    for await (const world of killed(serving, (each) => each.restore(OLD))) {
      if (hasStarted(world)) {
        const before = world.surroundings();
        await expect(world.abort()).rejects.toThrow("too late to abort");
        expect(world.surroundings()).toEqual(before);
      } else {
        await world.abort();
        expectServing(world, OWN_DATA);
      }
    }
  });

  test.each([OLD, NEW])("can be aborted and followed by a restore of %s", async (backup) => {
    for await (const world of killed(serving, (each) => each.restore(OLD))) {
      if (hasStarted(world)) continue;
      await world.abort();
      await world.restore(backup);
      expectServing(world, backup);
    }
  });
});

test("a survivor's restore is continued with the bucket and the --ignore-survivors that it was begun with", async () => {
  const world = new World({ state: "stopped", revision: 9 }, { state: "stopped" }, "lost");
  Object.assign(world, { backupBucket: "", failures: ["it failed"] });
  const options = { bucket: "bucket", bucketProject: "p", ignoreSurvivors: true };
  await expect(world.restore("controller-0", options)).rejects.toThrow("it failed");
  await world.restore();
  expect(world.last).toMatch(/^gs:\/\/bucket\/survivors\/.*controller-0/);
});

describe("an abort", () => {
  test("that is killed at any step can be repeated from another checkout", async () => {
    for await (const world of killed(killedBeforeBootstrap, (each) => each.abort())) {
      world.operator.configured = "";
      await world.abort();
      expectServing(world, OWN_DATA);
    }
  });

  test("that is killed at any step can be followed by the restore", async () => {
    for await (const world of killed(killedBeforeBootstrap, (each) => each.abort())) {
      await world.restore(OLD);
      expectServing(world, OLD);
    }
  });

  test("waits for the restore's own `pulumi up` to end", async () => {
    const world = Object.assign(await killedBeforeBootstrap(), { isLocked: true });
    await expect(world.abort()).rejects.toThrow("currently locked");
    expect(world.calls.join()).not.toContain("abort-restore");
  });

  test("waits three minutes by the clock for a member that does not answer, and then warns", async () => {
    const world = await killedBeforeBootstrap();
    const { clock } = world.operator;
    const member = world.members[2] ?? {};
    world.operator.after = (call) => {
      if (call === "abort-restore 2") Object.assign(member, { isSilent: true });
      // The survey that follows each pause runs into a timeout.
      if (call === "pause") clock.elapsedS += 57;
      if (call === "end-restore 1") Object.assign(member, { isSilent: false });
    };
    await world.abort();
    expect(clock.elapsedS).toBe(180);
    expect(progressLines().join("\n")).toContain("warning: controller-2 could not be reached");
  });

  test("is refused if the restore has finished elsewhere while it waited for the confirmation", async () => {
    const world = await killedBeforeBootstrap();
    world.operator.before = (call) => {
      if (call !== "lock") return;
      for (const member of world.members)
        Object.assign(member, { isRunning: true, unstarted: "", history: [OLD], marker: null });
    };
    await expect(world.abort()).rejects.toThrow("RESTORE_IN_PROGRESS");
    expect(world.operator.configured).toBe(OLD);
  });

  test("is refused if a controller does not answer, and may have started on the backup", async () => {
    const world = await killedBeforeBootstrap();
    Object.assign(world.members[2] ?? {}, { isSilent: true });
    await expect(world.abort()).rejects.toThrow(/may have started.*Bring controller-2 back/s);
  });

  test("that missed a controller has to be repeated, and the restore cannot be continued", async () => {
    const world = await killedBefore("restore phase 2");
    Object.assign(world.members[2] ?? {}, { isLost: true });
    await world.abort();
    Object.assign(world.members[2] ?? {}, { isLost: false });
    await expect(world.restore()).rejects.toThrow(/serving its old data.*restore --abort/s);
    await world.abort();
    expectServing(world, OWN_DATA);
  });

  test("resets the setting to the backup that was restored before", async () => {
    const world = serving();
    await world.restore(OLD);
    world.failures = ["it failed"];
    await expect(world.restore(NEW)).rejects.toThrow("restore --abort");
    await world.abort();
    expectServing(world, OLD);
    await world.abort();
    expect(printed()).toContain("No restore is in progress");
  });
});

test.each([
  ["continued", OLD, (world: World) => world.restore()],
  ["aborted", OWN_DATA, (world: World) => world.abort()],
])("an unfinished restore of format 9ceef1f, which has no marker, can be %s", async (_, data, command) => {
  const world = await killedBeforeBootstrap();
  for (const member of world.members) member.marker = null;
  await command(world);
  expectServing(world, data);
});

test.each([
  ["prepare-restore 0", "--abort"],
  ["up", "--continue"],
])("after a restore that ended before %s, the next command is %s", async (step, flag) => {
  const { members, restore } = await (await killedBefore(step)).operator.context({});
  expect(restoreFindings({ ...evidenceOf(), members, restore })[0]?.command).toContain(flag);
});

test("a restore that only the stack file names is shown by status, and aborting it revokes nothing", async () => {
  const world = Object.assign(serving(), { canRead: true });
  world.operator.configured = OLD;
  const { restore } = await world.operator.context({});
  expect(restoreFindings({ ...evidenceOf(), restore })).toMatchObject([
    { problem: expect.stringContaining("stack file"), advice: expect.stringContaining("--abort") },
  ]);
  await world.abort();
  expect(world.surroundings()).toMatchObject({ configured: "", canRead: true });
});

test("a stack file that names a backup is no reason to restore a cluster that does not answer", async () => {
  const world = Object.assign(serving(), { canRead: true });
  world.operator.configured = OLD;
  for (const member of world.members) member.isSilent = true;
  const { members, restore } = await world.operator.context({});
  expect(restoreFindings({ ...evidenceOf(), members, restore })).toMatchObject([{ command: undefined }]);
  await world.abort();
  expect([world.canRead, printed()]).toEqual([true, expect.not.stringContaining("Aborted")]);
});

describe("a restore of another source", () => {
  test("does not call a restore unfinished that only the stack's file mentions", async () => {
    const world = serving();
    world.operator.configured = OLD;
    await world.restore(NEW);
    expect(printed()).toContain(`The stack's file requests a restore of ${OLD}`);
    expect(printed()).not.toContain("unfinished");
  });

  test("names the unfinished one, and takes its place", async () => {
    const world = await killedBeforeBootstrap();
    await world.restore(NEW);
    expect(printed()).toContain(`takes the place of the unfinished restore of ${OLD}`);
    expectServing(world, NEW);
  });

  test("that is refused leaves the unfinished one its marker and its access", async () => {
    const world = await killedBefore("up");
    for (const member of world.members) member.refusals["prepare-restore"] = "BACKUP_DAMAGED: it is";
    const before = world.surroundings();
    await expect(world.restore(NEW, { ignoreSurvivors: true })).rejects.toThrow(
      "An earlier restore is still unfinished",
    );
    expect(world.surroundings()).toEqual(before);
  });

  test("wins over a marker that it has missed, even if the other operator's clock was ahead", async () => {
    const world = await killedBefore("up");
    for (const { marker } of world.members) Object.assign(marker ?? {}, { beganMs: Date.now() + 3_600_000 });
    Object.assign(world.members[2] ?? {}, { isSilent: true });
    await expect(world.restore(NEW, { ignoreSurvivors: true })).rejects.toThrow("has not finished");
    Object.assign(world.members[2] ?? {}, { isSilent: false });
    await world.restore();
    expectServing(world, NEW);
  });

  test("has to wait for a silent member that may not have started on the unfinished one", async () => {
    const world = await killedBefore("bootstrap phase 2");
    Object.assign(world.members[2] ?? {}, { isSilent: true });
    await expect(world.restore(NEW)).rejects.toThrow("Start the other members");
  });

  test("has to wait while only some members have started on the unfinished one", async () => {
    const world = await killedBefore("bootstrap phase 1");
    await expect(world.restore(NEW)).rejects.toThrow("restore --continue");
    await world.restore();
    await world.restore(NEW);
    expectServing(world, NEW);
  });
});
