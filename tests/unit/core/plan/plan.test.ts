import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { declaredSettings } from "../../../../core/plan/changes.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { parseSettings } from "../settings/parsed.ts";
import { halfDone, NOTHING, type Raw, runningCluster, settingsOf, withControllers, withVm } from "./cases.ts";

test("all refusals are reported together", () => {
  const settings = settingsOf({ networkName: "a", subnetName: "b", subnetCidr: "10.0.0.0/24" });
  const observed = { ...halfDone(), lookupProblems: ['image: got "x"; there is none'] };
  expect(
    planOf(observed, settings)
      .refusals.join("\n")
      .match(/^ {2}- \w+/gm),
  ).toEqual(["  - networkName", "  - subnetName", "  - subnetCidr", "  - image"]);
});

test.each([
  ["grow around its addresses", "10.240.0.0/23", 0],
  ["shrink", "10.240.0.0/25", 1],
  ["grow so that its first address is another", "10.224.0.0/11", 1],
])("a subnet that is to %s: %s", (_what, subnetCidr, refusals) => {
  expect(planOf(runningCluster(), settingsOf({ subnetCidr })).refusals).toHaveLength(refusals);
});

describe("a subnet that was widened by hand", () => {
  const warnings = (subnetRange: string | undefined, raw: Raw = {}, last: Raw = {}) =>
    planOf({ ...runningCluster(last), subnetRange }, settingsOf(raw)).warnings;

  test("gets a warning with the value to set", () => {
    expect(warnings("10.240.0.0/23")).toEqual([
      expect.stringMatching(/the subnet is now 10.240.0.0\/23.*set subnetCidr to 10.240.0.0\/23/),
    ]);
  });

  test("is not advised as a value if the plan would refuse it", () => {
    const upperHalf = { subnetCidr: "10.240.1.0/24" };
    expect(warnings("10.240.0.0/23", upperHalf, upperHalf)).toEqual([
      expect.stringMatching(/would move the controllers' addresses.*Create a new stack/),
    ]);
  });

  test("gets no warning once the settings have that range or a wider one, or if its range is unknown", () => {
    expect(warnings("10.240.0.0/23", { subnetCidr: "10.240.0.0/23" })).toEqual([]);
    expect(warnings("10.240.0.0/23", { subnetCidr: "10.240.0.0/22" })).toEqual([]);
    expect(warnings(undefined)).toEqual([]);
  });
});

test("if the last run did not record the subnet range, the members' addresses are checked instead", () => {
  const observed = runningCluster();
  const { subnetCidr: _, ...known } = observed.last.settings;
  const refused = planOf(
    { ...observed, last: { ...observed.last, settings: known } },
    settingsOf({ subnetCidr: "10.241.0.0/24" }),
  ).refusals;
  expect(refused[0]).toContain("set it back to the range whose tenth address is 10.240.0.10");
});

test("the plan lists each changed setting with both values and its effect", () => {
  const lines = planOf(
    runningCluster(),
    settingsOf({ quotaBackendBytes: "4294967296", machineType: "n2-standard-2" }),
  );
  expect(lines.changes).toEqual([
    expect.stringMatching(
      /^machineType "e2-standard-2" → "n2-standard-2": VMs are stopped or replaced one at a time/,
    ),
    "quotaBackendBytes 2 GiB → 4 GiB: rolling restart",
    "VMs and data disks change in this order: controller-0, controller-1, controller-2",
  ]);
  expect(planOf(NOTHING, settingsOf({ quotaBackendBytes: "4294967296" })).changes).toEqual([]);
  expect(planOf(runningCluster(), settingsOf()).changes).toEqual([]);
});

test("the plan lists the data disks that are replaced", () => {
  const settings = settingsOf({ dataDiskSizeGb: "20" });
  const [, , , ...disks] = planOf(runningCluster(), settings).changes;
  expect(disks).toHaveLength(3);
  expect(disks[0]).toBe(
    "controller-0: pd-ssd of 50 GB in us-west1-a, would be pd-ssd of 20 GB in us-west1-a: replaced, and its data deleted, as acceptDataLoss allows",
  );
});

test("the plan lists VMs that differ from the settings, even if no setting changed", () => {
  expect(planOf(halfDone(), settingsOf()).changes).toEqual([
    "VMs and data disks change in this order: controller-1",
    "controller-1: its VM is stopped, and will be started",
  ]);
});

test("a stopped VM comes first in the order, unless its data disk would be replaced", () => {
  const observed = withVm(runningCluster(), 1, { isStopped: true });
  const order = (raw: Raw) =>
    planOf(observed, settingsOf(raw))
      .changes.find((line) => line.includes("in this order"))
      ?.match(/\d/g);
  expect(order({ machineType: "n2-standard-2" })).toEqual(["1", "0", "2"]);
  expect(order({ dataDiskSizeGb: "20" })).toEqual(["0", "1", "2"]);
});

describe("after a run has started a stopped VM", () => {
  const { last, ...rest } = runningCluster();
  const started = { instanceId: "controller-2", project: "p", hardware: "", wasStarted: true };
  const observed = { ...rest, last: { ...last, vms: { ...last.vms, "controller-2": started } } };

  test("the plan says why Pulumi updates that VM again", () => {
    expect(planOf(observed, settingsOf()).changes).toEqual([
      "controller-2: the desiredStatus that started its VM in the last run is removed, which restarts nothing",
    ]);
  });

  test.each([
    ["has stopped again", withVm(observed, 2, { isStopped: true })],
    ["has been replaced since", withVm(observed, 2, { instanceId: "another" })],
    ["is gone", withControllers(observed, { "controller-2": { vm: undefined } })],
  ])("the plan does not say so if the VM %s", (_what, now) => {
    expect(planOf(now, settingsOf()).changes.join()).not.toContain("desiredStatus");
  });
});

test("the settings recorded for the next run contain no password", () => {
  const { settings } = parseSettings({ etcdDownloadBaseUrl: "https://me:secret@mirror.example/etcd" });
  expect(declaredSettings(settings).etcdDownloadBaseUrl).toBe("https://mirror.example/etcd");
});

test("a release that can lose writes is refused for a single member, unless the cluster already has only one", () => {
  const single = (etcdVersion: string) => ({ controllerCount: "1", etcdVersion });
  const problem =
    'etcdVersion: got "3.5.4"; a single member can lose acknowledged writes on this version: use 3.5.5 or later, or set controllerCount to 3';
  expect(planOf(NOTHING, settingsOf(single("3.5.4"))).refusals).toEqual([problem]);
  expect(planOf(NOTHING, settingsOf(single("3.5.5"))).refusals).toEqual([]);
  expect(
    planOf(runningCluster({ etcdVersion: "3.5.4" }), settingsOf(single("3.5.4"))).refusals.join(),
  ).toContain(problem);
  expect(planOf(runningCluster(single("3.5.4")), settingsOf(single("3.5.4"))).refusals).toEqual([]);
});

test.each<[string, Raw, Raw, string]>([
  [
    "a skipped minor",
    { etcdVersion: "3.4.27" },
    { etcdVersion: "3.6.14" },
    `minor versions cannot be skipped; set it to ${recommendedRelease(5)} first`,
  ],
  [
    "a minor from too old a patch",
    { etcdVersion: "3.5.20" },
    { etcdVersion: "3.6.14" },
    `every member must run 3.5.32 or later before 3.6; set it to ${recommendedRelease(5)} first`,
  ],
  [
    "a way back that etcd does not have",
    { etcdVersion: "3.5.33" },
    { etcdVersion: "3.4.27" },
    "etcd cannot be downgraded from 3.5; keep the current version",
  ],
  [
    "a way back to too old a patch",
    { etcdVersion: "3.6.14" },
    { etcdVersion: "3.5.20" },
    `from 3.6, etcd can only be downgraded to 3.5.32 or later; set it to ${recommendedRelease(5)}`,
  ],
  [
    "a CA swapped at once",
    {},
    { caTrusted: "[2]", caActive: "2" },
    "the next step is caTrusted [1,2] and caActive 1",
  ],
  [
    "a CA that signs too early",
    {},
    { caTrusted: "[1,2]", caActive: "2" },
    "the next step is caTrusted [1,2] and caActive 1",
  ],
  [
    "a CA dropped too early",
    { caTrusted: "[1,2]" },
    { caTrusted: "[2]", caActive: "2" },
    "the next step is caTrusted [1,2] and caActive 2",
  ],
  [
    "four members that leave at once",
    { controllerCount: "5", etcdVersion: "3.5.33" },
    { controllerCount: "1", etcdVersion: "3.5.33" },
    "at most two can be removed in one run; set it to 3 first",
  ],
])("%s is refused, with the next step", (_what, from, to, step) => {
  expect(planOf(runningCluster(from), settingsOf(to)).refusals).toEqual([expect.stringContaining(step)]);
});

test.each<[string, Raw, Raw]>([
  ["another patch, either way", { etcdVersion: "3.5.33" }, { etcdVersion: "3.5.32" }],
  ["a minor back, where etcd has a way", { etcdVersion: "3.6.14" }, { etcdVersion: "3.5.33" }],
  ["the last step of a rotation", { caTrusted: "[1,2]", caActive: "2" }, { caTrusted: "[2]", caActive: "2" }],
  ["two members that leave", { controllerCount: "5" }, {}],
])("%s is allowed in one run", (_what, from, to) => {
  expect(planOf(runningCluster(from), settingsOf(to)).refusals).toEqual([]);
});

test("the network cannot be renamed while a failed first up has left VMs in it", () => {
  const { last: _, ...observed } = runningCluster();
  const left: Observed = {
    ...withControllers(NOTHING, { "controller-0": observed.controllers["controller-0"] ?? {} }),
  };
  expect(planOf(left, settingsOf()).refusals).toEqual([]);
  expect(planOf(left, settingsOf({ networkName: "other" })).refusals).toEqual([
    expect.stringContaining("controller-0 is in kubernetes-the-hard-way and kubernetes; set them back"),
  ]);
});

test("a new stack is refused before it creates anything if its names are in use", () => {
  const vm = runningCluster().controllers["controller-2"]?.vm;
  const observed = withControllers(NOTHING, {
    "controller-2": { vm: vm && { ...vm, fingerprint: undefined } },
  });
  expect(planOf({ ...observed, isNetworkTaken: true }, settingsOf()).refusals).toEqual([
    expect.stringContaining(
      "\n  - the network kubernetes-the-hard-way\n  - the VM controller-2\nTo keep them, set namePrefix",
    ),
  ]);
});

test("a suspended VM is refused with the command to resume it, because Google Cloud cannot start it", () => {
  const vm = runningCluster().controllers["controller-1"]?.vm;
  const observed = withControllers(runningCluster(), {
    "controller-1": { vm: vm && { ...vm, isStopped: true, isSuspended: true } },
  });
  expect(planOf(observed, settingsOf()).refusals).toEqual([
    "controller-1: its VM is suspended; run `gcloud compute instances resume controller-1 --zone=us-west1-b --project=p`",
  ]);
});

test("a stopped VM is started, and the plan says so", () => {
  const vm = runningCluster().controllers["controller-1"]?.vm;
  const observed = withControllers(runningCluster(), {
    "controller-1": { vm: vm && { ...vm, isStopped: true } },
  });
  expect(planOf(observed, settingsOf())).toMatchObject({
    changes: ["controller-1: its VM is stopped, and will be started"],
  });
});

test("an unknown value is allowed for a new cluster, and refused for an existing one", () => {
  const refusals = (observed: Observed) =>
    planOf({ ...observed, unknown: ["diskKmsKey"] }, settingsOf()).refusals;
  expect(refusals(NOTHING)).toEqual([]);
  expect(refusals(runningCluster())).toEqual([expect.stringMatching(/^diskKmsKey: its value is unknown/)]);
});

describe.each(["1", "3"])("in a stack of %s without outputs, replacing the data disks", (controllerCount) => {
  const deployed = { controllerCount, etcdVersion: "3.5.33" };
  const changed = { ...deployed, dataDiskType: "pd-balanced" };
  const running = { ...runningCluster(deployed), last: undefined };
  const noVms = Object.keys(running.controllers).map((name) => [name, { vm: undefined }]);
  const onlyDisks = withControllers(running, Object.fromEntries(noVms));

  test.each([
    ["their VMs run", running],
    ["their VMs are gone", onlyDisks],
  ])("needs consent if %s, because the members may have served", (_, observed) => {
    expect(planOf(observed, settingsOf(changed)).refusals).toEqual([
      expect.stringMatching(/all of the cluster's data.*empty leftovers of a failed first.*acceptDataLoss/s),
    ]);
  });

  test("goes ahead with that consent, and says what it deletes", () => {
    const [refusal = ""] = planOf(onlyDisks, settingsOf(changed)).refusals;
    const acceptDataLoss = /acceptDataLoss (\w{16})/.exec(refusal)?.[1] ?? "";
    const { refusals, changes } = planOf(onlyDisks, settingsOf({ ...changed, acceptDataLoss }));
    expect(refusals).toEqual([]);
    expect(changes).toContainEqual(expect.stringMatching(/^controller-0: .*its data deleted/));
  });

  test("is not offered for the disks of another stack", () => {
    const foreign = withVm(running, 0, { isOfAnotherStack: true });
    expect(planOf(foreign, settingsOf(changed)).refusals).toEqual([expect.stringContaining("namePrefix")]);
  });
});

describe("changing controllerCount while data disks are replaced", () => {
  const refusals = (was: string, controllerCount: string) => {
    const observed = runningCluster({ etcdVersion: "3.5.33", controllerCount: was });
    const settings = settingsOf({ etcdVersion: "3.5.33", controllerCount, dataDiskType: "pd-balanced" });
    return planOf(observed, settings).refusals.join();
  };

  test.each([
    ["1", "3", "first add the members"],
    ["3", "1", "first replace the disks with controllerCount 3"],
  ])("is refused from %s to %s", (was, now, step) => {
    expect(refusals(was, now)).toContain(
      `controller-0, which would have no member to copy the data from; ${step}`,
    );
  });

  test.each([
    ["3", "5"],
    ["5", "3"],
  ])("only needs consent from %s to %s", (was, now) => {
    expect(refusals(was, now)).toMatch(/^this change replaces data disks/);
  });
});

test("a failed lookup blocks only a run that creates or changes a VM", () => {
  const observed = { ...runningCluster(), lookupProblems: ['image: got "x"; there is none'] };
  const refused = [expect.stringContaining("there is none")];
  expect(planOf(observed, settingsOf()).refusals).toEqual([]);
  expect(planOf(observed, settingsOf({ machineType: "e2-standard-4" })).refusals).toEqual(refused);
  const oneLost = withControllers(observed, { "controller-1": { vm: undefined } });
  expect(planOf(oneLost, settingsOf()).refusals).toEqual(refused);
});

test("the CA's key must be kept, unless all members start afresh", () => {
  const restoreFrom = "gs://my-backups/20260131T120000Z-controller-0-3.4.10.db";
  expect(planOf(runningCluster(), settingsOf()).signingCa).toBe(1);
  expect(planOf(runningCluster(), settingsOf({ restoreFrom })).signingCa).toBeUndefined();
  expect(planOf({ ...NOTHING, last: runningCluster().last }, settingsOf()).signingCa).toBeUndefined();
});

test("a leftover disk of an earlier generation does not make the cluster count as new", () => {
  const observed = runningCluster();
  const last = { ...observed.last, generation: 1 };
  const plan = planOf({ ...observed, last, diskGenerations: [1, 0, 1] }, settingsOf());
  expect(plan).toMatchObject({ generation: 1, isFounded: true });
});
