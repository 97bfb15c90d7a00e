import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type Raw, runningCluster, settingsOf, withControllers } from "./cases.ts";

const CHANGE = { dataDiskType: "pd-balanced" };

const refusalsOf = (observed: Observed, raw: Raw) => planOf(observed, settingsOf(raw)).refusals;

/** The value of `acceptDataLoss` that the refusal of the change asks for. */
const askedFor = (observed: Observed) =>
  /acceptDataLoss (\w+)$/.exec(refusalsOf(observed, CHANGE).join())?.[1];

const acceptDataLoss = askedFor(runningCluster()) ?? "";

describe.each([
  ["one disk has been replaced", runningCluster(CHANGE).controllers["controller-0"] ?? {}],
  ["one disk has been deleted", { vm: undefined, disk: undefined }],
])("after a run that failed when %s", (_, first) => {
  const halfDone = withControllers(runningCluster(), { "controller-0": first });

  test("the retry is accepted with the value that is already set", () => {
    expect(refusalsOf(halfDone, { ...CHANGE, acceptDataLoss })).toEqual([]);
  });

  test("a retry without the value is refused, and asks for the same one", () => {
    expect(askedFor(halfDone)).toBe(acceptDataLoss);
  });

  test("the value does not allow another change", () => {
    expect(refusalsOf(halfDone, { ...CHANGE, dataDiskSizeGb: "40", acceptDataLoss })).toEqual([
      expect.stringContaining("this change replaces data disks"),
    ]);
  });
});

test("once the change has succeeded, the value does not allow the change back", () => {
  expect(refusalsOf(runningCluster(CHANGE), { acceptDataLoss })).toEqual([
    expect.stringContaining("this change replaces data disks"),
  ]);
});
