import { withBackup } from "../../../../core/etcd/backup.ts";
import { declareControllers } from "../../../../core/etcd/topology.ts";
import { declaredSettings } from "../../../../core/plan/changes.ts";
import type { LastRun } from "../../../../core/plan/lastRun.ts";
import type { Observed, ObservedController, ObservedVm } from "../../../../core/plan/observed.ts";
import { hardwareOf } from "../../../../core/plan/vmHardware.ts";
import { declaredDisk, vmFingerprint } from "../../../../core/plan/vmShape.ts";
import { parseSettings } from "../settings/parsed.ts";

export type Raw = Readonly<Record<string, string>>;

/** As in dev, deletion protection is off unless `raw` turns it on. It would refuse many changes before any other check. */
export const settingsOf = (raw: Raw = {}) => parseSettings({ deletionProtection: "false", ...raw }).settings;

/** The properties of a VM with the default settings. */
export const HARDWARE = {
  machineType: "e2-standard-2",
  serviceAccount: {
    email: "etcd-controller@p.iam.gserviceaccount.com",
    scopes: ["logging", "monitoring"].map((api) => `https://www.googleapis.com/auth/${api}.write`),
  },
};

/** The observed state of a running cluster with these settings. */
export function runningCluster(raw: Raw = {}): Observed & { last: LastRun } {
  const settings = settingsOf(raw);
  const controllers = declareControllers(settings.controllerCount, settings.zones);
  const each = <T>(of: (controller: (typeof controllers)[number]) => T) =>
    Object.fromEntries(controllers.map((controller) => [controller.name, of(controller)]));
  return {
    last: {
      settings: declaredSettings(settings),
      addresses: controllers.map(({ ip }) => ip),
      disks: each((controller) => declaredDisk(settings, controller)),
      generation: 0,
      restoredBackups: withBackup([], settings.restoreFrom),
      vms: each(({ name }) => ({ instanceId: name, project: "p", hardware: "" })),
      members: each(() => ({ bootstrapRun: "run 1" })),
    },
    controllers: each((controller) => ({
      vm: {
        isStopped: false,
        isSuspended: false,
        instanceId: controller.name,
        project: "p",
        zone: controller.zone,
        hardware: hardwareOf({ machineType: settings.machineType, bootDiskSizeGb: settings.bootDiskSizeGb }),
        isProtected: settings.deletionProtection,
        fingerprint: vmFingerprint(settings, controller),
        network: settings.networkName,
        subnet: settings.subnetName,
        externalIp: undefined,
        loginUser: "etcd-deploy",
      },
      disk: { ...declaredDisk(settings, controller), createdAt: "at first" },
    })),
    diskGenerations: controllers.map(() => 0),
    lookupProblems: [],
    isNetworkTaken: false,
    providerRegion: undefined,
  };
}

/** Overrides parts of some controllers in an observed state. */
export function withControllers<T extends Observed>(
  observed: T,
  changed: Readonly<Record<string, Partial<ObservedController>>>,
): T {
  const controllers = { ...observed.controllers };
  for (const [name, parts] of Object.entries(changed))
    controllers[name] = { ...(controllers[name] as ObservedController), ...parts };
  const diskGenerations = Object.values(controllers).flatMap(({ disk }) =>
    disk ? [disk.generation ?? 0] : [],
  );
  return { ...observed, controllers, diskGenerations };
}

/** Overrides properties of one VM in an observed state. */
export function withVm<T extends Observed>(observed: T, index: number, changed: Partial<ObservedVm>): T {
  const name = `controller-${index}`;
  return withControllers(observed, {
    [name]: { vm: { ...(observed.controllers[name]?.vm as ObservedVm), ...changed } },
  });
}

/** An empty project, before the first `up`. */
export const NOTHING: Observed = {
  last: undefined,
  controllers: Object.fromEntries([0, 1, 2].map((i) => [`controller-${i}`, {}])),
  diskGenerations: [],
  lookupProblems: [],
  isNetworkTaken: false,
  providerRegion: undefined,
};

/** One member's VM and disk are gone. */
export const oneGone = (raw?: Raw) =>
  withControllers(runningCluster(raw), { "controller-1": { vm: undefined, disk: undefined } });

/** The state after a failed run: one VM is deleted, and one is stopped with a different machine type. */
export const halfDone = (raw?: Raw) =>
  withControllers(runningCluster(raw), {
    "controller-0": { vm: undefined },
    "controller-1": {
      vm: {
        ...(runningCluster(raw).controllers["controller-1"]?.vm as ObservedVm),
        isStopped: true,
        hardware: hardwareOf({ machineType: "n2-standard-2" }),
        fingerprint: "0",
      },
    },
  });
