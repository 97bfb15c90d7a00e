import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { hardwareHash } from "../../../../core/plan/vmHardware.ts";
import { type Raw, runningCluster, settingsOf, withControllers, withVm } from "./cases.ts";

// settings.test.ts changes every setting of a protected cluster. These are the cases in which the VMs differ.

const ON = { deletionProtection: "true" };
const ALL = "controller-0, controller-1, controller-2";
const IMAGES = "projects/debian-cloud/global/images";
const BOOKWORM = `${IMAGES}/debian-12-bookworm-v20261111`;
const BACKUP = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

function refusal(observed: Observed, raw: Raw): string {
  const { refusals } = planOf(observed, settingsOf({ ...ON, ...raw }));
  return refusals.find((text) => text.startsWith("deletionProtection: ")) ?? "";
}
const causes = (observed: Observed, raw: Raw) => refusal(observed, raw).match(/(?<=^ {2}- ).*/gm) ?? [];

function withVms(changed: Parameters<typeof withVm>[2], indices = [0, 1, 2], cluster = runningCluster(ON)) {
  return indices.reduce((observed, index) => withVm(observed, index, changed), cluster);
}
const GROWN = { hardware: { machineType: "e2-standard-2", bootDiskSizeGb: "30" } };

function shrinking(five = runningCluster({ ...ON, controllerCount: "5" })): Observed {
  const all = Object.entries(five.controllers);
  return {
    ...five,
    controllers: Object.fromEntries(all.slice(0, 3)),
    leaving: Object.fromEntries(all.slice(3)),
  };
}

test("the refusal names the setting, its value, the VMs and the way out", () => {
  expect(refusal(runningCluster(ON), { bootDiskSizeGb: "30" }).split("\n")).toEqual([
    expect.stringMatching(/^deletionProtection: /),
    `  - bootDiskSizeGb: got 30, which replaces ${ALL}`,
    expect.stringMatching(
      /to false in a run of its own.* make the change.* back on once that run has succeeded/,
    ),
    expect.stringContaining("replace-member.md#deletion-protection"),
  ]);
});

describe.each(["true", "false"])(
  "with deletionProtection set to %s in the same run",
  (deletionProtection) => {
    test.each([
      ["bootDiskSizeGb", "30"],
      ["bootDiskSizeGb", "15"],
      ["machineType", "c3-standard-4"],
      ["dataDiskSizeGb", "20"],
    ])("%s %s is refused", (name, value) => {
      expect(causes(runningCluster(ON), { deletionProtection, [name]: value })).toEqual([
        expect.stringMatching(`^${name}: got "?${value}"?, which replaces ${ALL}$`),
      ]);
    });

    test("shrinking is refused", () => {
      expect(causes(shrinking(), { deletionProtection })).toEqual([
        "controllerCount: got 3, which deletes controller-3, controller-4",
      ]);
    });

    test("VMs that Google does not protect can be replaced and deleted", () => {
      const five = withVms(
        { isProtected: false },
        [0, 1, 2, 3, 4],
        runningCluster({ ...ON, controllerCount: "5" }),
      );
      expect(causes(shrinking(five), { deletionProtection, bootDiskSizeGb: "30" })).toEqual([]);
    });
  },
);

test("acceptDataLoss does not get past the protection", () => {
  const change = { dataDiskType: "pd-balanced" };
  const { refusals } = planOf(runningCluster(ON), settingsOf({ ...ON, ...change }));
  const [, acceptDataLoss = ""] = /acceptDataLoss (\w{16})/.exec(refusals.join()) ?? [];
  expect(planOf(runningCluster(ON), settingsOf({ ...ON, ...change, acceptDataLoss })).refusals).toEqual([
    expect.stringMatching(/^deletionProtection: /),
  ]);
});

test("only the VMs that move to another zone are named", () => {
  expect(causes(runningCluster(ON), { zones: '["us-west1-a","us-west1-b"]' })).toEqual([
    expect.stringMatching(/^zones: .* replaces controller-2$/),
  ]);
});

test("a VM that was protected by hand counts, even while it is stopped", () => {
  const observed = withVm(runningCluster(), 1, { isProtected: true, isStopped: true });
  expect(causes(observed, { deletionProtection: "false", bootDiskSizeGb: "30" })).toEqual([
    "bootDiskSizeGb: got 30, which replaces controller-1",
  ]);
});

test("a lost VM does not count, whether it stays or leaves", () => {
  const lost = { "controller-0": { vm: undefined }, "controller-4": { vm: undefined } };
  const five = withControllers(runningCluster({ ...ON, controllerCount: "5" }), lost);
  expect(causes(five, { controllerCount: "5" })).toEqual([]);
  expect(causes(shrinking(five), { bootDiskSizeGb: "30" })).toEqual([
    "bootDiskSizeGb: got 30, which replaces controller-1, controller-2",
    "controllerCount: got 3, which deletes controller-3",
  ]);
});

describe("with boot disks that were grown by hand", () => {
  test.each<[string, Raw]>([
    ["a run without changes", {}],
    ["a change that only stops the VMs", { machineType: "n2-standard-4" }],
    ["a restore, which changes the VMs' scopes", { restoreFrom: BACKUP }],
    ["adopting the new size", { bootDiskSizeGb: "30" }],
  ])("%s is not refused", (_what, raw) => {
    expect(causes(withVms(GROWN), raw)).toEqual([]);
  });

  test("a VM that has another size than the new one is refused", () => {
    expect(causes(withVms(GROWN, [0, 1]), { bootDiskSizeGb: "30" })).toEqual([
      "bootDiskSizeGb: got 30, which replaces controller-2",
    ]);
    expect(causes(withVms(GROWN), { bootDiskSizeGb: "40" })).toHaveLength(1);
  });
});

test("a data disk that was grown by hand is only drift", () => {
  const disk = { zone: "us-west1-a", type: "pd-ssd", sizeGb: 200, kmsKey: "" };
  const observed = withControllers(runningCluster(ON), { "controller-0": { disk } });
  expect(causes(observed, { machineType: "n2-standard-4" })).toEqual([]);
});

test("a setting that a transform overrides is not refused", () => {
  const cluster = withVms(GROWN);
  const applied = { instanceId: "1", project: "p", hardware: hardwareHash(GROWN.hardware) };
  const vms = Object.fromEntries(Object.keys(cluster.controllers).map((name) => [name, applied]));
  expect(causes({ ...cluster, last: { ...cluster.last, vms } }, { bootDiskSizeGb: "40" })).toEqual([]);
  const custom = withVms({ image: "projects/p/global/images/hardened" });
  expect(causes(custom, { image: `${IMAGES}/family/debian-13` })).toEqual([]);
});

test.each<Raw>([{ bootDiskSizeGb: "30" }, { image: `${IMAGES}/family/debian-13` }])(
  "a failed run that made the change %j and protected the first VM can be continued",
  (change) => {
    const replaced = runningCluster({ ...ON, ...change }).controllers["controller-0"] ?? {};
    const observed = withControllers(runningCluster(), { "controller-0": replaced });
    expect(causes(observed, change)).toEqual([]);
    expect(causes(observed, { ...change, machineType: "n2-standard-4" })).toEqual([]);
  },
);

const UBUNTU = "projects/ubuntu-os-cloud/global/images";
const NOBLE = `${UBUNTU}/ubuntu-2404-noble-amd64-v20261105`;
test.each([
  [`${IMAGES}/family/debian-12`, BOOKWORM, BOOKWORM, 0],
  [BOOKWORM, `${IMAGES}/family/debian-12`, BOOKWORM, 0],
  [NOBLE, `${UBUNTU}/family/ubuntu-2404-lts-amd64`, NOBLE, 0],
  [`${IMAGES}/family/debian-12`, BOOKWORM, undefined, 0],
  [`${IMAGES}/family/debian-12`, `${IMAGES}/debian-12-bookworm-v20261209`, BOOKWORM, 1],
  [BOOKWORM, `${IMAGES}/family/debian-13`, BOOKWORM, 1],
  [NOBLE, `${UBUNTU}/family/ubuntu-minimal-2404-lts-amd64`, NOBLE, 1],
])("going from %s to %s on VMs that have %s gives %d refusals", (from, to, image, count) => {
  const observed = withVms({ image }, [0, 1, 2], runningCluster({ ...ON, image: from }));
  expect(causes(observed, { image: to })).toHaveLength(count);
});

describe("after a first run that failed", () => {
  const withoutOutputs = (observed: Observed) => ({ ...observed, last: undefined });

  test("smaller disks are refused", () => {
    expect(causes(withoutOutputs(runningCluster(ON)), { dataDiskSizeGb: "20" })).toEqual([
      `dataDiskSizeGb: got 20, which replaces ${ALL}`,
    ]);
  });

  test("the way out does not need a run that succeeds with the old settings", () => {
    const text = refusal(withoutOutputs(runningCluster(ON)), { zones: '["us-west1-a","us-west1-b"]' });
    expect(text).not.toContain("in a run of its own");
    expect(text.match(/^ {2}\w.*/gm)).toEqual([
      expect.stringMatching(/gcloud .* update controller-2 .* --zone=us-west1-c --no-deletion-protection$/),
      "  pulumi state unprotect --all",
      "  pulumi up --refresh",
    ]);
  });

  describe("and left a data disk without its VM", () => {
    const stockout = withoutOutputs(
      withControllers(runningCluster(ON), { "controller-2": { vm: undefined } }),
    );
    const refusals = (raw: Raw) =>
      planOf(stockout, settingsOf({ ...ON, zones: '["us-west1-a","us-west1-b"]', ...raw })).refusals.join(
        "\n",
      );

    test("the refusal to replace that disk also says how to unprotect it", () => {
      expect(refusals({})).toMatch(
        /acceptDataLoss \w{16}\n.*controller-2.*\n {2}pulumi state unprotect --all$/,
      );
      expect(refusals({ deletionProtection: "false" })).not.toContain("unprotect");
    });

    test("consent is enough for the plan, which cannot see whether that has been done", () => {
      const [, acceptDataLoss = ""] = /acceptDataLoss (\w{16})/.exec(refusals({})) ?? [];
      expect(refusals({ acceptDataLoss })).toBe("");
    });
  });

  test("drift, and another stack's VMs, are not", () => {
    expect(causes(withoutOutputs(withVms(GROWN)), { machineType: "n2-standard-4" })).toEqual([]);
    expect(causes(withoutOutputs(withVms({ isOfAnotherStack: true })), { bootDiskSizeGb: "30" })).toEqual([]);
  });
});

describe("in a restore", () => {
  const image = `${IMAGES}/family/debian-13`;

  test("the way out is to revert the change, not to replace every VM", () => {
    const text = refusal(runningCluster(ON), { restoreFrom: BACKUP, bootDiskSizeGb: "30" });
    expect(text).toMatch(/bootDiskSizeGb: got 30.*Revert .* or check out the deployed commit/s);
    expect(text).not.toMatch(/to false|gcloud/);
  });

  test("a new image also gets the steps for a deployed image that no longer exists", () => {
    const lost = withControllers(runningCluster(ON), { "controller-0": { vm: undefined } });
    const text = refusal(lost, { restoreFrom: BACKUP, image });
    expect(text).toMatch(/Revert .*image no longer exists.*deletionProtection to false/s);
    expect(text.match(/gcloud .*/g)).toEqual([
      expect.stringMatching(
        / update controller-1 --project=\S+ --zone=us-west1-\w --no-deletion-protection$/,
      ),
      expect.stringMatching(/ update controller-2 /),
    ]);
  });

  test("a restoreFrom that has been restored does not change the advice", () => {
    const cluster = runningCluster({ ...ON, restoreFrom: BACKUP });
    const restored = { ...cluster, last: { ...cluster.last, restoredBackups: [BACKUP] } };
    expect(refusal(restored, { restoreFrom: BACKUP, image })).toContain("in a run of its own");
  });
});
