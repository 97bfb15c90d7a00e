import { controllersOf } from "../../core/etcd/topology.ts";
import { declaredSettings } from "../../core/plan/changes.ts";
import { type LastRun, lastRunOf } from "../../core/plan/lastRun.ts";
import type { Observed, ObservedController } from "../../core/plan/observed.ts";
import { planOf } from "../../core/plan/plan.ts";
import { hardwareHash, hardwareOf } from "../../core/plan/vmHardware.ts";
import { declaredDisk, vmFingerprint } from "../../core/plan/vmShape.ts";
import type { Settings } from "../../core/settings/index.ts";
import { cached } from "./decisions.ts";
import { type Program, programFor } from "./program.ts";
import { codeOf } from "./stateKey.ts";
import { type Controller, controllerAt, type World } from "./world.ts";

// Shows the world to the real `planOf`, as components/planning/observe.ts would.

/** Stands for the ID of a VM or a run of `bootstrap`. All that matters is whether the outputs have it. */
export const idOf = (isRecorded: boolean) => (isRecorded ? "recorded" : "newer");

/** The part of a controller that Google Cloud and the outputs show. */
function visiblePart(controller: Controller) {
  const { vm, machineType, fingerprint, diskType, isRecordedVm, recordedMachineType } = controller;
  const status = vm === "booting" ? "running" : vm;
  return { status, machineType, fingerprint, diskType, isRecordedVm, recordedMachineType };
}

const programs = new Map<string, Promise<Program>>();

/** Plans a run. An operator who consents copies `acceptDataLoss` from the refusal, so there is no consent without one. */
export async function planRun(world: World, settings: Settings, consents: boolean): Promise<Program> {
  const visible = world.controllers.flatMap((controller) => Object.values(visiblePart(controller)));
  const key = [settings, world.recorded, ...visible].map(codeOf).join();
  const planWith = (acceptDataLoss: string) =>
    cached(programs, `${key} ${acceptDataLoss}`, () =>
      programFor(planOf(observe(world, settings), { ...settings, acceptDataLoss }), acceptDataLoss !== ""),
    );
  const program = await planWith("");
  const asked = /acceptDataLoss (\w{16})/.exec(program.plan.refusals.join())?.[1];
  return consents && asked ? planWith(asked) : program;
}

function observe(world: World, settings: Settings): Observed {
  const controllers = controllersOf(settings).map(({ name, index, zone }) => [
    name,
    observeController(controllerAt(world, index), zone, settings),
  ]);
  return {
    last: world.recorded && lastRun(world, world.recorded),
    controllers: Object.fromEntries(controllers),
    diskGenerations: world.controllers.flatMap(({ diskType }) => (diskType ? [0] : [])),
    lookupProblems: [],
    isNetworkTaken: false,
    providerRegion: undefined,
  };
}

function observeController(controller: Controller, zone: string, settings: Settings): ObservedController {
  const { status, machineType, fingerprint, diskType, isRecordedVm } = visiblePart(controller);
  const vm = {
    isStopped: status === "stopped",
    isSuspended: false,
    instanceId: idOf(isRecordedVm),
    project: "p",
    zone,
    hardware: hardwareOf({ machineType }),
    fingerprint,
    network: settings.networkName,
    subnet: settings.subnetName,
    externalIp: undefined,
    loginUser: "etcd-deploy",
  };
  const disk = {
    zone,
    type: diskType,
    sizeGb: settings.dataDiskSizeGb,
    kmsKey: "",
  };
  return { vm: status === "none" ? undefined : vm, disk: diskType ? disk : undefined };
}

function lastRun(world: World, settings: Settings): LastRun | undefined {
  const controllers = controllersOf(settings);
  const each = (entry: (controller: (typeof controllers)[number]) => unknown) =>
    Object.fromEntries(controllers.map((controller) => [controller.name, entry(controller)]));
  const outputs = {
    settings: declaredSettings(settings),
    vmFingerprints: each((controller) => vmFingerprint(settings, controller)),
    dataDisks: each((controller) => declaredDisk(settings, controller)),
    appliedVms: each(({ index }) => ({
      instanceId: idOf(true),
      project: "p",
      hardware: hardwareHash(hardwareOf({ machineType: controllerAt(world, index).recordedMachineType })),
    })),
    convergedMembers: each(() => ({ bootstrapRun: idOf(true) })),
  };
  return lastRunOf(outputs);
}
