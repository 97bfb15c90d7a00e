import { exportedClusters, findOutputs } from "../../core/contract/findOutputs.ts";
import { record } from "../../core/json.ts";
import { runError } from "../engine/endRun.ts";
import { perRun } from "../engine/perRun.ts";

/** What a program exports, by name. */
export type Exports = Readonly<Record<string, unknown>>;

/** The name of each cluster by its `namePrefix`. */
const clustersOfProgram = perRun(() => new Map<string, string>());

/**
 * Notes that the program has this cluster.
 *
 * @throws RunError if another cluster of the program has the same `namePrefix`, and so the same resource names.
 */
export function declareCluster(cluster: string, namePrefix: string): void {
  const clusters = clustersOfProgram();
  const other = clusters.get(namePrefix);
  if (other !== undefined)
    throw runError(
      `namePrefix: got ${JSON.stringify(namePrefix)} for both clusters ${other} and ${cluster}, so their resources would have the same names. ` +
        "Set `namePrefix` on the new cluster; that of a running cluster cannot change",
    );
  clusters.set(namePrefix, cluster);
}

/** Finds a cluster's outputs, even if it had another name when they were written. Empty if there are none. */
export function findClusterExports(cluster: string, namePrefix: string, exported: Exports): Exports {
  const renamed = exportedClusters(exported).find(
    ({ name, exportName, outputs }) =>
      ![...clustersOfProgram().values()].includes(name) &&
      (["", cluster].includes(exportName) || record(outputs.settings).namePrefix === namePrefix),
  );
  return findOutputs(exported, cluster) ?? renamed?.outputs ?? {};
}
