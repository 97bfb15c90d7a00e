import { startDefrag } from "./defrag.ts";
import { deleteVm, deleteVmAndDisk, stopVm } from "./google.ts";
import { freeLock } from "./machine.ts";
import { noteFailure } from "./safety.ts";
import { type Controller, controllerAt, type World } from "./world.ts";

/** Something that goes wrong. */
export interface Fault {
  readonly name: string;
  isPossible(world: World): boolean;
  strike(world: World): void;
}

interface ControllerFault {
  readonly name: string;
  isPossible(controller: Controller, world: World): boolean;
  strike(controller: Controller): void;
}

const runsEtcd = ({ etcd }: Controller) => etcd === "ready";

/** Faults that take a member down. */
const MEMBER_FAULTS: readonly ControllerFault[] = [
  {
    name: "etcd hangs",
    isPossible: runsEtcd,
    strike: (controller) => Object.assign(controller, { etcd: "hung" }),
  },
  {
    name: "etcd is stopped by hand",
    isPossible: runsEtcd,
    strike: (controller) => Object.assign(controller, { etcd: "stopped" }),
  },
  {
    name: "etcd crashes, and cannot start until it is repaired",
    isPossible: runsEtcd,
    strike: (controller) => Object.assign(controller, { etcd: "crashing", crashesWith: "any settings" }),
  },
  {
    name: "the data is lost",
    isPossible: ({ vm, data }) => vm === "running" && data === "current",
    strike: (controller) => Object.assign(controller, { etcd: "stopped", data: "none" }),
  },
  { name: "the VM is stopped", isPossible: ({ vm }) => vm === "running", strike: stopVm },
  { name: "the VM is deleted", isPossible: ({ vm }) => vm === "running", strike: deleteVm },
  {
    name: "the VM and its disk are deleted",
    isPossible: ({ vm }) => vm === "running",
    strike: deleteVmAndDisk,
  },
];

/** Faults that only show when a tool meets them. */
const LATENT_FAULTS: readonly ControllerFault[] = [
  {
    name: "SSH fails",
    isPossible: ({ vm, isSshBlocked }) => vm === "running" && !isSshBlocked,
    strike: (controller) => Object.assign(controller, { isSshBlocked: true }),
  },
  {
    name: "etcd cannot start with the new settings",
    isPossible: ({ crashesWith }, { up, outcome }) => crashesWith === "nothing" && !up && outcome === "none",
    strike: (controller) => Object.assign(controller, { crashesWith: "the new settings" }),
  },
];

const CLUSTER_FAULTS: readonly Fault[] = [
  {
    name: "SSH fails everywhere",
    isPossible: ({ controllers }) => !controllers.some(({ isSshBlocked }) => isSshBlocked),
    strike({ controllers }) {
      for (const controller of controllers) controller.isSshBlocked = true;
    },
  },
  { name: "someone starts defrag", isPossible: ({ defrag }) => !defrag, strike: startDefrag },
  {
    name: "Pulumi takes longer than the lock's lease to get to the VM",
    isPossible: ({ up, lockOwner }) =>
      lockOwner === "up" && up?.at.action[0]?.kind === "applyVm" && !up.isRenewingLock,
    strike: freeLock,
  },
];

/** Every fault that can strike this many controllers. */
export function faultsFor(count: number): Fault[] {
  const on = (index: number, fault: ControllerFault): Fault => ({
    name: `controller-${index}: ${fault.name}`,
    isPossible: (world) => fault.isPossible(controllerAt(world, index), world),
    strike(world) {
      fault.strike(controllerAt(world, index));
      if (MEMBER_FAULTS.includes(fault)) noteFailure(world, controllerAt(world, index));
    },
  });
  const indexes = Array.from({ length: count }, (_, index) => index);
  const single = [...MEMBER_FAULTS, ...LATENT_FAULTS].flatMap((fault) =>
    indexes.map((index) => on(index, fault)),
  );
  return [...single, ...CLUSTER_FAULTS];
}
