import { controllersOf } from "../../../../core/etcd/topology.ts";
import { MAY_STAY_DOWN } from "../../../../core/plan/messages.ts";
import type { ObservedVm } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type HardwareProperties, hardwareHash, hardwareOf } from "../../../../core/plan/vmHardware.ts";
import { vmFingerprint } from "../../../../core/plan/vmShape.ts";
import { HARDWARE, type Raw, runningCluster, settingsOf, withVm } from "./cases.ts";

const LARGER = { machineType: "e2-standard-4" };
const OTHER_ACCOUNT = "vms@p.iam.gserviceaccount.com";
const STORAGE = "https://www.googleapis.com/auth/devstorage.read_write";
const NEW_IMAGE = { image: "projects/debian-cloud/global/images/debian-13-trixie-v20261111" };
const OLD_IMAGE = { image: "projects/debian-cloud/global/images/debian-12-bookworm-v20261111" };
/** The lookup does not return this, so no combination of properties reproduces the recorded hash. */
const UNSEEN = { advancedMachineFeatures: { threadsPerCore: 1 } };
const AS_DEPLOYED = { ...HARDWARE, bootDiskSizeGb: 20 };
const { email, scopes } = HARDWARE.serviceAccount;

/** What has become of controller-1 since a successful run with the default settings. */
interface History {
  /** The settings of the failed run that last wrote its fingerprint. */
  readonly tried?: Raw;
  /** The properties that have changed in Google Cloud. */
  readonly shown?: HardwareProperties;
  /** The properties that a transform sets in every run. */
  readonly transform?: HardwareProperties;
  readonly isStopped?: boolean;
  /** What else Google shows. */
  readonly vm?: Partial<ObservedVm>;
}

function planAfter({ tried, shown, transform, isStopped = false, vm }: History, raw: Raw = {}) {
  const applied = { ...AS_DEPLOYED, ...transform };
  // The provider's lookup does not return the advanced machine features.
  const hardware = hardwareOf({ ...applied, ...shown, advancedMachineFeatures: undefined });
  const [, fingerprint] = controllersOf(settingsOf()).map((one) => vmFingerprint(settingsOf(tried), one));
  const observed = withVm(runningCluster(), 1, { hardware, fingerprint, isStopped, ...vm });
  const own = { instanceId: "controller-1", project: "p", hardware: hardwareHash(hardwareOf(applied)) };
  const last = { ...observed.last, vms: { ...observed.last.vms, "controller-1": own } };
  return planOf({ ...observed, last }, settingsOf(raw));
}

describe("reverting an update that has failed halfway", () => {
  test.each<[string, Raw, HardwareProperties]>([
    ['machineType "e2-standard-4" instead of "e2-standard-2"', LARGER, LARGER],
    [
      `serviceAccount "${OTHER_ACCOUNT}" instead of "${email}"`,
      { serviceAccountEmail: OTHER_ACCOUNT },
      { serviceAccount: { email: OTHER_ACCOUNT, scopes } },
    ],
    [
      'scopes "devstorage.read_write logging.write monitoring.write" instead of "logging.write monitoring.write"',
      { backupBucket: "backups" },
      { serviceAccount: { email, scopes: [...scopes, STORAGE] } },
    ],
  ])("warns that the VM has %s, and refuses nothing", (difference, tried, shown) => {
    for (const isStopped of [true, false]) {
      const { warnings, refusals } = planAfter({ tried, shown, isStopped });
      expect(refusals).toEqual([]);
      expect(warnings).toEqual([expect.stringContaining(`controller-1: its VM has ${difference}.`)]);
      expect(warnings[0]).toContain("`pulumi up --refresh`");
      expect(warnings[0]?.includes(MAY_STAY_DOWN)).toBe(isStopped);
    }
  });

  test.each<[string, History]>([
    ["Google has refused the machine type", { tried: LARGER }],
    ["Google has refused the service account", { tried: { serviceAccountEmail: OTHER_ACCOUNT } }],
    ["a transform overrides the setting", { tried: LARGER, transform: { machineType: "e2-highmem-8" } }],
    [
      "a transform sets more than Google shows",
      { tried: LARGER, transform: { ...UNSEEN, bootDiskSizeGb: 30 } },
    ],
    ["a transform sets another image", { tried: LARGER, vm: NEW_IMAGE }],
    ["a transform sets the boot disk's size", { tried: LARGER, transform: { bootDiskSizeGb: 30 } }],
  ])("warns although no property differs, because %s", (_, history) => {
    for (const isStopped of [true, false]) {
      const { warnings } = planAfter({ ...history, isStopped });
      expect(warnings).toEqual([expect.stringMatching(/^controller-1: .* If .*`pulumi up --refresh`/)]);
      expect(warnings[0]).not.toContain("instead of");
      expect(warnings[0]?.includes(MAY_STAY_DOWN)).toBe(isStopped);
    }
  });

  test("warns although another change of the VMs is pending", () => {
    expect(planAfter({ tried: LARGER, shown: LARGER }, { dataDiskSizeGb: "100" }).warnings).toHaveLength(1);
  });

  test("names only the property that this run does not change itself", () => {
    const shown = { ...LARGER, serviceAccount: { email: OTHER_ACCOUNT, scopes } };
    const history = { tried: { ...LARGER, serviceAccountEmail: OTHER_ACCOUNT }, shown };
    expect(planAfter(history, { machineType: "e2-standard-8" }).warnings).toEqual([
      expect.stringContaining(`its VM has serviceAccount "${OTHER_ACCOUNT}" instead of "${email}".`),
    ]);
  });

  test("names a property that no setting controls", () => {
    expect(planAfter({ tried: LARGER, shown: { enableDisplay: true } }).warnings).toEqual([
      expect.stringContaining('its VM has enableDisplay "true" instead of "".'),
    ]);
  });

  test.each<HardwareProperties>([
    { minCpuPlatform: "Intel Skylake" },
    { serviceAccount: { email, scopes: ["cloud-platform"] } },
    { advancedMachineFeatures: { threadsPerCore: 1 } },
  ])("names the machine type beside a transform that sets %j", (transform) => {
    expect(planAfter({ tried: LARGER, shown: LARGER, transform, isStopped: true }).warnings).toEqual([
      expect.stringContaining('its VM has machineType "e2-standard-4" instead of "e2-standard-2".'),
    ]);
  });
});

test.each<[string, History, Raw]>([
  ["an ordinary change", {}, LARGER],
  ["an ordinary change of a stopped VM", { isStopped: true }, LARGER],
  ["an ordinary change beside a transform", { transform: { enableDisplay: true } }, LARGER],
  ["a change that a transform overrides", { transform: { machineType: "e2-highmem-8" } }, LARGER],
  ["a change that adopts what was done by hand", { shown: LARGER }, LARGER],
  ["a retry of the failed update", { tried: LARGER, shown: LARGER, isStopped: true }, LARGER],
  ["a resumed rollout", { tried: LARGER, shown: LARGER }, LARGER],
  [
    "a resumed rollout with a further change",
    { tried: LARGER, shown: LARGER },
    { ...LARGER, dataDiskSizeGb: "100" },
  ],
  [
    "a resumed rollout beside a transform",
    { tried: LARGER, shown: LARGER, transform: { enableDisplay: true } },
    LARGER,
  ],
  [
    "a resumed rollout with a further change, beside a transform",
    { tried: LARGER, shown: LARGER, transform: { enableDisplay: true } },
    { ...LARGER, dataDiskSizeGb: "100" },
  ],
  [
    "a rollout that goes on with a third type",
    { tried: LARGER, shown: LARGER },
    { machineType: "n2-standard-4" },
  ],
  [
    "a third type after a stockout",
    { tried: LARGER, shown: LARGER, isStopped: true },
    { machineType: "n2d-standard-4" },
  ],
  [
    "a third type beside a transform that sets more than Google shows",
    { tried: LARGER, shown: LARGER, transform: { ...UNSEEN, minCpuPlatform: "Intel Skylake" } },
    { machineType: "n2-standard-4" },
  ],
  ["a third type after a refusal", { tried: LARGER, isStopped: true }, { machineType: "e2-standard-8" }],
  ["a revert of a new image", { tried: NEW_IMAGE, vm: { ...NEW_IMAGE, instanceId: "new" } }, {}],
  ["a revert together with a new image", { tried: LARGER, shown: LARGER, vm: OLD_IMAGE }, NEW_IMAGE],
  ["a revert together with a new boot disk", { tried: LARGER, shown: LARGER }, { bootDiskSizeGb: "30" }],
  [
    "a revert together with new data disks",
    { tried: LARGER, shown: LARGER },
    { dataDiskType: "pd-balanced" },
  ],
  ["a revert of a new boot disk", { tried: { bootDiskSizeGb: "30" }, shown: { bootDiskSizeGb: 30 } }, {}],
  [
    "a revert of a new VM in another series",
    { tried: { machineType: "c3-standard-4" }, shown: { machineType: "c3-standard-4" } },
    {},
  ],
])("%s is not reported", (_, history, raw) => {
  const { warnings, changes } = planAfter(history, raw);
  expect([...warnings, ...changes.filter((line) => line.includes("--refresh"))]).toEqual([]);
});

test("a change by hand is reported during an unrelated change, without what a transform sets", () => {
  const history = { shown: LARGER, transform: { enableDisplay: true } };
  expect(planAfter(history, { dataDiskSizeGb: "100" }).controllers[1]).toMatchObject({
    drift: ["machineType"],
    expectsStop: true,
  });
});
