import { parseBackup, WRITER_ROLE } from "../../../../core/etcd/backup.ts";
import { toolCommand } from "../../../../core/toolCommand.ts";
import { UNDELETE_DOCS } from "../../../backups/undelete.ts";
import type { Binding } from "../../../iamPolicy.ts";
import { type CheckResult, notChecked, problem, warning } from "../../../preflight/checkResult.ts";
import { grantCommand, onBucket } from "../../../preflight/iam.ts";
import { stackName } from "../../goal/backend.ts";
import type { BackupGoal } from "../../goal/backups.ts";
import { accountOf } from "../../goal/jobs.ts";
import { canSee } from "../../goal/localProject.ts";
import { peopleOnCall } from "../answers/peopleOnCall.ts";
import type { Situation } from "../answers/situation.ts";
import { ownAccountOf } from "../answers/vmAccount.ts";
import { planOptionalGrant } from "../grants.ts";
import { joined, type Part, refused } from "../part.ts";
import { accountExists } from "../serviceAccounts.ts";
import { BACKUP_BUCKET, type BackupBucket, planBackupBucket } from "./bucket.ts";
import { costAndLimits, withOtherWays } from "./choice.ts";
import { isExpectedLocation } from "./location.ts";
import { checkOtherStacks, checkOtherWriters } from "./ownership.ts";
import { bucketGrants, hasGrant, hasOnlyDefaultGrants, hasWriterFrom, policyActions } from "./policy.ts";

/** The backups' part of the plan, for the bucket that {@link chooseBackups} has chosen. */
export function planBackups(situation: Situation): Part {
  const { bucket, isUnasked, instead, renewsGrant } = situation.backupChoice;
  if (renewsGrant && situation.vmAccount.isFromInit) return renewGrant(situation);
  if (!bucket) return instead ?? {};
  const found = planBackupBucket(bucket, situation);
  const part = setUp(situation, bucket, found);
  if (!isUnasked) return part;
  const results = [
    ...(part.results ?? []),
    ...(part.settings ? [costAndLimits(situation, bucket, found)] : []),
  ];
  return withOtherWays(situation, { ...part, results });
}

/** A new account does not get the roles of a deleted one with the same address. */
function renewGrant(situation: Situation): Part {
  const grants = bucketGrants(situation, "controllers", `serviceAccount:${controllersIn(situation)}`);
  return joined(grants.map((grant) => planOptionalGrant(BACKUP_BUCKET, situation, grant)));
}

function setUp(situation: Situation, goal: BackupGoal, bucket: BackupBucket): Part {
  const { project, access, hasResources, vmAccount } = situation;
  const admin = goal.admin ?? access.member;
  if (!admin)
    return refused(problem(BACKUP_BUCKET, "gcloud does not say who you are", "give --backup-admin"));
  if (bucket.cannotBeForced) return bucket;
  const unfit = checkFit(situation, goal, bucket);
  if (unfit) return refused(unfit);

  const controllers = controllersIn(situation);
  const mayGrantWrite =
    (vmAccount.isNew || accountExists(situation, controllers)) ?? (hasResources || vmAccount.isNamed);
  if (goal.isDefault && !mayGrantWrite) {
    const detail = `the controllers' account ${controllers} does not exist`;
    return refused(problem(BACKUP_BUCKET, detail, "create it, or correct serviceAccountEmail"));
  }
  const nightly = accountOf("verify", project);
  const { policy, actions = [], results = [] } = bucket;
  // On a bucket that is in use, the team may have narrowed the roles of those in the record.
  const people = isWrittenTo(situation, bucket) ? (situation.onCall ?? []) : peopleOnCall(situation);
  const setPolicy = policyActions(goal, policy, bucketGrants(situation, "backupAdmin", admin), [
    ...(mayGrantWrite ? bucketGrants(situation, "controllers", `serviceAccount:${controllers}`) : []),
    ...(accountExists(situation, nightly)
      ? bucketGrants(situation, "verify", `serviceAccount:${nightly}`)
      : []),
    ...people.flatMap((member) => bucketGrants(situation, "onCall", member)),
  ]);
  return {
    // Updating a bucket changes the etag of its policy, so a policy that has been read is written first.
    actions: policy ? [...setPolicy, ...actions] : [...actions, ...setPolicy],
    results: [...results, ...caveatsOf(situation, goal, bucket)],
    ...stepsToUse(situation, goal, bucket, mayGrantWrite),
  };
}

/** A program that sets its arguments in code is assumed to leave the account's name as it is. */
function controllersIn(situation: Situation): string {
  return situation.vmAccount.address ?? ownAccountOf(situation);
}

/** Whether this stack's controllers may add backups to the bucket already. */
function isWrittenTo(situation: Situation, { policy = {}, firstObject = "" }: BackupBucket): boolean {
  const { local, project, hasResources } = situation;
  // A program that sets its arguments in code may run the controllers as another account, and name the bucket there.
  return canSee(local)
    ? hasGrant(policy, { role: WRITER_ROLE, member: `serviceAccount:${controllersIn(situation)}` })
    : hasResources && hasWriterFrom(policy, project) && parseBackup(firstObject) !== undefined;
}

/** Returns a problem if the bucket is someone else's. Not even `--force` may send backups there. */
function checkFit(situation: Situation, goal: BackupGoal, bucket: BackupBucket): CheckResult | undefined {
  const { project, settings, hasResources } = situation;
  const { policy, location, firstObject } = bucket;
  // A running stack has two accounts for a while when it changes from one to the other.
  const shared = hasResources
    ? undefined
    : (checkOtherStacks(situation, goal.bucket) ??
      (policy && checkOtherWriters(situation, goal.bucket, policy)));
  if (shared || settings.backupBucket === goal.bucket) return shared;

  const isInUse = isWrittenTo(situation, bucket);
  // A new policy would lock out the bucket's users, and `restore latest` could pick another cluster's backup.
  if (firstObject && !isInUse) {
    const detail = `gs://${goal.bucket} already holds objects, and is not this stack's backupBucket`;
    const other = goal.isDefault ? "" : ". Otherwise give --backup-bucket a new name";
    return problem(
      BACKUP_BUCKET,
      detail,
      `if they are this stack's backups, set backupBucket to ${goal.bucket}${other}`,
    );
  }
  // The user has not chosen the default bucket, so an existing one must be as an interrupted run would have left it.
  if (!goal.isDefault || !policy) return undefined;
  if (isExpectedLocation(goal, location) && (isInUse || hasOnlyDefaultGrants(policy, project)))
    return undefined;
  return problem(
    BACKUP_BUCKET,
    `gs://${goal.bucket} exists, and was not created for this stack`,
    "if nobody needs it, delete it",
  );
}

function caveatsOf(
  situation: Situation,
  goal: BackupGoal,
  { policy, location, results = [] }: BackupBucket,
): CheckResult[] {
  const { project, local, settings, hasResources } = situation;
  const nightly = accountOf("verify", project);
  const toList = bucketGrants(situation, "verify", `serviceAccount:${nightly}`);
  const commands = (grants: readonly Binding[]) =>
    grants.map(({ member, role }) => grantCommand(onBucket(goal.bucket), member, role)).join("\n");
  return [
    // Only the backup project has been searched for a deleted bucket, and the user may have named another one.
    !policy &&
      hasResources &&
      settings.backupBucket === goal.bucket &&
      !results.some(({ check }) => check === BACKUP_BUCKET) &&
      warning(
        BACKUP_BUCKET,
        `gs://${goal.bucket} is this stack's backupBucket, but does not exist`,
        `if it was deleted from a project other than ${goal.project} in the last 7 days, stop here, and recover it and its backups with \`gcloud storage restore\`. A new bucket of that name would block this: ${UNDELETE_DOCS}`,
      ),
    goal.isRegionChosen &&
      goal.region === settings.region &&
      location === settings.region &&
      warning(
        BACKUP_BUCKET,
        `gs://${goal.bucket} is in the cluster's own region, so the backups cannot be read while ${location} is down`,
        "if your data may be stored in another region, keep the backups there: docs/operate/backup.md#set-it-up",
      ),
    goal.project === project &&
      !goal.isDefault &&
      warning(
        BACKUP_BUCKET,
        `gs://${goal.bucket} is in the cluster's own project, so whoever takes over that project also gets the backups`,
        "give --backup-project another project",
      ),
    !canSee(local) &&
      notChecked(
        BACKUP_BUCKET,
        `whether your program runs the controllers as ${controllersIn(situation)}`,
        `with namePrefix or serviceAccountEmail, run:\n${commands(bucketGrants(situation, "controllers", "serviceAccount:EMAIL"))}`,
      ),
    accountExists(situation, nightly) === undefined &&
      hasResources &&
      !toList.every((grant) => hasGrant(policy ?? {}, grant)) &&
      notChecked(BACKUP_BUCKET, `whether ${nightly} exists`, `if it does, run:\n${commands(toList)}`),
  ].filter((caveat) => caveat !== false);
}

/** What is left to do before the bucket gets backups. */
function stepsToUse(
  situation: Situation,
  goal: BackupGoal,
  bucket: BackupBucket,
  mayGrantWrite: boolean,
): Part {
  const { project, local, settings, hasResources } = situation;
  const isRunning =
    hasResources &&
    isWrittenTo(situation, bucket) &&
    (settings.backupBucket === goal.bucket || !canSee(local));
  const turnOn = isRunning ? {} : { settings: { backupBucket: goal.bucket } };
  // In a deployed program of the user's own, the account is not late but has another name.
  if (!mayGrantWrite && (!hasResources || canSee(local)))
    return {
      ...turnOn,
      notes: [
        `The controllers' account ${controllersIn(situation)} does not exist yet. Backups fail until you run init again, after \`pulumi up\`.`,
      ],
      afterUp: [toolCommand(`init --project ${project} ${flagsOf(goal)}`, { stack: local.stack })],
    };
  return {
    ...turnOn,
    afterUp: hasResources && !isRunning ? [toolCommand("backup", { stack: stackName(situation) })] : [],
  };
}

function flagsOf({ bucket, project, region }: BackupGoal): string {
  return `--backup-bucket ${bucket} --backup-project ${project} --backup-region ${region}`;
}
