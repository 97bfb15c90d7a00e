// What Google Cloud says about the controllers that cannot show their data themselves.

import { fingerprintOn } from "../../core/compatibility.ts";
import { at } from "../../core/json.ts";
import { dataDiskName } from "../../core/plan/vmShape.ts";
import { clusterOutputs, type StateResource } from "../../core/stackExport.ts";
import { pulumiCommand, type Target } from "../../core/toolCommand.ts";
import type { ReadResource } from "../verify/computeApi.ts";

/** The fields in which the Compute API says what a disk was copied from. */
const COPY_SOURCES = ["sourceSnapshot", "sourceInstantSnapshot", "sourceDisk", "sourceImage"];

/** A controller's VM and data disk. */
export interface Machine {
  readonly project: string;
  readonly zone: string;
  /** Such as `RUNNING` or `TERMINATED`. Null if the VM does not exist. */
  readonly vmStatus: string | null;
  readonly hasDisk: boolean;
  /** Whether the data disk was created from a snapshot or another copy, rather than blank. */
  readonly isDiskCopy?: boolean;
  /** Whether the VM's fingerprint differs from the state's, as it does after an update that has failed halfway. */
  readonly hasFailedUpdate?: boolean;
  /** Whether the VM was created after the last successful run, which had another one. */
  readonly isNew?: boolean;
  /** Whether its host key was replaced in the state after the last successful run. */
  readonly hasNewHostKey?: boolean;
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
  const inState = own.find(({ type }) => type === "gcp:compute:Instance");
  const appliedId = at(clusterOutputs(state), "appliedVms", name, "instanceId");
  return {
    project,
    zone,
    vmStatus: vm ? String(at(vm, "status")) : null,
    hasDisk: disk !== undefined,
    ...(COPY_SOURCES.some((source) => at(disk, source)) ? { isDiskCopy: true } : {}),
    ...(vm && inState && hasOtherFingerprint(vm, inState) ? { hasFailedUpdate: true } : {}),
    ...(vm && appliedId && at(vm, "id") !== appliedId ? { isNew: true } : {}),
    ...(hasNewHostKey(name, state) ? { hasNewHostKey: true } : {}),
  };
}

function hasNewHostKey(name: string, state: readonly StateResource[]): boolean {
  const recorded = at(clusterOutputs(state), "convergedMembers", name, "hostKey");
  const pinned = state.find((resource) => resource.name === `${name}-host-key`)?.outputs.publicKeyOpenssh;
  return typeof recorded === "string" && typeof pinned === "string" && pinned.trim() !== recorded;
}

/**
 * The provider sets the fingerprint before it stops a VM, and a failed update leaves the state as it was. The inputs are
 * compared too, because a revert without `--refresh` reads the failed run's fingerprint into the outputs.
 */
function hasOtherFingerprint(vm: unknown, { inputs, outputs }: StateResource): boolean {
  const items = (at(vm, "metadata", "items") ?? []) as readonly { key: string; value: string }[];
  const shown = fingerprintOn({
    labels: (at(vm, "labels") ?? {}) as Record<string, string>,
    metadata: Object.fromEntries(items.map(({ key, value }) => [key, value])),
  });
  return [inputs, outputs]
    .map(fingerprintOn)
    .some((recorded) => recorded !== undefined && recorded !== shown);
}

/**
 * The VMs that need a step of their own before a restore, in the order of those steps:
 *
 * 1. One that is not running has to be started. In a restore, Pulumi would boot it, and etcd with it.
 * 2. One that has lost its data disk has to be deleted. The program only sets up a new disk together with a new VM.
 * 3. One that a failed update has left stopped needs `pulumi up --refresh`, which has to wait for those deletions.
 */
export function vmsInTheWay(machines: Machines): (readonly [name: string, machine: Machine])[] {
  const existing = [...machines].filter(([, { vmStatus }]) => vmStatus !== null);
  const notRunning = existing.filter(([, { vmStatus, hasDisk }]) => hasDisk && vmStatus !== "RUNNING");
  return [
    ...notRunning.filter(([, machine]) => !isStoppedByUpdate(machine)),
    ...existing.filter(([, { hasDisk }]) => !hasDisk),
    ...notRunning.filter(([, machine]) => isStoppedByUpdate(machine)),
  ];
}

function isStoppedByUpdate({ vmStatus, hasDisk, hasFailedUpdate = false }: Machine): boolean {
  return vmStatus === "TERMINATED" && hasDisk && hasFailedUpdate;
}

interface Step {
  readonly problem: string;
  readonly advice: string;
  readonly command?: string;
}

/**
 * What is wrong with one of {@link vmsInTheWay}, and the step that both `status` and `restore` advise.
 *
 * @param isRestoring whether a restore has stopped the cluster. It needs the VM started by hand, and refreshes by itself.
 */
export function stepFor(name: string, machine: Machine, isRestoring: boolean, target: Target): Step {
  const step = stepByHand(name, machine);
  if (isRestoring || !isStoppedByUpdate(machine)) return step;
  return {
    problem: `${step.problem} The VM's fingerprint differs from the one in Pulumi's state, so an update has probably failed halfway.`,
    advice:
      "Keep the change or revert it, and apply the settings with --refresh. " +
      "Without that flag, a run may leave the VM stopped, or keep the failed change. " +
      "If too few members have their data, the run starts the VM and then fails for lack of a quorum.",
    command: pulumiCommand("up --refresh", target),
  };
}

/** The step that needs only gcloud. There is no command while Google is changing the VM. */
export function stepByHand(name: string, machine: Machine): Step {
  const { vmStatus, hasDisk } = machine;
  const state = vmStatus === "RUNNING" ? "is running" : `is not running (${vmStatus})`;
  const problem = `The VM of ${name} ${state}. Its data disk ${hasDisk ? "still exists" : "is gone"}.`;
  if (!hasDisk)
    return {
      problem,
      advice:
        "Delete the VM, which has no data, so that it can be recreated with a new disk: docs/operate/member-down.md#the-vm-or-its-disk-is-gone",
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
