import { judgePreview } from "../../../../cli/guard/judge.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { restoreLine } from "../../../../core/plan/restore.ts";
import { machines, preview, stack, step } from "../../cli/guard/steps.ts";
import { NOTHING, oneGone, type Raw, runningCluster, settingsOf, withControllers } from "./cases.ts";
import { CURRENT, review, SAFE, secondLook } from "./review.ts";
import { CHANGES } from "./settingChanges.ts";

describe("replacing data disks", () => {
  const single = { ...CURRENT, controllerCount: "1" };
  const otherDisk = runningCluster({ dataDiskType: "pd-balanced" }).controllers["controller-0"]?.disk;
  const withOtherDisk = (raw: Raw) =>
    withControllers(runningCluster(raw), { "controller-0": { disk: otherDisk } });
  const withoutVms = (observed: Observed, ...indexes: number[]) =>
    withControllers(
      observed,
      Object.fromEntries(indexes.map((index) => [`controller-${index}`, { vm: undefined }])),
    );

  test.each<[string, Observed]>([
    ["a setting changes", runningCluster({ ...single, dataDiskType: "pd-balanced" })],
    ["no setting differs", withOtherDisk(single)],
    ["the stack has no outputs", { ...withOtherDisk(single), last: undefined }],
  ])("replacing the only disk deletes all data and needs a restore, if %s", (_, observed) => {
    const { firstLine, text, warnings } = review(observed, settingsOf(single));
    expect(firstLine).toBe("! This run deletes all of the cluster's data.");
    expect(text).toMatch(/a restore must follow.*docs\/operate\/restore.md/);
    expect(warnings.join()).not.toContain("replaces no data disk");
  });

  test("replacing one disk of three is a loss although no setting differs", () => {
    const { firstLine, text } = review(withOtherDisk({}), settingsOf());
    expect(firstLine).toBe(secondLook("replaces data disks"));
    expect(text).not.toContain("restore");
  });

  test("replacing the last disk that is left of three deletes all data", () => {
    const observed = withControllers(withOtherDisk({}), {
      "controller-1": { disk: undefined },
      "controller-2": { disk: undefined },
    });
    const { firstLine, text } = review(observed, settingsOf());
    expect(firstLine).toMatch(/^! This run deletes all of the cluster's data\./);
    expect(text).not.toContain("copied from the other members");
  });

  test("replacing one of the two disks that are left does not", () => {
    const observed = withControllers(withOtherDisk({}), {
      "controller-1": { vm: undefined, disk: undefined },
    });
    expect(review(observed, settingsOf()).firstLine).toBe(secondLook("replaces data disks"));
  });

  test("disks whose VMs are gone still have data, both to lose and to copy", () => {
    expect(review(withoutVms(withOtherDisk({}), 0, 1, 2), settingsOf()).firstLine).toBe(
      secondLook("replaces data disks"),
    );
  });

  test("without outputs, the disks may have data even if no VM exists", () => {
    const noOutputs = { ...withOtherDisk({}), last: undefined };
    const lossWithoutVms = (...indexes: number[]) =>
      planOf(withoutVms(noOutputs, ...indexes), settingsOf()).changes[0];
    expect(lossWithoutVms(0, 1, 2)).toMatch(/^this run replaces data disks: .*deleted for good/);
    expect(lossWithoutVms(0, 1)).toMatch(/^this run replaces data disks: .*copied from the other members/);
  });

  test("a setting that adopts the existing disk loses nothing", () => {
    const adopting = settingsOf({ ...single, dataDiskType: "pd-balanced" });
    expect(review(withOtherDisk(single), adopting).firstLine).toBe(SAFE);
  });

  test("recreating a disk that is already gone loses nothing", () => {
    expect(review(oneGone(), settingsOf()).firstLine).toBe(SAFE);
  });

  test("a restore has only its own first line", () => {
    const settings = settingsOf(CHANGES.restoreFrom.to);
    expect(review(runningCluster(), settings, restoreLine(settings.restoreFrom)).firstLine).toBe(
      "! This run discards data: it restores a backup.",
    );
  });
});

describe("data disks that are already gone", () => {
  const NO_QUORUM = secondLook("cannot bring the quorum back");
  const ofSize = (count: number) => ({ ...CURRENT, controllerCount: String(count) });
  const without = <T extends Observed>(observed: T, ...indexes: number[]) =>
    withControllers(
      observed,
      Object.fromEntries(indexes.map((index) => [`controller-${index}`, { vm: undefined, disk: undefined }])),
    );

  test.each([
    [3, [0, 2], NO_QUORUM],
    [5, [0, 2], SAFE],
    [5, [0, 2, 4], NO_QUORUM],
    [3, [0, 1, 2], secondLook("finds none of the cluster's data disks")],
  ])("of %i members, those of %j give the first line %j", (count, gone, firstLine) => {
    const observed = without(runningCluster(ofSize(count)), ...gone);
    expect(review(observed, settingsOf(ofSize(count))).firstLine).toBe(firstLine);
  });

  test("are named with the guide, and the run that gives the survivor a VM is not refused", () => {
    const observed = withControllers(without(runningCluster(), 0, 2), { "controller-1": { vm: undefined } });
    expect(review(observed, settingsOf()).text).toMatch(/of controller-0, controller-2 are gone.*restore.md/);
  });

  test("do not include the disks of VMs that are gone", () => {
    const noVm = { vm: undefined };
    const observed = withControllers(runningCluster(), { "controller-0": noVm, "controller-1": noVm });
    expect(review(observed, settingsOf()).firstLine).toBe(SAFE);
  });

  test("do not include the disks of the members that the run adds", () => {
    const five = settingsOf(ofSize(5));
    expect(review(without(runningCluster(CURRENT), 0, 3, 4), five).firstLine).toBe(SAFE);
    expect(review(without(runningCluster(CURRENT), 0, 1, 3, 4), five).firstLine).toBe(NO_QUORUM);
  });

  test("leave no quorum if they are half of all disks, as after a growth that failed at its second member", () => {
    const observed = { ...without(runningCluster(ofSize(5)), 0, 1, 4), last: runningCluster(CURRENT).last };
    expect(review(observed, settingsOf(ofSize(5))).firstLine).toBe(NO_QUORUM);
  });

  test("are no majority if the members that a failed run has added may have the data", () => {
    const observed = { ...without(runningCluster(CURRENT), 0), last: runningCluster(ofSize(1)).last };
    expect(review(observed, settingsOf(CURRENT)).firstLine).toBe(SAFE);
  });

  test.each([
    [[1, 2], secondLook("removes members and cannot bring the quorum back")],
    [[1], secondLook("removes members")],
  ])("count although their members leave: %j", (gone, firstLine) => {
    const observed = without(runningCluster(CURRENT), ...gone);
    const { "controller-0": kept = {}, ...leaving } = observed.controllers;
    const shrinking = { ...observed, controllers: { "controller-0": kept }, leaving };
    expect(review(shrinking, settingsOf(ofSize(1))).firstLine).toBe(firstLine);
  });

  test("are no loss if the run restores a backup, but are if restoreFrom was restored earlier", () => {
    const { to } = CHANGES.restoreFrom;
    expect(review(without(runningCluster(), 0, 1), settingsOf(to)).text).not.toContain("second look");
    expect(review(without(runningCluster(to), 0, 1), settingsOf(to)).firstLine).toBe(NO_QUORUM);
  });

  test("do not include those that a new cluster's failed first run did not create", () => {
    const partial = without(runningCluster(), 1, 2);
    expect(review({ ...partial, last: undefined }, settingsOf()).firstLine).toBe(SAFE);
    // The outputs of an earlier cluster outlive a `destroy` that has failed.
    expect(review({ ...partial, diskGenerations: [1] }, settingsOf()).firstLine).toBe(SAFE);
  });
});

test("removing controllers that no successful run has recorded asks for a second look", () => {
  const steps = [0, 1, 2].map((index) => step("same", "vm", `controller-${index}`));
  for (const name of ["controller-3", "controller-4"])
    steps.push(step("delete", "vm", name), step("delete", "disk", `${name}-data`));
  const report = judgePreview(preview([stack(), ...steps]));
  expect(renderTerminal(report, { isColoured: false }).split("\n")[1]).toBe(secondLook("removes members"));
});

test("a cluster that has lost every data disk is not called safe, and a restore needs no second line", () => {
  const one = { ...CURRENT, controllerCount: "1" };
  const lost = withControllers(runningCluster(one), { "controller-0": { vm: undefined, disk: undefined } });
  expect(review(lost, settingsOf(one)).firstLine).toBe(secondLook("finds none of the cluster's data disks"));
  const restoreFrom = "gs://backups/20260131T120000Z-controller-0-3.6.17.db";
  expect(review(lost, settingsOf({ ...one, restoreFrom })).text).not.toContain("second look");
});

test("deleting a program's own VM with a name like a controller's is safe", () => {
  const steps = [stack(), step("same", "vm", "k8s-controller-0"), step("delete", "vm", "k8s-controller-1")];
  expect(renderTerminal(judgePreview(preview(steps)), { isColoured: false }).split("\n")[1]).toBe(SAFE);
});

test("a new stack has lost no disks", () => {
  expect(planOf(NOTHING, settingsOf()).changes).toEqual([]);
});

test.each([
  [
    "deleting a program's own VM and its disk",
    [step("delete", "vm", "worker"), step("delete", "disk", "worker-data")],
  ],
  ["updating a controller and its disk", machines("update", 0)],
])("%s removes no member", (_, steps) => {
  const report = judgePreview(preview([stack(), ...steps]));
  expect(renderTerminal(report, { isColoured: false }).split("\n")[1]).toBe(SAFE);
});

test("destroying the cluster with an override is not described as removing members", () => {
  const steps = [stack(), ...machines("delete", 0, 1, 2)];
  const report = judgePreview(preview(steps), { overrides: ["cluster-destroyed:dev"] });
  expect(renderTerminal(report, { isColoured: false }).split("\n")[1]).toMatch(
    /^. Allowed by an override\.$/,
  );
});
