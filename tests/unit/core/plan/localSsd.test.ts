import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { hardwareHash, hardwareOf } from "../../../../core/plan/vmHardware.ts";
import { NOTHING, type Raw, runningCluster, settingsOf, withVm } from "./cases.ts";

const WITH_SSD = { machineType: "c3-standard-4-lssd" };
const WITHOUT_SSD = { machineType: "c3-standard-4" };
const ARM = { image: "projects/debian-cloud/global/images/family/debian-12-arm64" };

const plan = (observed: Observed, raw: Raw) => planOf(observed, settingsOf(raw));

test.each<[string, string, Raw]>([
  ["c3-standard-4-lssd", "c3-standard-4", {}],
  ["c3d-highmem-8-lssd", "c3d-highmem-8", {}],
  ["c4-standard-288-lssd-metal", "c4-standard-288-metal", {}],
  ["c4a-standard-4-lssd", "c4a-standard-4", ARM],
  ["c4d-standard-8-lssd", "c4d-standard-8", {}],
])("a new cluster on %s is refused, and told to use %s", (machineType, plain, others) => {
  const raw = { dataDiskType: "hyperdisk-balanced", ...others };
  expect(plan(NOTHING, { ...raw, machineType }).refusals).toEqual([
    expect.stringMatching(new RegExp(`^machineType: got "${machineType}".*Local SSDs.*; use ${plain}$`)),
  ]);
  expect(plan(NOTHING, { ...raw, machineType: plain }).refusals).toEqual([]);
});

test.each([WITHOUT_SSD, { machineType: "c3-standard-8-lssd" }])(
  "a change from %j to a type with Local SSDs is refused",
  (from) => {
    expect(plan(runningCluster(from), WITH_SSD).refusals).toEqual([expect.stringContaining("Local SSDs")]);
  },
);

describe("a stack that already runs such a type", () => {
  test.each<[string, Observed]>([
    ["with outputs", runningCluster(WITH_SSD)],
    ["without outputs", { ...runningCluster(WITH_SSD), last: undefined }],
  ])("is warned and not refused, %s", (_, observed) => {
    expect(plan(observed, WITH_SSD)).toMatchObject({
      refusals: [],
      warnings: expect.arrayContaining([
        expect.stringMatching(/every `pulumi up` replaces.*Set machineType to c3-standard-4,/),
      ]),
    });
  });

  test("has its health checked before the first VM is replaced", () => {
    const { controllers } = plan(runningCluster(WITH_SSD), WITH_SSD);
    expect(controllers.map(({ expectsStop }) => expectsStop)).toEqual([true, true, true]);
  });

  test.each<Raw>([WITH_SSD, WITHOUT_SSD, { ...WITH_SSD, deletionProtection: "false" }])(
    "is sent to the steps by hand while a VM is protected, with the settings %j",
    (raw) => {
      const observed = runningCluster({ ...WITH_SSD, deletionProtection: "true" });
      expect(plan(observed, { deletionProtection: "true", ...raw }).warnings).toEqual([
        expect.stringMatching(/remove the protection by hand.*replace-member.md#deletion-protection$/),
      ]);
    },
  );

  test("is sent there until the last VM has lost its protection", () => {
    const observed = withVm(runningCluster(WITH_SSD), 1, { isProtected: true });
    expect(plan(observed, WITHOUT_SSD).warnings.join()).toContain("remove the protection by hand");
  });

  test("gets no warning in the run that leaves it", () => {
    expect(plan(runningCluster(WITH_SSD), WITHOUT_SSD)).toMatchObject({ refusals: [], warnings: [] });
  });
});

test("a type that a transform has chosen is left to that transform", () => {
  const hardware = hardwareOf(WITH_SSD);
  const observed = withVm(runningCluster(WITHOUT_SSD), 1, { hardware });
  const vms = {
    "controller-1": { instanceId: "controller-1", project: "p", hardware: hardwareHash(hardware) },
  };
  expect(plan({ ...observed, last: { ...observed.last, vms } }, WITHOUT_SSD)).toMatchObject({
    warnings: [],
    changes: [],
  });
});
