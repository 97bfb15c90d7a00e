import { parseBackup, WRITER_ROLE } from "../../core/etcd/backup.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { UNDELETE_DOCS } from "../backups/storage.ts";
import { type CheckResult, notChecked, problem, problemsIn, warning } from "../preflight/checkResult.ts";
import { grantCommand, onBucket } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import { lookUpFailed, type Part } from "./action.ts";
import { CHECK, inspectBackupBucket } from "./backupBucket.ts";
import type { BackupGoal } from "./backupFlags.ts";
import { listingGrant } from "./backupListing.ts";
import {
  ADMIN_ROLE,
  type Grant,
  hasGrant,
  hasOnlyDefaultGrants,
  hasWriterFrom,
  policyActions,
} from "./backupPolicy.ts";
import { checkOtherStacks, checkOtherWriters, earlierBackupsIn } from "./bucketOwner.ts";
import { accountOf } from "./github/jobs.ts";
import type { Goal } from "./goal.ts";
import { accountExists } from "./serviceAccounts.ts";
import { stackName } from "./stackActions.ts";
import { ownAccountOf, type VmAccount } from "./vmAccount.ts";

/** Finds out what has to be created and granted for backups to the goal's bucket. */
export async function inspectBackups(
  goal: Goal,
  login: Login,
  hasResources: boolean,
  vmAccount: VmAccount,
  onCall: readonly string[],
): Promise<Part> {
  const { backups, project, settings } = goal;
  if (!backups) return {};
  const admin = backups.admin ?? login.member;
  if (!admin) return refused([problem(CHECK, "gcloud does not say who you are", "give --backup-admin")]);

  const controllers = vmAccount.email || ownAccountOf(goal);
  const nightly = accountOf("verify", project);
  const [found, controllersExist, nightlyExists] = await Promise.all([
    inspectBackupBucket(backups).catch((error: Error) => error),
    vmAccount.isNew || accountExists(controllers, project),
    accountExists(nightly, project),
  ]);
  if (found instanceof Error)
    return refused([lookUpFailed(CHECK, found, `${ADMIN_ROLE} on the project ${backups.project}`)]);
  const { policy, location, firstObject = "", actions = [], results = [] } = found;
  if (problemsIn(results).length > 0 && actions.length === 0) return refused(results);
  // A running stack has two accounts for a while when it changes from one to the other.
  const shared =
    !hasResources &&
    (checkOtherStacks(goal, backups.bucket) ?? (policy && checkOtherWriters(goal, backups.bucket, policy)));
  if (shared) return refused([shared]);

  const write: Grant = { role: WRITER_ROLE, member: `serviceAccount:${controllers}`, purpose: "add backups" };
  const list = listingGrant(project);
  // A program that sets its arguments in code may run the controllers as another account, and name the bucket there.
  const { readsStackFile } = goal.local;
  const isWrittenTo = readsStackFile
    ? hasGrant(policy ?? {}, write)
    : hasResources && hasWriterFrom(policy ?? {}, project) && parseBackup(firstObject) !== undefined;
  const isInUse = settings.backupBucket === backups.bucket || isWrittenTo;
  // A new policy would lock out the bucket's users, and `restore latest` could pick another cluster's backup.
  if (firstObject && !isInUse) {
    const detail = `gs://${backups.bucket} already holds objects, and is not this stack's backupBucket`;
    const other = backups.isDefault ? "" : ". Otherwise give --backup-bucket a new name";
    return refused([
      problem(
        CHECK,
        detail,
        `if they are this stack's backups, set backupBucket to ${backups.bucket}${other}`,
      ),
    ]);
  }
  // The user has not chosen the default bucket, so an existing one must be as an interrupted run would have left it.
  if (backups.isDefault && policy && settings.backupBucket !== backups.bucket) {
    const isOwn = location === backups.region && (isWrittenTo || hasOnlyDefaultGrants(policy, project));
    const detail = `gs://${backups.bucket} exists, and was not created for this stack`;
    if (!isOwn) return refused([problem(CHECK, detail, "if nobody needs it, delete it")]);
  }

  const mayGrantWrite = controllersExist ?? (hasResources || !!vmAccount.email);
  if (backups.isDefault && !mayGrantWrite) {
    const detail = `the controllers' account ${controllers} does not exist`;
    return refused([problem(CHECK, detail, "create it, or correct serviceAccountEmail")]);
  }
  const grants = [...(mayGrantWrite ? [write] : []), ...(nightlyExists ? [list] : [])];
  const restorers = onCall.map((member) => ({
    role: ADMIN_ROLE,
    member,
    purpose: "read and restore backups",
  }));
  const setPolicy = policyActions(backups, policy, admin, [...grants, ...restorers]);
  const grant = ({ member, role }: Grant) => grantCommand(onBucket(backups.bucket), member, role);
  const caveats = [
    // Only the backup project has been searched for a deleted bucket, and the user may have named another one.
    !policy &&
      hasResources &&
      isInUse &&
      !results.some(({ check }) => check === CHECK) &&
      warning(
        CHECK,
        `gs://${backups.bucket} is this stack's backupBucket, but does not exist`,
        `if it was deleted from a project other than ${backups.project} in the last 7 days, stop here, and recover it and its backups with \`gcloud storage restore\`. A new bucket of that name would block this: ${UNDELETE_DOCS}`,
      ),
    backups.project === project &&
      !backups.isDefault &&
      warning(
        CHECK,
        `gs://${backups.bucket} is in the cluster's own project, so whoever takes over that project also gets the backups`,
        "give --backup-project another project",
      ),
    !readsStackFile &&
      notChecked(
        CHECK,
        `whether your program runs the controllers as ${controllers}`,
        `with namePrefix or serviceAccountEmail, run:\n${grant({ ...write, member: "serviceAccount:EMAIL" })}`,
      ),
    nightlyExists === undefined &&
      hasResources &&
      !hasGrant(policy ?? {}, list) &&
      notChecked(CHECK, `whether ${nightly} exists`, `if it does, run:\n${grant(list)}`),
  ];
  const isRunning =
    hasResources && isWrittenTo && (settings.backupBucket === backups.bucket || !readsStackFile);
  // In a deployed program of the user's own, the account is not late but has another name.
  const isAccountLate = !mayGrantWrite && !(hasResources && !readsStackFile);
  return {
    // Updating a bucket changes the etag of its policy, so a policy that has been read is written first.
    actions: policy ? [...setPolicy, ...actions] : [...actions, ...setPolicy],
    results: [...results, ...caveats.filter((caveat) => caveat !== false)],
    ...(isRunning ? {} : { settings: { backupBucket: backups.bucket } }),
    ...(hasResources && !isRunning ? { afterUp: [toolCommand("backup", { stack: stackName(goal) })] } : {}),
    ...(firstObject && !hasResources ? await earlierBackupsIn(goal, backups.bucket) : {}),
    ...(isAccountLate && {
      notes: [
        `The controllers' account ${controllers} does not exist yet. Backups fail until you run init again, after \`pulumi up\`.`,
      ],
      afterUp: [toolCommand(`init --project ${project} ${flagsOf(backups)}`, { stack: goal.local.stack })],
    }),
  };
}

/** Not even `--force` may send backups to such a bucket. */
function refused(results: readonly CheckResult[]): Part {
  return { results, cannotBeForced: true };
}

function flagsOf({ bucket, project, region }: BackupGoal): string {
  return `--backup-bucket ${bucket} --backup-project ${project} --backup-region ${region}`;
}
