import type { Policy } from "../../../iamPolicy.ts";
import { type CheckResult, problem, problemsIn, warning } from "../../../preflight/checkResult.ts";
import { observed } from "../../../preflight/fact.ts";
import { onBucket } from "../../../preflight/iam.ts";
import { checkOrganisation, type Use } from "../../../preflight/policies.ts";
import { checkBilling } from "../../../preflight/project.ts";
import { installerNeed } from "../../../preflight/roles.ts";
import { STORAGE_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import { bucketUses } from "../../../preflight/uses.ts";
import type { BackupBucketFacts, BucketDescription, Facts } from "../../facts/facts.ts";
import { type BackupGoal, BUCKET_FLAGS } from "../../goal/backups.ts";
import { type Action, withJsonFile } from "../action.ts";
import type { Situation } from "../answers/situation.ts";
import { checkDeletedBucket, SOFT_DELETE_SECONDS } from "../buckets.ts";
import { policyOf } from "../iamFacts.ts";
import { lookUpFailed, type Part, refused } from "../part.ts";
import {
  isExpectedLocation,
  isMultiRegion,
  locationUse,
  type Placement,
  placeNewBucket,
} from "./location.ts";

/** The name of the check. */
export const BACKUP_BUCKET = "Backup bucket";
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

/** The bucket as it is, and the steps that give it its settings. */
export interface BackupBucket extends Part, Partial<Placement> {
  /** Undefined if the bucket is yet to be created. */
  readonly policy?: Policy;
  /** The URL of the bucket's first object, unless it is empty. */
  readonly firstObject?: string | undefined;
}

/** Finds out whose the bucket is, and which settings it lacks. */
export function planBackupBucket(goal: BackupGoal, situation: Situation): BackupBucket {
  const { facts } = situation;
  const { bucket, project } = goal;
  const found = observed(facts.backupBucket, "The backup bucket");
  if (found.bucket.state === "unreadable") return failed(goal, found.bucket.reason);
  if (found.bucket.state === "absent")
    return found.project.state === "known"
      ? newBucket(goal, found, situation)
      : failed(goal, `the project ${project} cannot be read: ${found.project.reason}`);
  const { owner, description } = found.bucket.value;
  if (owner === "this project") return existingBucket(goal, description, found, facts);
  // A stranger who owns the bucket would get every Kubernetes secret.
  const detail = `gs://${bucket} exists, and ${owner === "unknown" ? "may not be" : "is not"} in the project ${project}`;
  const fix = goal.isDefault
    ? `if the bucket is in ${project}, get ${STORAGE_ADMIN_ROLE} there`
    : `give --backup-bucket another name. If the bucket is yours, give its project with --backup-project, and get ${STORAGE_ADMIN_ROLE} there`;
  return refused(problem(BACKUP_BUCKET, detail, fix));
}

function failed({ project }: BackupGoal, reason: string): Part {
  return refused(lookUpFailed(BACKUP_BUCKET, reason, `${STORAGE_ADMIN_ROLE} on the project ${project}`));
}

function newBucket(goal: BackupGoal, found: BackupBucketFacts, { facts, settings }: Situation): BackupBucket {
  const { bucket, project, region } = goal;
  const { orgPolicies } = facts;
  const placement = placeNewBucket(goal, found.project.value, orgPolicies);
  const { location } = placement;
  const isRegion = location.includes("-");
  const replication = isRegion ? "" : ". Google bills the replication of every upload";
  const kind = isRegion ? "the region " : isMultiRegion(location) ? "the multi-region " : "";
  const create: Action = {
    title: `Create the bucket gs://${bucket} for backups, in ${kind}${location} in the project ${project}. It protects each backup for ${RETENTION_DAYS} days${replication}`,
    command: `gcloud storage buckets create gs://${bucket} --location=${location} ${Object.keys(SETTINGS).join(" ")} --project=${project}`,
    needs: installerNeed("storage.buckets.create", project),
    // Google may refuse the multi-region for a rule that `init` cannot read.
    fixes:
      location === region ? [] : [[/./, `To keep the bucket in ${region}, add --backup-region ${region}.`]],
  };
  // The first checks cover billing and organisation policies only in the cluster's project.
  const checked = [
    ...(found.isBillingEnabled?.value === false ? [checkBilling(project, false)] : []),
    ...checkOrganisation(found.project.value, backupBucketUses(goal), orgPolicies[project] ?? {}),
  ];
  return {
    ...placement,
    actions: [create, update(goal, [], true)],
    results: [
      ...problemsIn(checked).map((result) => ({ ...result, check: `The project ${project}` })),
      ...checkDeletedBucket(
        BACKUP_BUCKET,
        bucket,
        observed(found.recoverableUntil, "The list of deleted buckets"),
        settings.backupBucket === bucket,
      ),
    ],
  };
}

/** What creating the bucket does that an organisation policy can forbid. */
export function backupBucketUses(goal: BackupGoal): Use[] {
  const constraint = "storage.retentionPolicySeconds";
  const fixWith = (flag: string) =>
    `create the bucket yourself with \`--uniform-bucket-level-access ${flag}\`, and run init again`;
  return [
    locationUse(goal),
    ...bucketUses(SOFT_DELETE_SECONDS, fixWith).filter((use) => use.constraint !== constraint),
    {
      constraint,
      forbids: `a retention period of ${RETENTION_DAYS} days`,
      fix: ([seconds = "SECONDS"]) => fixWith(`--retention-period=${seconds}s`),
      values: [[String(RETENTION_DAYS * 86_400)]],
    },
  ];
}

function existingBucket(
  goal: BackupGoal,
  description: BucketDescription,
  found: BackupBucketFacts,
  facts: Facts,
): BackupBucket {
  const url = `gs://${goal.bucket}`;
  const [policy, object] = [
    policyOf(facts, onBucket(goal.bucket)),
    observed(found.firstObject, "The bucket's first object"),
  ];
  if (object.state === "unreadable") return failed(goal, object.reason);
  if (policy.state !== "known") return failed(goal, policy.reason);
  const firstObject = object.value && `${url}/${object.value}`;
  const flags = Object.entries(SETTINGS).flatMap(([flag, isSet]) => (isSet(description) ? [] : flag));
  const lacksLifecycle = !description.lifecycle?.rule?.length;
  const updates = flags.length > 0 || lacksLifecycle ? [update(goal, flags, lacksLifecycle)] : [];

  const results: CheckResult[] = [];
  const location = description.location?.toLowerCase() ?? "";
  if (!isExpectedLocation(goal, location)) {
    const ways = goal.isDefault
      ? `To keep the backups elsewhere, give ${BUCKET_FLAGS}`
      : "Correct --backup-region, or give --backup-bucket a new name";
    const fix = `init does not move a bucket. ${ways}`;
    results.push(warning(BACKUP_BUCKET, `${url} is in ${location}, not in ${goal.region}`, fix));
  }
  if (firstObject && flags.includes(UNIFORM_ACCESS)) {
    const detail = `${url} uses object ACLs, which by default let the Viewers, Editors and Owners of ${goal.project} read every backup, whatever the bucket's policy says`;
    const fix = `after init has finished, turn ACLs off:\n${update(goal, [UNIFORM_ACCESS], false).command}`;
    results.push(warning(BACKUP_BUCKET, detail, fix));
  }
  // A new lifecycle rule would at once delete backups that someone may have chosen to keep.
  for (const { title, command } of firstObject ? updates : [])
    results.push(
      warning(
        BACKUP_BUCKET,
        `${url} holds objects, so init leaves out this step. ${title}`,
        `if you want that, run:\n${command}`,
      ),
    );
  return { policy: policy.value, location, firstObject, results, actions: firstObject ? [] : updates };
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
