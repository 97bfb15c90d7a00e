import * as pulumi from "@pulumi/pulumi";
import { exportedClusters, findOutputs } from "../../core/contract/findOutputs";
import type { ClusterOutputs, OtherOutputs } from "../../core/contract/outputs";
import { record } from "../../core/json";
import type { Plan } from "../../core/plan/plan";
import { applyCheck, endRun, runError } from "../engine/endRun";

type Exports = Readonly<Record<string, unknown>>;

type AsInputs<T> = { readonly [K in keyof T]: pulumi.Input<T[K]> };

/** What `EtcdCluster.outputs()` returns. */
export type AllOutputs = AsInputs<ClusterOutputs> & AsInputs<OtherOutputs>;

/** These outputs were added after a release, whose users may have built an {@link EtcdClusterOutputs} themselves. */
type AddedLater = "appliedVms" | "clusterUrn" | "generation";

/** The outputs that a program must export, under these names. */
export type EtcdClusterOutputs = Omit<AllOutputs, AddedLater> & Partial<Pick<AllOutputs, AddedLater>>;

/** The output whose presence shows that the program exports the cluster's outputs. */
const REQUIRED_OUTPUT = "vmFingerprints";

/** The outputs without which the next run cannot refuse an unsafe change. */
const PLANNED_FROM: readonly (keyof AllOutputs)[] = [REQUIRED_OUTPUT, "settings", "dataDisks"];

/** The name of each cluster by its `namePrefix`, for each run of a program. The Automation API has several in a process. */
const programs = new WeakMap<pulumi.Resource, Map<string, string>>();

function clustersOfProgram(): Map<string, string> {
  const stack = pulumi.runtime.getStackResource();
  const clusters = (stack && programs.get(stack)) ?? new Map<string, string>();
  if (stack) programs.set(stack, clusters);
  return clusters;
}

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

/**
 * Fails a run of a program that does not export what its next run reads: without those outputs, the plan could not
 * refuse an unsafe change.
 */
export function requireExport(cluster: string, namePrefix: string, plan: Promise<Plan>): void {
  const outputs = pulumi.runtime.getStackResource()?.outputs;
  if (!outputs) return;
  applyCheck(outputs, (exported: Exports) => {
    const problem = missingExport(cluster, namePrefix, exported);
    // Pulumi prints an uncaught error and fails the run. Only logging the error would not fail it.
    if (problem) throw runError(problem);
  });
  if (pulumi.runtime.isDryRun()) void checkPreview(cluster, namePrefix, outputs, plan);
}

/**
 * Checks the exports of a preview, in which `apply` is skipped as soon as one value is unknown. An unknown export could
 * also be an output that wraps the cluster's, so an existing cluster only gets a warning.
 */
async function checkPreview(
  cluster: string,
  namePrefix: string,
  outputs: pulumi.Output<unknown>,
  plan: Promise<Plan>,
): Promise<void> {
  // This method is missing from the SDK's type declarations. It puts a marker in the place of each unknown value.
  const exported = await (outputs as unknown as { promise(withUnknowns: true): Promise<Exports> }).promise(
    true,
  );
  const problem = missingExport(cluster, namePrefix, exported, PLANNED_FROM);
  if (!problem) return;
  const { hasLastRun, hasDisks } = await plan;
  await (hasLastRun || hasDisks ? pulumi.log.warn(problem) : endRun(problem));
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

/** What is wrong with a program's exports, if anything. Exported for its test. */
export function missingExport(
  cluster: string,
  namePrefix: string,
  exported: Exports = {},
  required: readonly string[] = [REQUIRED_OUTPUT],
): string | undefined {
  const own = findClusterExports(cluster, namePrefix, exported);
  const belongsToAnother = (record(own.settings).namePrefix ?? namePrefix) !== namePrefix;
  const missing = required.find((name) => belongsToAnother || own[name] === undefined);
  if (!missing) return undefined;
  const fix =
    "export the cluster's outputs(): `export const etcd = cluster.outputs();` or `export = cluster.outputs();`";
  const several = `with several clusters, export each under its name: \`export = { ${JSON.stringify(cluster)}: cluster.outputs(), … };\``;
  return `the program does not export the output ${missing} of the cluster ${cluster}, which its next run needs; ${fix}; ${several}`;
}
