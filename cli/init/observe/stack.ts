// Asks Pulumi about the stack.

import { jsonOf } from "../../../core/json.ts";
import { clusterNamesIn, deploymentIn, readStackExport } from "../../../core/stackExport.ts";
import { clusterIn } from "../../clusterState.ts";
import { baseName, gcloudJson } from "../../gcloud.ts";
import { type Fact, factOf, known, unreadable } from "../../preflight/fact.ts";
import { isNotFound } from "../../preflight/googleErrors.ts";
import { runPulumi } from "../../pulumi.ts";
import type { DeployedCluster } from "../facts/facts.ts";
import {
  type BackendFlags,
  backendsToSearch,
  backendVariables,
  isOwnStack,
  type ListedStack,
  type StackSearch,
  sharedBucketToSearch,
  stackName,
} from "../goal/backend.ts";
import type { Goal } from "../goal/goal.ts";
import type { LocalProject } from "../goal/localProject.ts";

/** Looks for a stack that exists already, but whose files may not say where. */
export async function searchForStack(local: LocalProject, flags: BackendFlags): Promise<StackSearch> {
  const own = await findOwnStack(local, flags);
  const bucket = sharedBucketToSearch(local, flags);
  if (own.ownStack || !bucket) return own;
  const url = `gs://${bucket}`;
  const inSharedBucket = await factOf(findStack(local, url));
  if (inSharedBucket.state !== "unreadable") return { ...own, inSharedBucket };
  // A stack's files outlive its bucket, and Pulumi's error does not reliably say that a bucket is gone.
  const described = gcloudJson("storage", "buckets", "describe", url, `--project=${flags.project}`);
  const found = await factOf(described, isNotFound);
  return { ...own, inSharedBucket: found.state === "absent" ? found : inSharedBucket };
}

/** Looks for a stack that the user has created in Pulumi Cloud or with a passphrase. */
async function findOwnStack(local: LocalProject, flags: BackendFlags): Promise<StackSearch> {
  let failure: string | undefined;
  for (const url of backendsToSearch(local, flags, process.env.PULUMI_BACKEND_URL ?? "")) {
    // This also fails for someone who has never run `pulumi login`, so the stack's files decide whether that matters.
    const found = await factOf(findStack(local, url));
    if (found.value && isOwnStack(local, found.value)) return { ownStack: found.value };
    if (found.state === "unreadable") failure ??= found.reason;
  }
  return { failure };
}

/** Returns undefined if the backend does not have the stack. @throws Error if the backend cannot be read. */
export async function findStack(
  { dir, stack }: LocalProject,
  backendUrl: string,
): Promise<ListedStack | undefined> {
  const env = { ...process.env, PULUMI_BACKEND_URL: backendUrl };
  const { stdout, stderr, exitCode } = await runPulumi({}, ["stack", "ls", "--json"], {
    env,
    cwd: dir,
    limitMs: 120_000,
  });
  const stacks = jsonOf(stdout);
  if (exitCode !== 0 || !Array.isArray(stacks))
    throw new Error(`\`pulumi stack ls\` failed: ${stderr.trim()}`);
  const matches = stacks.filter(({ name }) => baseName(name) === stack);
  const found =
    matches.find(({ current }) => current) ?? matches.find(({ name }) => name === stack) ?? matches[0];
  return (
    found && {
      backendUrl,
      name: found.name,
      resources: found.resourceCount ?? 0,
      isInPulumiCloud: !!found.url,
    }
  );
}

export async function observeClusters(goal: Goal): Promise<Fact<DeployedCluster[]>> {
  const stack = stackName(goal);
  const { stdout, stderr, exitCode } = await runPulumi({ stack }, ["stack", "export", "--show-secrets"], {
    env: { ...process.env, ...backendVariables(goal.backend) },
    cwd: goal.local.dir,
    limitMs: 120_000,
  });
  if (exitCode !== 0) return unreadable(stderr.trim());
  const names = clusterNamesIn(deploymentIn(stdout).resources);
  const clusters = names.map((name) => {
    const { serviceAccounts, reportsAs } = clusterIn(readStackExport(stdout, name));
    const cluster = names.length > 1 ? name : undefined;
    return {
      accounts: serviceAccounts,
      watched: reportsAs && { project: goal.project, labels: reportsAs, stack, cluster },
    };
  });
  return known(clusters);
}
