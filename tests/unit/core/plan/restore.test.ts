import { planOf } from "../../../../core/plan/plan.ts";
import { restoreLine } from "../../../../core/plan/restore.ts";
import { NOTHING, runningCluster, settingsOf } from "./cases.ts";

const backup = (version: string) => `gs://my-backups/20260131T120059Z-controller-0-${version}.db`;

test("a new restoreFrom is restored, and the plan says what is lost", () => {
  const plan = planOf(runningCluster(), settingsOf({ restoreFrom: backup("3.4.10") }));
  expect(plan).toMatchObject({ refusals: [], backupToRestore: backup("3.4.10") });
  expect(restoreLine(plan.backupToRestore)).toBe(
    "all data is rolled back to 2026-01-31 12:00 UTC: every write since then is lost",
  );
});

test.each([
  "imported/0123456789abcdef/20260131T120059Z-file-3.4.10.db",
  "survivors/20260131T120059Z-controller-0-3.4.10.db",
  "restored-again/1/survivors/20260131T120059Z-controller-0-3.4.10.db",
])("the plan does not take the time of an upload for the age of its data: %s", (path) => {
  expect(restoreLine(`gs://my-backups/${path}`)).toBe(
    "all data is rolled back to the last write in the uploaded copy, however old that is: every write since then is lost",
  );
});

test("a backup in a bucket that is named survivors keeps its time", () => {
  expect(restoreLine("gs://survivors/20260131T120059Z-controller-0-3.4.10.db")).toContain(
    "2026-01-31 12:00 UTC",
  );
});

test("nothing is restored if restoreFrom is unchanged or removed", () => {
  const restored = runningCluster({ restoreFrom: backup("3.4.10") });
  expect(planOf(restored, settingsOf({ restoreFrom: backup("3.4.10") })).backupToRestore).toBe("");
  const removed = planOf(restored, settingsOf());
  expect(removed).toMatchObject({ refusals: [], backupToRestore: "", restoredBackups: [backup("3.4.10")] });
  expect(removed.changes.join()).not.toContain("replaces all data");
});

describe("after two restores", () => {
  const [first, second] = [backup("3.4.10"), backup("3.4.27")];
  const clusterAfter = (...restoredBackups: string[]) => {
    const cluster = runningCluster({ restoreFrom: second });
    return { ...cluster, last: { ...cluster.last, restoredBackups } };
  };
  const copy = first.replace("my-backups/", "my-backups/restored-again/1/");

  test("the outputs list both", () => {
    const plan = planOf(runningCluster({ restoreFrom: first }), settingsOf({ restoreFrom: second }));
    expect(plan.restoredBackups).toEqual([first, second]);
  });

  test.each([first, copy])("the first is an old setting, if it was restored as %s", (restored) => {
    expect(planOf(clusterAfter(restored, second), settingsOf({ restoreFrom: first }))).toMatchObject({
      backupToRestore: "",
      changes: [],
      restoredBackups: [restored, second],
      warnings: [expect.stringMatching(`is an old setting.*${second}$`)],
    });
  });

  test("the first is restored again from a copy, or once every disk is lost", () => {
    expect(planOf(clusterAfter(first, second), settingsOf({ restoreFrom: copy })).backupToRestore).toBe(copy);
    const lost = { ...NOTHING, last: clusterAfter(first, second).last };
    expect(planOf(lost, settingsOf({ restoreFrom: first }))).toMatchObject({
      backupToRestore: first,
      restoredBackups: [first],
      warnings: [],
    });
  });
});

test("outputs that have outlived their disks do not make a run skip the restore, or its retry", () => {
  const raw = { restoreFrom: backup("3.4.10") };
  const lost = { ...NOTHING, last: runningCluster(raw).last };
  const expected = { backupToRestore: raw.restoreFrom, isFounded: false, generation: 1 };
  expect(planOf(lost, settingsOf(raw))).toMatchObject(expected);
  const retried = { ...runningCluster(raw), diskGenerations: [1, 1, 1] };
  expect(planOf(retried, settingsOf(raw))).toMatchObject(expected);
  const done = { ...retried, last: { ...retried.last, generation: 1 } };
  expect(planOf(done, settingsOf(raw))).toMatchObject({
    backupToRestore: "",
    isFounded: true,
    generation: 1,
  });
});

test("no data disk is deleted before the backup is read, even with acceptDataLoss", () => {
  const raw = { dataDiskType: "pd-balanced" };
  const [, acceptDataLoss = ""] =
    /acceptDataLoss (\w+)$/.exec(planOf(runningCluster(), settingsOf(raw)).refusals.join()) ?? [];
  const refusals = (restoreFrom: object) =>
    planOf(runningCluster(), settingsOf({ ...raw, acceptDataLoss, ...restoreFrom })).refusals;
  expect(refusals({})).toEqual([]);
  expect(refusals({ restoreFrom: backup("3.4.10") })).toEqual([
    expect.stringMatching(/^restoreFrom: .*\n {2}- controller-0: /),
  ]);
});

test.each([
  ["a new stack", NOTHING],
  ["a standing cluster", runningCluster({ etcdVersion: "3.5.33" })],
])(
  "%s restores only a backup of the declared minor version, even if that is a downgrade",
  (_what, observed) => {
    const refusals = (etcdVersion: string) =>
      planOf(observed, settingsOf({ etcdVersion, restoreFrom: backup("3.4.10") })).refusals;
    expect(refusals("3.4.27")).toEqual([]);
    expect(refusals("3.5.33")).toEqual([
      expect.stringContaining(
        "a backup from etcd 3.4, but etcdVersion is 3.5.33; set etcdVersion to a release of 3.4",
      ),
    ]);
  },
);
