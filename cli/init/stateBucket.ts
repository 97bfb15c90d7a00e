import { asWarning, type CheckResult, notChecked, problem, warning } from "../preflight/checkResult.ts";
import { grantCommand, onBucket, onProject } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import { bucketUses } from "../preflight/uses.ts";
import { type Action, lookUpFailed, type Part, permissionsOn, withJsonFile } from "./action.ts";
import type { BucketBackend } from "./backend.ts";
import { checkDeletedBucket } from "./deletedBucket.ts";
import { type BucketDescription, findBucket } from "./findBucket.ts";
import type { Goal } from "./goal.ts";
import { findStack } from "./stacks.ts";

const CHECK = "State bucket";
const ADMIN_ROLE = "roles/storage.admin";
export const STATE_ROLE = "roles/storage.objectAdmin";
const [UPDATE, SET_POLICY] = ["storage.buckets.update", "storage.buckets.setIamPolicy"];
/** What Google gives a new bucket: 7 days. */
export const SOFT_DELETE_SECONDS = 604_800;
const KEEP_OLD_STATES = {
  rule: [{ action: { type: "Delete" }, condition: { daysSinceNoncurrentTime: 90, numNewerVersions: 200 } }],
};

export interface StateBucket extends Part {
  /** The number of resources in the stack. Undefined if there is no stack. */
  readonly resources?: number | undefined;
  /** Why it is unknown whether the bucket has the stack. */
  readonly unreadable?: Error;
}

/** Finds out what the bucket for Pulumi's state lacks, and whether the stack is in it. */
export async function inspectBucket(
  goal: Goal,
  backend: BucketBackend,
  login: Login,
  projectNumber: string | undefined,
): Promise<StateBucket> {
  const { project, local } = goal;
  const { bucket, isBucketChosen } = backend;
  try {
    // A stranger who owns the bucket could read and change the state.
    const found = await findBucket(bucket, project, projectNumber);
    if (!found) {
      const { results = [], ...part } = newBucket(goal, bucket, login);
      // Only a stack that has been created before can have had its state in a deleted bucket.
      const deleted = local.secretsProvider ? await checkDeletedBucket(CHECK, bucket, project) : [];
      return { ...part, results: [...results, ...deleted] };
    }
    const locked =
      (found.owner === "this project" || isBucketChosen) && checkOverwritable(bucket, found.description);
    if (locked) {
      const existing = await existingBucket(goal, bucket, login);
      // A stack with resources shows that Pulumi can write there, and a versioned bucket may allow it.
      const mayWork = !!existing.resources || !!found.description?.versioning?.enabled;
      const results = [mayWork ? asWarning(locked) : locked, ...(existing.results ?? [])];
      return { ...existing, results, cannotBeForced: !mayWork };
    }
    if (found.owner === "this project") return await existingBucket(goal, bucket, login, found.description);

    const detail = `gs://${bucket} ${found.owner === "unknown" ? "may be" : "is"} in another project`;
    // A colleague without roles on the project works with the bucket that the stack already uses.
    if (found.owner === "unknown" && local.secretsProvider) return await existingBucket(goal, bucket, login);
    if (isBucketChosen) {
      const existing = await existingBucket(goal, bucket, login);
      const fix =
        "go on only if it belongs to your organisation, because its owner can read and change the state";
      return { ...existing, results: [warning(CHECK, detail, fix), ...(existing.results ?? [])] };
    }
    const fix = `give --bucket with another name, or with ${bucket} if it belongs to your organisation`;
    return { results: [problem(CHECK, detail, fix)], cannotBeForced: true };
  } catch (error) {
    return {
      ...newBucket(goal, bucket, login),
      results: [lookUpFailed(CHECK, error as Error, ADMIN_ROLE)],
      unreadable: error as Error,
    };
  }
}

/** Pulumi overwrites the state and deletes its lock in every run. */
function checkOverwritable(
  bucket: string,
  description: BucketDescription | undefined,
): CheckResult | undefined {
  const refuse = (what: string, flag: string) =>
    problem(
      CHECK,
      `gs://${bucket} has ${what}, which can keep Pulumi from overwriting the state and deleting its lock`,
      `for a new stack, give --bucket with another bucket. Or, if nothing in this one needs that protection, remove it:\ngcloud storage buckets update gs://${bucket} ${flag}`,
    );
  if (description?.retentionPolicy) return refuse("a retention policy", "--clear-retention-period");
  if (description?.defaultEventBasedHold)
    return refuse("a default event-based hold", "--no-default-event-based-hold");
  return undefined;
}

function newBucket({ project, settings }: Goal, bucket: string, { member }: Login): Part {
  const create: Action = {
    title: `Create the bucket gs://${bucket} for Pulumi's state`,
    command: `gcloud storage buckets create gs://${bucket} --location=${settings.region} --uniform-bucket-level-access --public-access-prevention --project=${project}`,
    needs: {
      on: onProject(project),
      role: ADMIN_ROLE,
      permissions: ["storage.buckets.create"],
      isCertain: true,
    },
    uses: bucketUses(
      SOFT_DELETE_SECONDS,
      (flag) => `create a bucket yourself with \`${flag}\`, and give --bucket`,
    ),
  };
  return {
    actions: [create, keepVersions(bucket, project), ...grantAccess(bucket, member)],
    // The project cannot be asked instead: Owners and Editors get these permissions from each new bucket's own policy.
    results: [notChecked("Permissions", `on gs://${bucket}, which does not exist yet`)],
  };
}

/** @param own undefined unless the bucket is known to be in the project. The settings of any other bucket are left alone. */
async function existingBucket(
  goal: Goal,
  bucket: string,
  login: Login,
  own?: BucketDescription,
): Promise<StateBucket> {
  const permissions = ["create", "delete", "get", "list"].map((verb) => `storage.objects.${verb}`);
  const use = { on: onBucket(bucket), role: STATE_ROLE, permissions };
  const [{ mayUse, granted }, stack] = await Promise.all([
    permissionsOn(login, use, [UPDATE, SET_POLICY]),
    findStack(goal.local, `gs://${bucket}`).catch((error: Error) => error),
  ]);
  const grants = !mayUse && granted.includes(SET_POLICY) ? grantAccess(bucket, login.member) : [];
  const lacksVersions = own !== undefined && !own.versioning?.enabled;
  const updates = lacksVersions && granted.includes(UPDATE) ? [keepVersions(bucket, goal.project)] : [];

  const results: CheckResult[] = [];
  if (lacksVersions && updates.length === 0) {
    const fix = `ask an administrator to run:\ngcloud storage buckets update gs://${bucket} --versioning`;
    results.push(warning(CHECK, `gs://${bucket} keeps no old versions of the state`, fix));
  }
  // Without the role, the state is expected to be unreadable.
  if (stack instanceof Error && mayUse)
    results.push(lookUpFailed(CHECK, stack, `${STATE_ROLE} for Pulumi's login`));
  return {
    actions: [...updates, ...grants],
    results,
    needs: grants.length > 0 ? [] : [{ ...use, isCertain: stack instanceof Error }],
    ...(stack instanceof Error ? { unreadable: stack } : { resources: stack?.resources }),
  };
}

function keepVersions(bucket: string, project: string): Action {
  return {
    title:
      "Keep old versions in the bucket for 90 days, and always the newest 200 (replaces its lifecycle rules)",
    command: withJsonFile(
      KEEP_OLD_STATES,
      `gcloud storage buckets update gs://${bucket} --versioning --lifecycle-file="$FILE" --project=${project}`,
    ),
  };
}

function grantAccess(bucket: string, member: string | undefined): Action[] {
  const command = grantCommand(onBucket(bucket), member, STATE_ROLE);
  return member ? [{ title: `Grant ${member} access to the state`, command }] : [];
}
