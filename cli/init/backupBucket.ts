import { gcloudJson } from "../gcloud.ts";
import type { Policy } from "../iamPolicy.ts";
import { attempt, type CheckResult, problem, problemsIn, warning } from "../preflight/checkResult.ts";
import { onBucket, onProject, readPolicy } from "../preflight/iam.ts";
import { checkPolicies, type Use } from "../preflight/policies.ts";
import { checkBilling, checkProject, type Project } from "../preflight/project.ts";
import { bucketUses } from "../preflight/uses.ts";
import { type Action, type Part, withJsonFile } from "./action.ts";
import { type BackupGoal, BUCKET_FLAGS } from "./backupFlags.ts";
import { ADMIN_ROLE } from "./backupPolicy.ts";
import { checkDeletedBucket } from "./deletedBucket.ts";
import { type BucketDescription, findBucket } from "./findBucket.ts";
import { SOFT_DELETE_SECONDS } from "./stateBucket.ts";

export const CHECK = "Backup bucket";
const [RETENTION_DAYS, LIFETIME_DAYS] = [7, 30];
/** Google also bills for a deleted backup while it can be recovered. */
export const BILLED_DAYS = LIFETIME_DAYS + SOFT_DELETE_SECONDS / 86_400;
const LIFECYCLE = { rule: [{ action: { type: "Delete" }, condition: { age: LIFETIME_DAYS } }] };
const UNIFORM_ACCESS = "--uniform-bucket-level-access";
/** The flags that a bucket is created with, each with a test of whether an existing bucket has that setting. */
const SETTINGS: Readonly<Record<string, (bucket: BucketDescription) => unknown>> = {
  [UNIFORM_ACCESS]: (bucket) => bucket.iamConfiguration?.uniformBucketLevelAccess?.enabled,
  "--public-access-prevention": (bucket) => bucket.iamConfiguration?.publicAccessPrevention === "enforced",
  [`--retention-period=${RETENTION_DAYS}d`]: (bucket) => bucket.retentionPolicy,
};

interface BackupBucket extends Part {
  /** Undefined if the bucket is yet to be created. */
  readonly policy?: Policy;
  readonly location?: string | undefined;
  /** The URL of the bucket's first object, unless it is empty. */
  readonly firstObject?: string | undefined;
}

/** Finds out whose the bucket is, and which settings it lacks. @throws Error if it cannot be looked up. */
export async function inspectBackupBucket(goal: BackupGoal): Promise<BackupBucket> {
  const { bucket, project } = goal;
  const seen = await checkProject(project).then(
    (checked) => checked.project,
    (error: Error) => error,
  );
  // A stranger who owns the bucket would get every Kubernetes secret.
  const found = await findBucket(bucket, project, seen instanceof Error ? undefined : seen.projectNumber);
  if (found?.owner === "this project") return existingBucket(goal, found.description);
  if (found) {
    const detail = `gs://${bucket} exists, and ${found.owner === "unknown" ? "may not be" : "is not"} in the project ${project}`;
    const fix = goal.isDefault
      ? `if the bucket is in ${project}, get ${ADMIN_ROLE} there`
      : `give --backup-bucket another name. If the bucket is yours, give its project with --backup-project, and get ${ADMIN_ROLE} there`;
    return { results: [problem(CHECK, detail, fix)] };
  }
  if (seen instanceof Error) throw new Error(`the project ${project} cannot be read: ${seen.message}`);
  return newBucket(goal, seen);
}

async function newBucket(goal: BackupGoal, { parent }: Project): Promise<BackupBucket> {
  const { bucket, project, region } = goal;
  const create: Action = {
    title: `Create the bucket gs://${bucket} for backups, in ${region} in the project ${project}. It protects each backup for ${RETENTION_DAYS} days`,
    command: `gcloud storage buckets create gs://${bucket} --location=${region} ${Object.keys(SETTINGS).join(" ")} --project=${project}`,
    needs: {
      on: onProject(project),
      role: ADMIN_ROLE,
      permissions: ["storage.buckets.create"],
      isCertain: true,
    },
  };
  const deleted = checkDeletedBucket(CHECK, bucket, project);
  // The inventory checks billing and organisation policies only in the cluster's project.
  const checked = await Promise.all([
    attempt(CHECK, () => checkBilling(project)),
    parent ? checkPolicies(project, creationUses()) : [],
  ]);
  return {
    actions: [create, update(goal, [], true)],
    results: [
      ...problemsIn(checked.flat()).map((result) => ({ ...result, check: `The project ${project}` })),
      ...(await deleted),
    ],
  };
}

function creationUses(): Use[] {
  const constraint = "storage.retentionPolicySeconds";
  const fixWith = (flag: string) =>
    `create the bucket yourself with \`--uniform-bucket-level-access ${flag}\`, and run init again`;
  return [
    ...bucketUses(SOFT_DELETE_SECONDS, fixWith).filter((use) => use.constraint !== constraint),
    {
      constraint,
      forbids: `a retention period of ${RETENTION_DAYS} days`,
      fix: ([seconds = "SECONDS"]) => fixWith(`--retention-period=${seconds}s`),
      values: [[String(RETENTION_DAYS * 86_400)]],
    },
  ];
}

async function existingBucket(goal: BackupGoal, description: BucketDescription): Promise<BackupBucket> {
  const [url, project] = [`gs://${goal.bucket}`, `--project=${goal.project}`];
  const [policy, [object]] = await Promise.all([
    readPolicy(onBucket(goal.bucket), project),
    gcloudJson<{ name: string }[]>("storage", "objects", "list", `${url}/**`, "--limit=1", project),
  ]);
  const firstObject = object && `${url}/${object.name}`;
  const flags = Object.entries(SETTINGS).flatMap(([flag, isSet]) => (isSet(description) ? [] : flag));
  const lacksLifecycle = !description.lifecycle?.rule?.length;
  const updates = flags.length > 0 || lacksLifecycle ? [update(goal, flags, lacksLifecycle)] : [];

  const results: CheckResult[] = [];
  const location = description.location?.toLowerCase();
  if (location !== goal.region) {
    const ways = goal.isDefault
      ? `To keep the backups elsewhere, give ${BUCKET_FLAGS}`
      : "Correct --backup-region, or give --backup-bucket a new name";
    const fix = `init does not move a bucket. ${ways}`;
    results.push(warning(CHECK, `${url} is in ${location}, not in ${goal.region}`, fix));
  }
  if (firstObject && flags.includes(UNIFORM_ACCESS)) {
    const detail = `${url} uses object ACLs, which by default let the Viewers, Editors and Owners of ${goal.project} read every backup, whatever the bucket's policy says`;
    const fix = `after init has finished, turn ACLs off:\n${update(goal, [UNIFORM_ACCESS], false).command}`;
    results.push(warning(CHECK, detail, fix));
  }
  // A new lifecycle rule would at once delete backups that someone may have chosen to keep.
  for (const { title, command } of firstObject ? updates : [])
    results.push(
      warning(
        CHECK,
        `${url} holds objects, so init leaves out this step. ${title}`,
        `if you want that, run:\n${command}`,
      ),
    );
  return { policy, location, firstObject, results, actions: firstObject ? [] : updates };
}

function update({ bucket, project }: BackupGoal, flags: readonly string[], setsLifecycle: boolean): Action {
  const command = ["gcloud storage buckets update", `gs://${bucket}`, ...flags, `--project=${project}`].join(
    " ",
  );
  const changes = [
    ...flags.map((flag) => `set ${flag}`),
    ...(setsLifecycle ? [`delete objects after ${LIFETIME_DAYS} days`] : []),
  ];
  return {
    title: `Update gs://${bucket}: ${changes.join("; ")}`,
    command: setsLifecycle ? withJsonFile(LIFECYCLE, `${command} --lifecycle-file="$FILE"`) : command,
    // The administrator's role may have only just been granted.
    retryOn: /storage\.buckets\.(get|update) access/,
  };
}
