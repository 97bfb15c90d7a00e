import { backupsIn } from "../../../../cli/backups/storage.ts";
import { stateRecordsIn } from "../../../../cli/restore/stateRecords.ts";
import { backupSource } from "../../../../core/etcd/backup.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { urnOf, World } from "./world.ts";

const printed = capturedOutput();

const stamp = (day: number, hour: string) => `202601${day}T${hour}0000Z`;
const backup = (day: number, controller = "controller-0") =>
  `gs://bucket/${stamp(day, "12")}-${controller}-3.5.33.db`;

/** A backup at noon, and the marker of a cluster that started empty or was restored that morning. */
function backupOf(origin: "started-empty" | "restored", day: number, controller = "controller-0"): string[] {
  const marker = `gs://bucket/origins/${stamp(day, "12")}-${controller}-3.5.33.${origin}-${stamp(day, "08")}`;
  return [backup(day, controller), marker];
}

const STARTED_OVER = [...backupOf("started-empty", 10), backup(11), ...backupOf("started-empty", 12)];
const FOUNDED_AT = new Date("2026-01-12T08:00:00Z");

const running = (objects: string[], changes: Partial<World> = {}) =>
  Object.assign(new World({}, {}, {}), { objects: [...objects], ...changes });
const destroyed = (objects: string[]) =>
  Object.assign(new World(), { objects: [...objects], foundedAt: undefined });

/** The backups that the refusal of `latest` offers to restore. */
async function candidatesIn(world: World): Promise<string[]> {
  const message = await world.restore("latest").then(
    () => "it was restored",
    (error: Error) => error.message,
  );
  expect([message, world.calls]).toEqual([
    expect.stringMatching(/^nothing was changed: .* started empty/),
    [],
  ]);
  return message.match(/(?<=etcd-on-gce restore )gs:\S+/g) ?? [];
}

describe("`latest` is refused, and names the candidates,", () => {
  test.each([
    ["after `destroy` and `up`", running(STARTED_OVER)],
    ["after a second `destroy`", destroyed(STARTED_OVER)],
    ["if the lost cluster was of a release without markers", destroyed(STARTED_OVER.slice(2))],
    [
      "if the lost cluster had been restored",
      destroyed([...backupOf("restored", 10), ...STARTED_OVER.slice(2)]),
    ],
    [
      "if only the state knows of the new start, as for an earlier release or when no founder is left",
      running([backup(11), backup(12)], { foundedAt: FOUNDED_AT }),
    ],
    ["if both the state and a marker know of it", running(STARTED_OVER, { foundedAt: FOUNDED_AT })],
    [
      "if the cluster has been restored, but has made no backup since",
      running([...STARTED_OVER, backupOf("restored", 13)[1] as string], { restoredBackups: [backup(11)] }),
    ],
  ])("%s", async (_, world) => {
    expect(await candidatesIn(world)).toEqual([backup(11), backup(12)]);
  });

  test("if a member that joined later has made the newest backup", async () => {
    const newest = backup(13, "controller-4");
    expect(await candidatesIn(destroyed([...STARTED_OVER, newest]))).toEqual([backup(11), newest]);
  });

  test("including the original cluster's last backup after it has started over twice", async () => {
    const world = running([...STARTED_OVER, ...backupOf("started-empty", 13)]);
    expect(await candidatesIn(world)).toEqual([backup(11), backup(12), backup(13)]);
  });

  test("but no backup from before a restore that settled an earlier start", async () => {
    const world = running([...STARTED_OVER, ...backupOf("restored", 13), ...backupOf("started-empty", 14)]);
    expect(await candidatesIn(world)).toEqual([backup(13), backup(14)]);
  });
});

test.each([
  ["the cluster is the bucket's first", running(STARTED_OVER.slice(0, 3)), 11],
  ["the older backups have expired", running(STARTED_OVER.slice(3), { foundedAt: FOUNDED_AT }), 12],
  [
    "the new cluster has made no backup yet",
    running([backup(10), backup(11)], { foundedAt: FOUNDED_AT }),
    11,
  ],
  [
    "the state dates the cluster after its first backup, because a laptop's clock was ahead",
    running(
      backupOf("started-empty", 10).flatMap((name) => [name, name.replace("10T12", "11T12")]),
      {
        foundedAt: new Date("2026-01-10T13:00:00Z"),
      },
    ),
    11,
  ],
  [
    "the cluster was restored, and then destroyed",
    destroyed([...STARTED_OVER, ...backupOf("restored", 13)]),
    13,
  ],
  [
    "a release without markers has restored the cluster",
    running([backup(11), backup(12)], { foundedAt: FOUNDED_AT, restoredBackups: [backup(11)] }),
    12,
  ],
  [
    "only a cluster with another prefix has started over, or has older backups",
    running([
      backup(10, "blue-controller-0"),
      ...backupOf("started-empty", 11),
      ...backupOf("started-empty", 12, "blue-controller-0"),
      backup(13),
    ]),
    13,
  ],
  [
    "the bucket is another stack's",
    running([backup(11), backup(12)], { foundedAt: FOUNDED_AT, backupBucket: "own" }),
    12,
  ],
])("`latest` works if %s", async (_, world, day) => {
  await world.restore("latest", { bucket: "bucket" });
  expect(world.last).toBe(backup(day));
});

test("a dry run only warns", async () => {
  await running(STARTED_OVER).dryRun("latest");
  expect(jest.mocked(process.stderr.write).mock.calls.join("")).toMatch(/^warning: .*started empty/m);
  expect(printed()).toContain("This was a dry run");
});

test("a URL is not refused, and `latest` then has nothing left to restore", async () => {
  const world = running(STARTED_OVER);
  await world.restore(backup(12));
  await world.restore("latest");
  expect(printed()).toContain(`${backup(12)} has already been restored`);
});

test("a marker is not listed as a backup, and cannot be restored", async () => {
  const [address, marker = ""] = backupOf("started-empty", 12);
  const listed = backupsIn(`1  time  ${address}\n1  time  ${marker}`);
  expect(listed.map((each) => backupSource(each.address))).toEqual(["controller-0"]);
  await expect(running(STARTED_OVER).restore(marker)).rejects.toThrow("a backup's address is");
});

test("the state dates the cluster by the record of its founders, which outlives any replaced disk", () => {
  const resources = [
    { urn: urnOf("pulumi:index:Stash", "etcd-protection"), created: "2026-01-20T00:00:00Z" },
    { urn: urnOf("pulumi:index:Stash", "etcd-founders"), created: "2026-01-12T08:00:00.000123456Z" },
  ];
  const state = readStackExport(JSON.stringify({ deployment: { resources } }));
  expect([stateRecordsIn(state).foundedAt, stateRecordsIn([]).foundedAt]).toEqual([FOUNDED_AT, undefined]);
});
