import { type DataDisks, dataLossProblem, replacedDisks } from "../../../../core/plan/dataDisks.ts";

const DISK = { zone: "us-west1-a", type: "pd-ssd", sizeGb: 50, kmsKey: "" };
const three = (changed = {}) => ({
  "controller-0": DISK,
  "controller-1": { ...DISK, zone: "us-west1-b", ...changed },
  "controller-2": { ...DISK, zone: "us-west1-c" },
});
const consentTo = (declared: DataDisks) =>
  /acceptDataLoss ([0-9a-f]{16})$/.exec(dataLossProblem(three(), declared, ""))?.[1] ?? "";

test.each([
  ["nothing", three(), three()],
  ["a larger disk", three(), three({ sizeGb: 51 })],
  ["a controller that leaves", three(), { "controller-0": DISK }],
  ["a new one", { "controller-0": DISK }, three()],
])("%s loses no data", (_what, before, now) => {
  expect(dataLossProblem(before, now, "")).toBe("");
});

test.each([
  ["a smaller disk", { sizeGb: 49 }],
  ["another type", { type: "pd-balanced" }],
  ["another type, and larger", { type: "pd-balanced", sizeGb: 100 }],
  ["another key", { kmsKey: "projects/p/k" }],
  ["another zone", { zone: "us-west1-f" }],
])("%s loses the data of the affected member", (_what, changed) => {
  expect(replacedDisks(three(), three(changed))).toEqual([
    expect.stringMatching(
      /^controller-1: pd-ssd of 50 GB in us-west1-b, would be pd-\w+ of \d+ GB in us-west1-[bf]/,
    ),
  ]);
});

test("acceptDataLoss allows this change and its retry after a failure, but no other change", () => {
  const smaller = three({ sizeGb: 20 });
  const consent = consentTo(smaller);
  expect(dataLossProblem(three(), smaller, consent)).toBe("");
  const halfDone = { ...three(), "controller-0": { ...DISK, sizeGb: 99 } };
  expect(dataLossProblem(halfDone, smaller, consent, three())).toBe("");
  expect(dataLossProblem(three(), three({ sizeGb: 30 }), consent)).toContain("acceptDataLoss ");
  expect(dataLossProblem(smaller, three({ zone: "us-west1-f" }), consent)).toContain("acceptDataLoss ");
});

test("a leftover acceptDataLoss does not allow a later change to the same disks", () => {
  const smaller = three({ sizeGb: 20 });
  expect(dataLossProblem(three({ sizeGb: 100 }), smaller, consentTo(smaller))).toContain("acceptDataLoss ");
});

test("replacing the only disk is reported as losing all data, even if members are being added", () => {
  const one = { "controller-0": DISK };
  const other = { ...three(), "controller-0": { ...DISK, type: "pd-balanced" } };
  expect(dataLossProblem(one, other, "")).toMatch(/all of the cluster's data is deleted/);
});
