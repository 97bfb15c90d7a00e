// Asks Cloud Storage about the state's bucket and the backups'.

import { gcloudStorage, LOOKUP_LIMIT_MS, recoverableUntil } from "../../backups/storage.ts";
import { gcloudJson } from "../../gcloud.ts";
import type { AccessFacts } from "../../preflight/access.ts";
import { absent, type Fact, factOf, known } from "../../preflight/fact.ts";
import { isDenied, isNotFound } from "../../preflight/googleErrors.ts";
import { observeBilling, observeProject } from "../../preflight/lookUps.ts";
import type { Project } from "../../preflight/project.ts";
import { usesExistingBucket } from "../decide/state/bucket.ts";
import type { BackupBucketFacts, Bucket, BucketDescription, StateFacts } from "../facts/facts.ts";
import type { BackupGoal } from "../goal/backups.ts";
import type { Goal } from "../goal/goal.ts";
import { findStack } from "./stack.ts";

type StateBucketFacts = Pick<StateFacts, "stack" | "stateBucket" | "stateRecoverableUntil">;

/** Finds the bucket, and then the stack in it. */
export async function observeStateBucket(
  goal: Goal,
  project: Project | undefined,
): Promise<StateBucketFacts> {
  const { backend, local } = goal;
  if (!("bucket" in backend)) return { stack: known({ resources: backend.resources }) };
  const stateBucket = await factOf(findBucket(backend.bucket, goal.project, project?.projectNumber));
  if (stateBucket.state === "unreadable") return { stateBucket, stack: stateBucket };
  if (usesExistingBucket(goal, stateBucket))
    return { stateBucket, stack: await factOf(findStack(local, `gs://${backend.bucket}`)) };
  // Only a stack that has been created before can have had its state in a deleted bucket.
  const mayBeDeleted = stateBucket.state === "absent" && !!local.secretsProvider;
  const stateRecoverableUntil = mayBeDeleted
    ? await observeDeletion(backend.bucket, goal.project)
    : undefined;
  return { stateBucket, stack: absent(), stateRecoverableUntil };
}

/** @param seen the bucket's project, if it has been read already because it is the cluster's. */
export async function observeBackupBucket(
  { bucket: name, project: id }: BackupGoal,
  seen: AccessFacts["google"],
): Promise<BackupBucketFacts> {
  const project = seen?.project ?? (await observeProject(id));
  const bucket = await factOf(findBucket(name, id, project.value?.projectNumber));
  if (bucket.value?.owner === "this project") {
    const list = gcloudJson<{ name: string }[]>(
      "storage",
      "objects",
      "list",
      `gs://${name}/**`,
      "--limit=1",
      `--project=${id}`,
    );
    return { project, bucket, firstObject: await factOf(list.then(([first]) => first?.name)) };
  }
  if (bucket.state !== "absent" || !project.value) return { project, bucket };
  const [isBillingEnabled, until] = await Promise.all([
    seen?.isBillingEnabled ?? observeBilling(id),
    observeDeletion(name, id),
  ]);
  return { project, bucket, isBillingEnabled, recoverableUntil: until };
}

export function observeStoredBackups(bucket: string): Promise<Fact<string[]>> {
  return factOf(
    gcloudStorage.list(bucket, LOOKUP_LIMIT_MS).then((backups) => backups.map(({ address }) => address)),
  );
}

function observeDeletion(bucket: string, project: string): Promise<Fact<string>> {
  return factOf(recoverableUntil(bucket, project).then((time) => time?.toISOString()));
}

/**
 * Finds out who owns a bucket. It asks the bucket first, because listing a project's buckets may fail while any region
 * is down, and that is when a new stack is needed most.
 *
 * @returns undefined if the name is free.
 */
async function findBucket(
  name: string,
  project: string,
  projectNumber: string | undefined,
): Promise<Bucket | undefined> {
  const flags = ["--raw", `--project=${project}`];
  try {
    const description = await gcloudJson<BucketDescription>(
      "storage",
      "buckets",
      "describe",
      `gs://${name}`,
      ...flags,
    );
    if (projectNumber && description.projectNumber)
      return {
        owner: description.projectNumber === projectNumber ? "this project" : "another project",
        description,
      };
  } catch (error) {
    if (isNotFound((error as Error).message)) return undefined;
    if (!isDenied((error as Error).message)) throw error;
  }
  // A role on the project can allow listing its buckets without allowing to read them.
  try {
    const listed = await gcloudJson<BucketDescription[]>("storage", "buckets", "list", ...flags);
    const description = listed.find((bucket) => bucket.name === name);
    return description ? { owner: "this project", description } : { owner: "another project" };
  } catch (error) {
    if (isDenied((error as Error).message)) return { owner: "unknown" };
    throw error;
  }
}
