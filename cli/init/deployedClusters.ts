import { clusterNamesIn, deploymentIn, readStackExport } from "../../core/stackExport.ts";
import type { Watched } from "../alerts/policies.ts";
import { clusterIn } from "../clusterState.ts";
import { runPulumi } from "../pulumi.ts";
import type { Goal } from "./goal.ts";
import { backendVariables, stackName } from "./stackActions.ts";

/** What the state says about one of the stack's clusters. */
export interface Deployed {
  /** The service accounts of its VMs. */
  readonly accounts: readonly string[];
  /** Undefined unless all of its controllers report to Cloud Monitoring. */
  readonly watched: Watched | undefined;
}

/** Returns the error if the state cannot be read. */
export async function deployedClusters(goal: Goal): Promise<Deployed[] | Error> {
  const stack = stackName(goal);
  const { stdout, stderr, exitCode } = await runPulumi({ stack }, ["stack", "export", "--show-secrets"], {
    env: { ...process.env, ...backendVariables(goal) },
    cwd: goal.local.dir,
    limitMs: 120_000,
  });
  if (exitCode !== 0) return new Error(stderr.trim());
  const names = clusterNamesIn(deploymentIn(stdout).resources);
  return names.map((name) => {
    const { serviceAccounts, reportsAs } = clusterIn(readStackExport(stdout, name));
    const cluster = names.length > 1 ? name : undefined;
    return {
      accounts: serviceAccounts,
      watched: reportsAs && { project: goal.project, labels: reportsAs, stack, cluster },
    };
  });
}
