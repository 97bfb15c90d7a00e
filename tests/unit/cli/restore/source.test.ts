import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { backupSource } from "../../../../core/etcd/backup.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { NEW, OLD, snapshot, World } from "./world.ts";

const printed = capturedOutput();
const STOPPED = { state: "stopped" } as const;

test("the latest backup is restored once, and again only with --again and a new address", async () => {
  const world = new World({}, {}, {});
  await world.restore("latest");
  expect(printed()).toContain("Every write since 2026-01-31 12:00:00 UTC");
  expect(world.last).toBe(NEW);
  world.calls.length = 0;
  await world.restore("latest");
  expect(world.calls).toEqual(["check-access 0"]);
  await world.restore(NEW, { again: true });
  expect([world.last, world.objects.at(-1)]).toEqual(
    Array(2).fill(expect.stringContaining("/restored-again/")),
  );
});

test("repeating `latest` does not restore the backup that followed the restore, unless asked to", async () => {
  const afterRestore = "gs://bucket/20260131T130000Z-controller-0-3.5.33.db";
  const world = new World({}, {}, {});
  await world.restore("latest");
  world.objects.push(afterRestore);
  const backups = { last: afterRestore, afterRestore, ageSeconds: 0, failure: "", isTimerOn: true };
  Object.assign(world.members[0]?.status ?? {}, { backups });
  await world.restore("latest");
  expect([world.last, printed()]).toEqual([NEW, expect.stringContaining(`${NEW} has already been restored`)]);
  await world.restore("latest", { again: true });
  expect(world.last).toBe(afterRestore);
});

test("a backup is not restored again after another one, even from a checkout that still names it", async () => {
  const world = new World({}, {}, {});
  await world.restore(OLD);
  await world.restore(NEW);
  world.operator.configured = OLD;
  await expect(world.restore(OLD)).rejects.toThrow(`${NEW} has replaced it since`);
  expect(world.members.map(({ data }) => data)).toEqual([NEW, NEW, NEW]);
  await world.restore(OLD, { again: true });
  await world.restore(OLD);
  expect(printed()).toContain(`${OLD} has already been restored`);
});

test("a failed check names the backup to repeat it with, because `latest` is a newer one by then", async () => {
  const world = new World("lost", "lost", "lost");
  world.access.failure = "could not write a key";
  await expect(world.restore("latest")).rejects.toThrow(`again, with ${NEW} as its source`);
});

test("an earlier backup is restored again after every disk is lost, but not onto disks that were only out of reach", async () => {
  const afterTwoRestores = (history: string[]) => {
    const world = new World("lost", "lost", "lost");
    for (const member of world.members) member.history = history;
    world.operator.configured = NEW;
    return Object.assign(world, { last: NEW, restoredBackups: [OLD, NEW] });
  };
  await afterTwoRestores([]).restore(OLD);
  expect(printed()).toContain(`Restored ${OLD}`);
  await expect(afterTwoRestores([OLD, NEW]).restore(OLD)).rejects.toThrow("was not restored");
});

describe("`latest` in a bucket that several clusters share", () => {
  const BLUE = "gs://bucket/20260131T113000Z-blue-controller-4-3.4.10.db";
  const DARK_BLUE = "gs://bucket/20260131T130000Z-dark-blue-controller-0-3.5.33.db";

  test.each([
    ["", NEW],
    ["blue-", BLUE],
  ])("is the newest backup of the cluster whose prefix is %j", async (prefix, expected) => {
    const world = new World({}, {}, {});
    Object.assign(world, { prefix, objects: [OLD, BLUE, NEW, DARK_BLUE] });
    await world.restore("latest");
    expect(world.last).toBe(expected);
  });

  test("is refused if all backups belong to other clusters, which an address can still name", async () => {
    const world = new World({}, {}, {});
    world.objects = [BLUE];
    await expect(world.restore("latest")).rejects.toThrow(/no backups of this cluster.*blue-controller-4/s);
    expect([world.operator.configured, world.calls]).toEqual(["", []]);
    await world.restore(BLUE);
    expect(world.last).toBe(BLUE);
  });

  test("without controllers, needs namePrefix to choose between clusters", async () => {
    const world = new World();
    world.objects = [OLD, BLUE, NEW];
    await expect(world.restore("latest")).rejects.toThrow(`several clusters`);
    expect([world.operator.configured, world.calls]).toEqual(["", []]);
    world.configuredPrefix = "Blue-";
    await world.restore("latest");
    expect(world.last).toBe(BLUE);
  });

  test("without controllers, is the newest backup if only one cluster has any", async () => {
    const world = new World();
    await world.restore("latest");
    expect(world.last).toBe(NEW);
  });

  test.each(["controller-0", "controller-4"])(
    "is refused if it comes from the %s of another cluster with the same prefix",
    async (name) => {
      const lastBackup = (last: string) => ({
        backups: { last, ageSeconds: 60, failure: "", isTimerOn: true },
      });
      const world = new World(lastBackup(OLD), lastBackup(NEW), {});
      const foreign = `gs://bucket/20260131T130000Z-${name}-3.5.33.db`;
      world.objects.push(foreign);
      await expect(world.restore("latest")).rejects.toThrow(`this cluster has recorded: ${NEW}`);
      expect([world.operator.configured, world.calls]).toEqual(["", []]);
      world.objects.pop();
      await world.restore("latest");
      expect(world.last).toBe(NEW);
    },
  );
});

test("a rerun after members have started stops no member, even if a newer backup exists", async () => {
  const world = new World({}, {}, {});
  Object.assign(world.members[0] ?? {}, { history: [OLD] });
  world.operator.configured = OLD;
  await world.restore("latest");
  expect(world.last).toBe(OLD);
  expect(world.calls.join()).not.toMatch(/disable-etcd|restore phase/);
});

test("a backup is refused while a survivor has data, unless the restore has already begun", async () => {
  const world = new World("lost", "lost", STOPPED);
  await expect(world.restore("latest")).rejects.toThrow("etcd-on-gce restore controller-2");
  expect([world.operator.configured, world.calls]).toEqual(["", []]);
  world.failures = ["it failed"];
  await expect(world.restore("latest", { ignoreSurvivors: true })).rejects.toThrow("restore --continue");
  await world.restore("latest");
  expect(world.last).toBe(NEW);
});

test("setting restoreFrom by hand does not skip the check for a running survivor", async () => {
  const world = new World("lost", "lost", {});
  world.operator.configured = OLD;
  await expect(world.restore(OLD)).rejects.toThrow("etcd-on-gce restore controller-2");
  expect(world.calls).toEqual([]);
});

test("a survivor is refused while the cluster has a quorum", async () => {
  const world = new World({}, {}, "lost");
  await expect(world.restore("controller-0")).rejects.toThrow(
    /has a quorum.*etcd-on-gce status.*incidents.md/,
  );
  expect(world.calls).toEqual([]);
});

test("an earlier restore of a member's regular backup is not taken for a restore from that member", async () => {
  const world = new World({}, {}, {});
  await world.restore(OLD);
  await expect(world.restore(backupSource(OLD))).rejects.toThrow("has a quorum");
});

test("a survivor is refused if another has newer data", async () => {
  const world = new World({ ...STOPPED, revision: 9 }, STOPPED, "lost");
  await expect(world.restore("controller-0")).rejects.toThrow("controller-1 has newer data");
  await world.restore("controller-1");
  expect(world.last).toMatch(/\/survivors\/\w+-controller-1-3\.5\.33\.db$/);
});

test("disks that were recreated from snapshots are restored from, and nothing advises starting them", async () => {
  const world = new World(...Array(3).fill({ ...STOPPED, isRolledBack: true }));
  await expect(world.restore(OLD)).rejects.toThrow(
    /older or newer.*restore controller-0.*--ignore-survivors/s,
  );
  await world.restore("controller-0");
  expect(printed()).not.toContain("Starting them again");
});

test("a controller's marker cannot name a file on this machine", async () => {
  const world = new World({});
  const marker = { backup: OLD, source: import.meta.filename, beganMs: 1, configKey: "--help", grant: true };
  Object.assign(world.members[0] ?? {}, { marker });
  await expect(world.restore()).rejects.toThrow("no restore is in progress");
  expect(world.calls).toEqual([]);
});

describe("a file", () => {
  const folder = mkdtempSync(join(tmpdir(), "etcd-restore-"));
  const file = join(folder, "any.db");
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each([
    ["its checksum does not match", Buffer.concat([snapshot().subarray(0, -32), Buffer.alloc(32)])],
    ["packed with gzip. Unpack it with `gzip -dc /", gzipSync(snapshot())],
    ["packed with zip. Unpack it with `unzip /", Buffer.from("PK\x03\x04 and so on")],
    ["it ends in the middle of a page", snapshot().subarray(0, 5000)],
    ["it has only 8192 of the database's 12288 bytes", snapshot().subarray(0, 8192)],
  ])("is refused before anything is changed if %s", async (message, content) => {
    const world = new World({});
    writeFileSync(file, content);
    await expect(world.restore(file)).rejects.toThrow(message);
    expect(world.calls).toEqual([]);
  });

  test("is refused if a newer minor version wrote it, whatever --etcd-version says", async () => {
    const world = new World({});
    writeFileSync(file, snapshot("3.6.0"));
    await expect(world.restore(file, { etcdVersion: "3.5.33" })).rejects.toThrow("which etcd 3.6 wrote");
    expect(world.calls).not.toContain("copy");
  });

  test("that was copied a moment ago does not promise that only the writes since then are lost", async () => {
    writeFileSync(file, snapshot());
    await new World({}).restore(file);
    expect(printed()).toMatch(/Every write that is not in this source will be lost.*its data may be older/);
    expect(printed()).not.toContain("Every write since");
  });

  test("is uploaded once, and only to a bucket of the operator's", async () => {
    const world = new World({});
    writeFileSync(file, snapshot());
    await expect(world.restore(file, { bucket: "other", bucketProject: "p" })).rejects.toThrow(
      "has no bucket other",
    );
    expect(world.calls).toEqual([]);
    world.failures = ["it failed"];
    await expect(world.restore(file)).rejects.toThrow("has not finished");
    await world.restore(file);
    expect(world.last).toMatch(/\/imported\/\w+\/\w+-file-3\.5\.0\.db$/);
    expect(world.calls.filter((call) => call === "copy")).toHaveLength(1);
  });
});
