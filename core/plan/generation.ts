import type { Observed, ObservedDisk } from "./observed.ts";

/**
 * A stack's outputs can outlive its cluster: they survive a `destroy` that fails, and the loss of every disk. The cluster
 * that is created next is a new generation. Its disks say so in this label, because the old outputs stay until an `up`
 * succeeds. The first generation, 0, has no label.
 */
export const GENERATION_LABEL = "etcd-generation";

/** A disk that was recreated from a snapshot has lost its labels, but still belongs to the last run's cluster. */
export function generationOfDisk({ generation, isCopy }: ObservedDisk, last: Observed["last"]): number {
  return generation || (isCopy && last ? last.generation : 0);
}

/** Whether Google Cloud has any of the cluster's data disks. If not, no data exists, whatever the outputs say. */
export function hasDisks({ diskGenerations }: Observed): boolean {
  return diskGenerations.length > 0;
}

/** The generation that this run's data disks belong to. */
export function generationOf(observed: Observed): number {
  if (hasDisks(observed)) return Math.max(...observed.diskGenerations);
  return observed.last ? observed.last.generation + 1 : 0;
}

/** Whether a run has succeeded with the disks that exist now, rather than with those of an earlier generation. */
export function isFounded(observed: Observed): boolean {
  return observed.last?.generation === generationOf(observed);
}
