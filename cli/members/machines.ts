// What Google Cloud says about the controllers that cannot show their data themselves.

import { at, record } from "../../core/json";
import {
  describeDifferences,
  differingProperties,
  type HardwareProperties,
  hardwareOf,
} from "../../core/plan/vmHardware";
import { dataDiskName } from "../../core/plan/vmShape";
import { clusterOutputs, type StateResource } from "../../core/stackExport";
import type { ReadResource } from "../verify/computeApi";

/** A controller's VM and data disk. */
export interface Machine {
  readonly project: string;
  readonly zone: string;
  /** Such as `RUNNING` or `TERMINATED`. Null if the VM does not exist. */
  readonly vmStatus: string | null;
  readonly hasDisk: boolean;
  /** What the VM has that the stack's state does not show, such as another machine type. */
  readonly unrecorded?: string;
}

/** By controller name. A controller is missing if Google was not asked about it, or did not answer. */
export type Machines = ReadonlyMap<string, Machine>;

/** Never rejects. `error` says why a controller is missing from the result. */
export async function lookUpMachines(
  names: readonly string[],
  state: readonly StateResource[],
  read: ReadResource,
): Promise<{ machines: Machines; error: string | undefined }> {
  const results = await Promise.allSettled(
    names.map(async (name) => [name, await lookUpMachine(name, state, read)] as const),
  );
  return {
    machines: new Map(results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []))),
    error: results.find((result) => result.status === "rejected")?.reason.message,
  };
}

/** A refresh removes a deleted VM and disk from the state. Their project and zone are then known from elsewhere. */
async function lookUpMachine(
  name: string,
  state: readonly StateResource[],
  read: ReadResource,
): Promise<Machine> {
  const own = state.filter((resource) => [name, `${name}-data`, `${name}-address`].includes(resource.name));
  const recorded = (property: string) => own.map((resource) => resource.outputs[property]).find(Boolean);
  const project = recorded("project");
  const zone = recorded("zone") ?? at(clusterOutputs(state), "dataDisks", name, "zone");
  if (typeof project !== "string" || typeof zone !== "string")
    throw new Error(`the stack's state does not say where ${name} is`);
  const [vm, disk] = await Promise.all([
    read(`projects/${project}/zones/${zone}/instances/${name}`),
    read(`projects/${project}/zones/${zone}/disks/${dataDiskName(name)}`),
  ]);
  const inState = own.find(({ type }) => type === "gcp:compute:Instance")?.outputs;
  const unrecorded = vm && inState?.machineType ? unrecordedProperties(record(vm), inState) : "";
  return {
    project,
    zone,
    vmStatus: vm ? String(at(vm, "status")) : null,
    hasDisk: disk !== undefined,
    ...(unrecorded && { unrecorded }),
  };
}

/** Compares with the VM's outputs, which include what transforms set, and which a failed update leaves as they were. */
function unrecordedProperties(
  vm: Readonly<Record<string, unknown>>,
  outputs: StateResource["outputs"],
): string {
  const { machineType, minCpuPlatform, shieldedInstanceConfig } = vm;
  const shown = hardwareOf({
    machineType,
    minCpuPlatform,
    shieldedInstanceConfig,
    serviceAccount: at(vm, "serviceAccounts", "0"),
    enableDisplay: at(vm, "displayDevice", "enableDisplay"),
  } as HardwareProperties);
  // Google and the provider do not spell the advanced features alike.
  const recorded = hardwareOf({ ...outputs, advancedMachineFeatures: undefined });
  return describeDifferences(differingProperties(shown, recorded), shown, recorded);
}

/**
 * The VMs that need a step by hand before `pulumi up --refresh` or a restore, in the order of those steps:
 *
 * 1. One that is not running has to be started. In a restore, Pulumi would boot it, and etcd with it.
 * 2. One that has lost its data disk has to be deleted. The program only sets up a new disk together with a new VM.
 */
export function vmsInTheWay(machines: Machines): (readonly [name: string, machine: Machine])[] {
  const existing = [...machines].filter(([, { vmStatus }]) => vmStatus !== null);
  return [
    ...existing.filter(([, { vmStatus, hasDisk }]) => hasDisk && vmStatus !== "RUNNING"),
    ...existing.filter(([, { hasDisk }]) => !hasDisk),
  ];
}

/** What is wrong with one of {@link vmsInTheWay}, and the step to take. There is no command while Google is changing the VM. */
export function stepByHand(
  name: string,
  machine: Machine,
): { problem: string; advice: string; command?: string } {
  const { vmStatus, hasDisk } = machine;
  const state = vmStatus === "RUNNING" ? "is running" : `is not running (${vmStatus})`;
  const problem = `The VM of ${name} ${state}. Its data disk ${hasDisk ? "still exists" : "is gone"}.`;
  if (!hasDisk)
    return {
      problem,
      advice:
        "Delete the VM, which has no data, so that it can be recreated with a new disk: docs/operate/incidents.md#a-lost-vm",
      command: `${instanceCommand("update", name, machine)} --no-deletion-protection && ${instanceCommand("delete", name, machine)}`,
    };
  const verb = { TERMINATED: "start", SUSPENDED: "resume" }[vmStatus ?? ""];
  if (!verb) return { problem, advice: "Wait two minutes for Google, and check again." };
  return {
    problem,
    advice: "etcd starts by itself once the VM runs.",
    command: instanceCommand(verb, name, machine),
  };
}

/** True only if Google says so. */
export function isDiskGone(name: string, machines: Machines): boolean {
  return machines.get(name)?.hasDisk === false;
}

export function instanceCommand(verb: string, name: string, { project, zone }: Machine): string {
  return `gcloud compute instances ${verb} ${name} --project=${project} --zone=${zone}`;
}
