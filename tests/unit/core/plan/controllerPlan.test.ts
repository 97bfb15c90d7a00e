import type { Observed, ObservedDisk } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type HardwareProperties, hardwareHash, hardwareOf } from "../../../../core/plan/vmHardware.ts";
import {
  HARDWARE,
  halfDone,
  NOTHING,
  type Raw,
  runningCluster,
  settingsOf,
  withControllers,
  withVm,
} from "./cases.ts";

const each = <K extends "status" | "expectsStop" | "mayReplaceVm" | "drift" | "mayReplaceDisk">(
  key: K,
  observed: Observed,
  raw: Raw = {},
) => planOf(observed, settingsOf(raw)).controllers.map((controller) => controller[key]);

/** Overrides properties of the second data disk. */
function withDisk(observed: Observed, changed: Partial<ObservedDisk>): Observed {
  const disk = { ...(observed.controllers["controller-1"]?.disk as ObservedDisk), ...changed };
  return withControllers(observed, { "controller-1": { disk } });
}

test("each controller is running, stopped, missing or new", () => {
  expect(each("status", halfDone(), { controllerCount: "5" })).toEqual([
    "missing",
    "stopped",
    "running",
    "new",
    "new",
  ]);
});

test("after a failed first up, a founder that was never created is missing, because the others wait for it", () => {
  const observed = withControllers(
    { ...runningCluster(), last: undefined },
    { "controller-2": { vm: undefined, disk: undefined } },
  );
  expect(each("status", observed)).toEqual(["running", "running", "missing"]);
});

test("a VM may be replaced for a new boot disk, but not for a new machine type or without a change", () => {
  const running = withVm(runningCluster(), 1, { image: settingsOf({}).image });
  const second = (raw: Raw) => each("mayReplaceVm", running, raw)[1];
  expect([{ bootDiskSizeGb: "30" }, { machineType: "e2-standard-4" }, {}].map(second)).toEqual([
    true,
    false,
    false,
  ]);
});

test("a stop is expected if the fingerprint differs, because of new settings or a failed run", () => {
  expect(each("expectsStop", runningCluster())).toEqual([false, false, false]);
  expect(each("expectsStop", runningCluster(), { machineType: "n2-standard-2" })).toEqual([true, true, true]);
  expect(each("expectsStop", halfDone())).toEqual([false, true, false]);
  expect(each("expectsStop", NOTHING, { machineType: "n2-standard-2" })).toEqual([false, false, false]);
});

test("a stop is expected if a data disk differs from the settings, even though its VM does not", () => {
  const observed = withDisk(runningCluster(), { type: "pd-balanced" });
  expect(each("expectsStop", observed)).toEqual([false, true, false]);
});

describe("a VM whose fingerprint is as declared", () => {
  const account = HARDWARE.serviceAccount;
  const changed = (properties: HardwareProperties) =>
    withVm(runningCluster(), 1, { hardware: hardwareOf({ ...HARDWARE, ...properties }) });

  test.each<[string[], HardwareProperties]>([
    [
      [],
      {
        serviceAccount: { ...account, scopes: account.scopes.toReversed() },
        advancedMachineFeatures: { threadsPerCore: 0 },
      },
    ],
    [["machineType"], { machineType: "e2-highmem-8" }],
    [["scopes"], { serviceAccount: { ...account, scopes: ["cloud-platform"] } }],
    [["serviceAccount"], { serviceAccount: { ...account, email: "x@p.iam.gserviceaccount.com" } }],
    [["serviceAccount", "scopes"], { serviceAccount: {} }],
    [["shieldedInstanceConfig"], { shieldedInstanceConfig: { enableSecureBoot: false } }],
    [["minCpuPlatform"], { minCpuPlatform: "Intel Skylake" }],
    [["enableDisplay"], { enableDisplay: true }],
    [["advancedMachineFeatures"], { advancedMachineFeatures: { threadsPerCore: 1 } }],
    [["bootDiskSizeGb"], { bootDiskSizeGb: 30 }],
  ])("has drifted in %j after a change by hand to %j", (drift, properties) => {
    expect(each("drift", changed(properties))).toEqual([[], drift, []]);
    expect(each("expectsStop", changed(properties))).toEqual([false, drift.length > 0, false]);
  });

  test("has not drifted if the last run left it that way, as a transform does", () => {
    const observed = changed({ machineType: "e2-highmem-8" });
    const hardware = hardwareHash(hardwareOf({ ...HARDWARE, machineType: "e2-highmem-8" }));
    const vms = { "controller-1": { instanceId: "controller-1", project: "p", hardware } };
    expect(each("drift", { ...observed, last: { ...observed.last, vms } })).toEqual([[], [], []]);
  });
});

test.each<[string, Observed, Raw, boolean[]]>([
  ["every member runs", runningCluster(), {}, [false, false, false]],
  [
    "one disk is gone",
    withControllers(runningCluster(), { "controller-2": { disk: undefined } }),
    {},
    [false, false, true],
  ],
  [
    "the settings replace one disk",
    withDisk(runningCluster(), { type: "pd-balanced" }),
    {},
    [false, true, false],
  ],
])("which data disks Pulumi may replace when %s", (_, observed, raw, expected) => {
  expect(each("mayReplaceDisk", observed, raw)).toEqual(expected);
});

test.each([
  ["p", 0],
  ["123456789", 0],
  ["other", 1],
])("the provider's project %s is refused only if it is known to be another", (project, count) => {
  const observed = runningCluster();
  const { refusals } = planOf(
    { ...observed, last: { ...observed.last, project: "p" }, project },
    settingsOf(),
  );
  expect(refusals).toEqual(
    Array(count).fill(expect.stringMatching(/^gcp:project: got "other".*set it back to p\./)),
  );
});
