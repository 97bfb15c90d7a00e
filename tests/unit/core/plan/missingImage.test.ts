import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { hardwareOf } from "../../../../core/plan/vmHardware.ts";
import { type Raw, runningCluster, settingsOf, withControllers, withVm } from "./cases.ts";

const IMAGE = "projects/debian-cloud/global/images/debian-12-bookworm-v20261111";
const MISSING = 'image: got "x"; Error 404';
const LARGER = { machineType: "e2-standard-4" };

/** A running cluster whose image family has been removed. */
function withoutImage(raw: Raw = {}) {
  const observed = { ...runningCluster(raw), missingImage: MISSING };
  return Object.keys(observed.controllers).reduce(
    (all, _, index) => withVm(all, index, { image: IMAGE }),
    observed,
  );
}

const refusals = (observed: Observed, raw: Raw) => planOf(observed, settingsOf(raw)).refusals;

test.each<Raw>([
  {},
  LARGER,
  { machineType: "n2d-standard-4" },
  { dataDiskSizeGb: "100" },
  { backupBucket: "backups" },
  { canIpForward: "false" },
])("%j keeps every VM, so it only gets the warning", (raw) => {
  expect(planOf(withoutImage(), settingsOf(raw))).toMatchObject({
    refusals: [],
    warnings: [expect.stringContaining("does not exist in Google Cloud any more")],
  });
});

test("a VM that a stockout has left stopped can switch to another type", () => {
  const hardware = hardwareOf({ ...LARGER, bootDiskSizeGb: 20 });
  const observed = withVm(withoutImage(), 1, { isStopped: true, fingerprint: "0", hardware });
  expect(refusals(observed, { machineType: "n2d-standard-4" })).toEqual([]);
});

const grownByHand = withVm(withoutImage(), 1, {
  hardware: hardwareOf({ machineType: "e2-standard-2", bootDiskSizeGb: 30 }),
});
const ONE_MEMBER = { controllerCount: "1", etcdVersion: "3.5.33" };

test.each<[string, Observed, Raw]>([
  ["another lineage", withoutImage(), { machineType: "c3-standard-4" }],
  [
    "another lineage that only a refresh would adopt",
    withVm(withoutImage(ONE_MEMBER), 0, {
      hardware: hardwareOf({ machineType: "c3-standard-8", bootDiskSizeGb: 20 }),
    }),
    { ...ONE_MEMBER, machineType: "c3-standard-4" },
  ],
  ["another boot disk size", withoutImage(), { bootDiskSizeGb: "30" }],
  ["another image", withoutImage(), { image: "projects/debian-cloud/global/images/family/debian-12-x" }],
  ["other data disks", withoutImage(), { dataDiskType: "pd-balanced" }],
  ["more members", withoutImage(), { controllerCount: "5" }],
  ["a lost VM", withControllers(withoutImage(), { "controller-1": { vm: undefined } }), {}],
  ["a lost data disk", withControllers(withoutImage(), { "controller-1": { disk: undefined } }), LARGER],
  ["a boot disk that was grown by hand", grownByHand, LARGER],
  [
    "a boot disk size that only a refresh would adopt",
    withVm(withoutImage(ONE_MEMBER), 0, {
      hardware: hardwareOf({ machineType: "e2-standard-2", bootDiskSizeGb: 30 }),
    }),
    { ...ONE_MEMBER, bootDiskSizeGb: "30" },
  ],
  ["a VM with another image", withVm(withoutImage(), 1, { image: IMAGE.replace("12", "13") }), LARGER],
  ["a VM whose image Google does not show", withVm(withoutImage(), 1, { image: undefined }), LARGER],
  ["a stack without outputs", { ...withoutImage(), last: undefined }, LARGER],
  ["Local SSDs", withoutImage({ machineType: "c3-standard-4-lssd" }), { machineType: "c3-standard-4" }],
])("a run is refused for %s, which may need the image", (_, observed, raw) => {
  expect(refusals(observed, raw).join()).toContain(MISSING);
});

test("another failed lookup still refuses a change that keeps the VMs", () => {
  const observed = { ...withoutImage(), lookupProblems: ["machineType: no such type"] };
  expect(refusals(observed, LARGER)).toEqual([
    expect.stringMatching(/touched:\n {2}- machineType: no such type$/),
  ]);
});

describe("once a VM is lost too, the first refusal names the steps that work", () => {
  function withLostVm(isProtected: boolean): Observed {
    const running = [0, 2].reduce((all, index) => withVm(all, index, { isProtected }), withoutImage());
    return withControllers(running, { "controller-1": { vm: undefined } });
  }
  const NEW_IMAGE = { image: "projects/debian-cloud/global/images/family/debian-13" };

  test("for protected VMs", () => {
    const [refusal, ...others] = refusals(withLostVm(true), {});
    expect([refusal?.split("\n").slice(1), others]).toEqual([
      [
        `  - ${MISSING}`,
        expect.stringMatching(/^To recreate controller-1, set image to one .* deletionProtection to false/),
        expect.stringMatching(
          /^ {2}gcloud compute instances update controller-0 .* --no-deletion-protection$/,
        ),
        expect.stringMatching(
          /^ {2}gcloud compute instances update controller-2 .* --no-deletion-protection$/,
        ),
        expect.stringMatching(/^ {2}pulumi up --refresh/),
        expect.stringMatching(/keeps their data disks\. Turn the protection back on afterwards\.$/),
      ],
      [],
    ]);
    const followed = { ...withLostVm(false), missingImage: undefined };
    expect(refusals(followed, { ...NEW_IMAGE, deletionProtection: "false" })).toEqual([]);
  });

  test("for VMs without protection", () => {
    const text = refusals(withLostVm(false), { deletionProtection: "false" }).join();
    expect(text).toMatch(/set image to one that exists, and run:\n {2}pulumi up --refresh/);
    expect(text).not.toMatch(/protection/i);
  });

  test("but not for a new image that is misspelt", () => {
    expect(refusals(withLostVm(false), NEW_IMAGE).join()).not.toContain("To recreate");
  });
});
