import { gcloudJson } from "../gcloud.ts";
import { isDenied, isNotFound } from "../preflight/googleErrors.ts";

/** The part of Cloud Storage's `Bucket` that is used here. gcloud prints the project only with `--raw`. */
export interface BucketDescription {
  readonly name: string;
  readonly projectNumber?: string;
  readonly location?: string;
  readonly versioning?: { readonly enabled?: boolean };
  readonly lifecycle?: { readonly rule?: readonly object[] };
  readonly retentionPolicy?: object;
  readonly defaultEventBasedHold?: boolean;
  readonly iamConfiguration?: {
    readonly uniformBucketLevelAccess?: { readonly enabled?: boolean };
    readonly publicAccessPrevention?: string;
  };
}

type FoundBucket =
  | { readonly owner: "this project"; readonly description: BucketDescription }
  | { readonly owner: "another project" | "unknown"; readonly description?: BucketDescription };

/**
 * Finds out who owns a bucket. It asks the bucket first, because listing a project's buckets may fail while any region
 * is down, and that is when a new stack is needed most.
 *
 * @returns undefined if the name is free.
 */
export async function findBucket(
  name: string,
  project: string,
  projectNumber: string | undefined,
): Promise<FoundBucket | undefined> {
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
    if (isNotFound(error as Error)) return undefined;
    if (!isDenied(error as Error)) throw error;
  }
  // A role on the project can allow listing its buckets without allowing to read them.
  try {
    const listed = await gcloudJson<BucketDescription[]>("storage", "buckets", "list", ...flags);
    const description = listed.find((bucket) => bucket.name === name);
    return description ? { owner: "this project", description } : { owner: "another project" };
  } catch (error) {
    if (isDenied(error as Error)) return { owner: "unknown" };
    throw error;
  }
}
