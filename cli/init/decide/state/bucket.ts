import {
  asWarning,
  type CheckResult,
  notChecked,
  ok,
  problem,
  warning,
} from "../../../preflight/checkResult.ts";
import { type Fact, observed } from "../../../preflight/fact.ts";
import { installerNeed, type Role, rolesOf } from "../../../preflight/roles.ts";
import { STORAGE_ADMIN_ROLE } from "../../../preflight/roleTable.ts";
import { bucketUses } from "../../../preflight/uses.ts";
import type { Bucket, BucketDescription } from "../../facts/facts.ts";
import type { Goal } from "../../goal/goal.ts";
import { defaultBucketOf } from "../../goal/neighbours.ts";
import { type Action, withJsonFile } from "../action.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { checkDeletedBucket, SOFT_DELETE_SECONDS } from "../buckets.ts";
import { accessTo, grantToCaller } from "../grants.ts";
import { lookUpFailed, type Part, refused } from "../part.ts";

const CHECK = "State bucket";
const ACCESS = "access to the state";
export const UPDATE_BUCKET = "storage.buckets.update";
const KEEP_OLD_STATES = {
  rule: [{ action: { type: "Delete" }, condition: { daysSinceNoncurrentTime: 90, numNewerVersions: 200 } }],
};

/** Finds out what the bucket for Pulumi's state lacks. */
export function planStateBucket(situation: Situation): Part {
  const { backend, local, facts } = situation;
  if (!("bucket" in backend)) {
    const where = backend.isInPulumiCloud ? "Pulumi Cloud" : "its backend";
    return {
      results: [
        ok("State", `the stack ${backend.name} stays in ${where}, so it needs no bucket and no KMS key`),
      ],
    };
  }
  const { bucket, searchFailure } = backend;
  if (searchFailure !== undefined) {
    const detail = `gs://${defaultBucketOf(situation.project)} could not be read, and may have the stack ${local.stack} already: ${searchFailure}`;
    const fix = `if a colleague has created the stack, pull its files. If it is new, give --bucket ${bucket}`;
    return refused(problem(CHECK, detail, fix));
  }
  const found = observed(facts.stateBucket, "The state's bucket");
  if (found.state === "unreadable")
    return {
      actions: newBucket(situation, bucket),
      results: [lookUpFailed(CHECK, found.reason, STORAGE_ADMIN_ROLE)],
    };
  if (found.state === "absent") {
    // The project cannot be asked instead: Owners and Editors get these permissions from each new bucket's own policy.
    const unchecked = notChecked("Permissions", `on gs://${bucket}, which does not exist yet`);
    const deleted = facts.stateRecoverableUntil
      ? checkDeletedBucket(CHECK, bucket, facts.stateRecoverableUntil, true)
      : [];
    return { actions: newBucket(situation, bucket), results: [unchecked, ...deleted] };
  }

  const { owner, description } = found.value;
  const elsewhere = `gs://${bucket} ${owner === "unknown" ? "may be" : "is"} in another project`;
  if (!usesExistingBucket(situation, found))
    return refused(
      problem(
        CHECK,
        elsewhere,
        `give --bucket with another name, or with ${bucket} if it belongs to your organisation`,
      ),
    );
  const locked =
    (owner === "this project" || backend.isBucketChosen) && checkOverwritable(bucket, description);
  // The settings of another project's bucket are left alone.
  const part = existingBucket(
    situation,
    bucket,
    owner === "this project" && !locked ? description : undefined,
  );
  if (locked) {
    // A stack with resources shows that Pulumi can write there, and a versioned bucket may allow it.
    const mayWork = situation.hasResources || !!description?.versioning?.enabled;
    return {
      ...part,
      results: [mayWork ? asWarning(locked) : locked, ...part.results],
      cannotBeForced: !mayWork,
    };
  }
  if (owner === "this project" || (owner === "unknown" && local.secretsProvider)) return part;
  const fix =
    "go on only if it belongs to your organisation, because its owner can read and change the state";
  return { ...part, results: [warning(CHECK, elsewhere, fix), ...part.results] };
}

/** A stranger who owns the bucket could read and change the state, so a bucket elsewhere has to be the user's choice. */
export function usesExistingBucket({ backend, local }: Goal, { value: found }: Fact<Bucket>): boolean {
  if (!found || !("bucket" in backend)) return false;
  // A colleague without roles on the project works with the bucket that the stack already uses.
  return (
    found.owner === "this project" ||
    backend.isBucketChosen ||
    (found.owner === "unknown" && !!local.secretsProvider)
  );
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

function newBucket(situation: Situation, bucket: string): Action[] {
  const { project, settings } = situation;
  const create: Action = {
    title: `Create the bucket gs://${bucket} for Pulumi's state`,
    command: `gcloud storage buckets create gs://${bucket} --location=${settings.region} --uniform-bucket-level-access --public-access-prevention --project=${project}`,
    needs: installerNeed("storage.buckets.create", project),
    uses: bucketUses(
      SOFT_DELETE_SECONDS,
      (flag) => `create a bucket yourself with \`${flag}\`, and give --bucket`,
    ),
  };
  return [
    create,
    keepVersions(bucket, project),
    ...grantToCaller(situation, rolesOnBucket(situation), ACCESS),
  ];
}

/** @param own undefined unless `init` may change the bucket's settings. */
function existingBucket(
  situation: Situation,
  bucket: string,
  own: BucketDescription | undefined,
): Part & { results: CheckResult[] } {
  const [use] = rolesOnBucket(situation) as [Role];
  const { mayUse, may } = accessTo(situation, use);
  const grants =
    !mayUse && use.on.toGrant.permissions.every(may) ? grantToCaller(situation, [use], ACCESS) : [];
  const lacksVersions = own !== undefined && !own.versioning?.enabled;
  const updates = lacksVersions && may(UPDATE_BUCKET) ? [keepVersions(bucket, situation.project)] : [];
  const { stack } = situation.facts;

  const results: CheckResult[] = [];
  if (lacksVersions && updates.length === 0) {
    const fix = `ask an administrator to run:\ngcloud storage buckets update gs://${bucket} --versioning`;
    results.push(warning(CHECK, `gs://${bucket} keeps no old versions of the state`, fix));
  }
  // Without the role, the state is expected to be unreadable.
  if (stack.state === "unreadable" && mayUse)
    results.push(lookUpFailed(CHECK, stack.reason, `${use.role} for Pulumi's login`));
  const needs = grants.length > 0 ? [] : [{ ...use, isCertain: stack.state === "unreadable" }];
  return { actions: [...updates, ...grants], results, needs };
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

function rolesOnBucket(situation: Situation): Role[] {
  return rolesOf("deployer", roleScopeOf(situation), "stateBucket");
}
