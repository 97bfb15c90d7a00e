import { type Controller, controllersOf } from "../../../../core/etcd/topology.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import {
  differingProperties,
  HARDWARE_INPUTS,
  hardwareHash,
  hardwareOf,
} from "../../../../core/plan/vmHardware.ts";
import { vmShape } from "../../../../core/plan/vmShape.ts";
import { SETTINGS } from "../../../../core/settings/index.ts";
import { HARDWARE, type Raw, runningCluster, settingsOf, withVm } from "./cases.ts";
import { CHANGES } from "./settingChanges.ts";

// These fail if a property of the VM has been added only in part: see docs/develop/add-a-setting.md.

/** The parts of `vmShape` that are not in `HARDWARE_INPUTS` under their own name, each with the reason. */
const NOT_HARDWARE: Readonly<Record<string, string>> = {
  name: "nobody can change it",
  zone: "the plan looks for the VM in every zone",
  canIpForward: "it changes while the VM runs",
  accessConfigs: "they change while the VM runs",
  scopes: "they are part of serviceAccount",
  serviceAccountEmail: "it is part of serviceAccount",
  "bootDisk.initializeParams.size": "it is bootDiskSizeGb",
  "bootDisk.initializeParams.image": "nobody can change it on an existing disk",
  "bootDisk.initializeParams.type": "nobody can change it on an existing disk",
  "bootDisk.kmsKeySelfLink": "nobody can change it on an existing disk",
};

function shapeOf(raw: Raw) {
  const settings = settingsOf(raw);
  return vmShape(settings, controllersOf(settings)[1] as Controller);
}

function propertiesOf(raw: Raw): string[] {
  const { bootDisk, ...others } = shapeOf(raw);
  const { initializeParams, ...attachment } = bootDisk;
  return [
    ...Object.keys(others),
    ...Object.keys(attachment).map((name) => `bootDisk.${name}`),
    ...Object.keys(initializeParams).map((name) => `bootDisk.initializeParams.${name}`),
  ];
}

/** What Google shows of a VM that was created with these settings. */
function hardwareWith(raw: Raw) {
  const { scopes, serviceAccountEmail = HARDWARE.serviceAccount.email, ...shape } = shapeOf(raw);
  const bootDiskSizeGb = shape.bootDisk.initializeParams.size;
  return hardwareOf({ ...shape, serviceAccount: { email: serviceAccountEmail, scopes }, bootDiskSizeGb });
}

test("every property that a setting gives the VM is in HARDWARE_INPUTS of core/plan/vmHardware.ts", () => {
  const watched: readonly string[] = HARDWARE_INPUTS;
  const properties = new Set(Object.values(CHANGES).flatMap(({ to }) => propertiesOf(to)));
  expect([...properties].filter((name) => !watched.includes(name) && !(name in NOT_HARDWARE))).toEqual([]);
});

test("hardwareOf in core/plan/vmHardware.ts reads exactly the properties in HARDWARE_INPUTS, and the boot disk's size", () => {
  const read = new Set<string | symbol>();
  hardwareOf(new Proxy({}, { get: (_, name) => void read.add(name) }));
  expect(read).toEqual(new Set([...HARDWARE_INPUTS, "bootDiskSizeGb"]));
});

test("every setting that stops or replaces VMs is used in vmShape of core/plan/vmShape.ts", () => {
  const unused = Object.entries(CHANGES).filter(
    ([name, { from = {}, to }]) =>
      SETTINGS[name as keyof typeof CHANGES].effect === "vms" &&
      JSON.stringify(shapeOf(from)) === JSON.stringify(shapeOf(to)),
  );
  expect(unused.map(([name]) => name)).toEqual([]);
});

const HARDWARE_CHANGES = Object.entries(CHANGES).flatMap(([name, { from = {}, to }]) => {
  const [before, after] = [hardwareWith(from), hardwareWith(to)];
  const changed = new Set([...differingProperties(before, after), ...differingProperties(after, before)]);
  return changed.size > 0 ? [{ name, from, to, changed: [...changed] }] : [];
});

test.each(HARDWARE_CHANGES)(
  "the plan sees it if what $name sets is done or undone by hand",
  ({ from, to, changed }) => {
    for (const [deployed, byHand] of [
      [from, to],
      [to, from],
    ] as const) {
      const observed = withVm(runningCluster(deployed), 1, { hardware: hardwareWith(byHand) });
      const applied = {
        instanceId: "controller-1",
        project: "p",
        hardware: hardwareHash(hardwareWith(deployed)),
      };
      const last = { ...observed.last, vms: { ...observed.last.vms, "controller-1": applied } };
      expect(planOf({ ...observed, last }, settingsOf(deployed)).controllers[1]).toMatchObject({
        drift: changed,
        expectsStop: true,
      });
    }
  },
);

test("a new property changes a VM's recorded hash only once it is set", () => {
  const hardware = hardwareOf(HARDWARE);
  expect(hardwareHash({ ...hardware, newProperty: "" })).toBe(hardwareHash(hardware));
  expect(hardwareHash({ ...hardware, newProperty: "set" })).not.toBe(hardwareHash(hardware));
});
