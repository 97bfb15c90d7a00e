import { type CheckResult, callFailed, ok, problemsIn, warning } from "../preflight/checkResult";
import { checkPermissions } from "../preflight/permissions";
import type { Login } from "../preflight/tools";
import { BILLED_DAYS } from "./backupBucket";
import { type BackupGoal, BUCKET_FLAGS } from "./backupFlags";
import { type Backups, inspectBackups } from "./backups";
import type { Goal } from "./goal";
import { isSetInFile } from "./localProject";
import { ACCOUNT_ADMIN_ROLE, listAccounts } from "./serviceAccounts";
import type { StateBucket } from "./stateBucket";
import { inspectVmAccount, ownAccountOf, type VmAccount } from "./vmAccount";

// The backups that a new protected stack gets without any flag. The user has not asked for them, so whatever prevents
// them is a warning, and `init` goes on.

const CHECK = "Backups";
const DOCS = "docs/operate/backup.md#the-default-bucket";
const SUFFIX = "-etcd-backups";
const MAX_BUCKET_NAME_LENGTH = 63;
/** These settings decide which account the controllers run as, and who must be able to act as it. */
const ACCOUNT_SETTINGS = ["serviceAccountEmail", "namePrefix", "osLoginServiceAccount"];

interface BackupSetup {
  /** The bucket that this run sets up, if any. */
  readonly bucket: BackupGoal | undefined;
  readonly vmAccount: VmAccount;
  readonly backups: Backups;
}

/**
 * Chooses between the bucket of the flags, the default bucket and none, and finds out what that choice needs.
 *
 * @throws Error if `--backup-admin` is given without a bucket to which it could apply.
 */
export async function inspectBackupSetup(
  goal: Goal,
  login: Login,
  state: StateBucket,
  hasIamApi: boolean,
): Promise<BackupSetup> {
  const hasResources = !!state.resources;
  const inspect = async (bucket: BackupGoal | undefined): Promise<BackupSetup> => {
    const chosen = { ...goal, backups: bucket };
    const vmAccount = await inspectVmAccount(chosen, hasResources, hasIamApi);
    return { bucket, vmAccount, backups: await inspectBackups(chosen, login, hasResources, vmAccount) };
  };
  const without = async (reason: CheckResult) => ({
    ...(await inspect(undefined)),
    backups: { results: [reason] },
  });
  if (goal.backups) return inspect(goal.backups);

  const bucket = defaultBucketOf(goal);
  // A stack that has been created before may have resources that this login cannot see yet.
  const isNewStack = !hasResources && !(state.unreadable && goal.local.secretsProvider);
  const isNamed = goal.settings.backupBucket === bucket.bucket;
  if (!(isNamed ? needsUpdate(goal, isNewStack) : isNewStack && leavesBackupsOpen(goal))) {
    if (goal.backupAdmin === undefined) return inspect(undefined);
    throw new Error(
      `--backup-admin: this stack does not use the default bucket, so give it together with ${BUCKET_FLAGS}: ${DOCS}`,
    );
  }

  const accountObstacle = hasResources ? undefined : await checkAccount(goal, hasIamApi);
  if (accountObstacle) return without(accountObstacle);
  const setup = await inspect(bucket);
  // The stack relies on a bucket that its file names, so a problem with that bucket stops `init`.
  if (isNamed) return setup;

  const { actions = [], results = [], settings = {}, creation } = setup.backups;
  const needs = [...(setup.vmAccount.actions ?? []), ...actions].flatMap((action) => action.needs ?? []);
  const problems = problemsIn([...results, ...(await checkPermissions(login, needs))]);
  if (problems.length > 0) return without(noBackups(problems.map(({ detail }) => detail).join("; ")));
  // No check can foresee every refusal, such as that of a custom organisation policy.
  const warnOnFailure = (error: string) => noBackups(`gs://${bucket.bucket} could not be created: ${error}`);
  const backups = {
    actions: actions.map((action) => (action === creation ? { ...action, warnOnFailure } : action)),
    results: [...results, costAndLimits(goal, bucket)],
    settings,
  };
  return { ...setup, backups };
}

/** The bucket is in the cluster's project and region, so that no data goes to a place that the user has not chosen. */
function defaultBucketOf({ project, local, settings, backupAdmin: admin }: Goal): BackupGoal {
  // A name with a dot would have to be a domain that the user has verified.
  const stem = `${project}-${local.stack}`.toLowerCase().replace(/[^\w-]/g, "-");
  const bucket = stem.slice(0, MAX_BUCKET_NAME_LENGTH - SUFFIX.length) + SUFFIX;
  return { bucket, project, region: settings.region, admin, isDefault: true };
}

/** Any `backupBucket` line is the user's decision, even an empty one. */
function leavesBackupsOpen({ local, settings }: Goal): boolean {
  const hasLine = "backupBucket" in local.settings || local.encryptedSettings.includes("backupBucket");
  return local.readsStackFile && settings.deletionProtection && !hasLine;
}

/**
 * Whether a default bucket that an earlier run has set up gets another administrator or account, or is left behind in
 * another region. Otherwise it is not inspected, because a colleague who reruns `init` may have no access to it.
 */
function needsUpdate({ backupAdmin, formerRegion, local }: Goal, isNewStack: boolean): boolean {
  const hasMoved = formerRegion !== undefined || !isSetInFile(local, "serviceAccountEmail");
  return backupAdmin !== undefined || (isNewStack && hasMoved);
}

/** Returns a warning unless the stack's file names the controllers' account, or `init` can create a new one. */
async function checkAccount(goal: Goal, hasIamApi: boolean): Promise<CheckResult | undefined> {
  const { local, project } = goal;
  const encrypted = ACCOUNT_SETTINGS.find((name) => local.encryptedSettings.includes(name));
  if (encrypted) return noBackups(`${encrypted} is encrypted`, "Store it in plain text, and run init again.");
  // `init` looks again once it has enabled the API.
  if (isSetInFile(local, "serviceAccountEmail") || !hasIamApi) return undefined;

  const [email, accounts] = [ownAccountOf(goal), await listAccounts(project)];
  if (accounts instanceof Error) {
    // The failed call's result makes `init` wait for an API that it has only just enabled.
    const failed = callFailed(CHECK, accounts);
    const reason = `it cannot tell whether ${email} exists: ${failed.detail}`;
    return { ...failed, ...noBackups(reason, `Get ${ACCOUNT_ADMIN_ROLE}, and run init again.`) };
  }
  // The account may be another cluster's, whose VMs could then write to this stack's backups.
  if (!accounts.some((account) => account.email === email)) return undefined;
  return noBackups(
    `the account ${email} exists, and Pulumi.${local.stack}.yaml does not name it`,
    "If another cluster uses that account, set namePrefix. If not, set serviceAccountEmail to it. Then run init again.",
  );
}

function noBackups(reason: string, remedy?: string): CheckResult {
  const choices = `To choose a bucket yourself, run init with ${BUCKET_FLAGS}. To do without backups, set backupBucket to "": ${DOCS}`;
  return warning(
    CHECK,
    `init sets up no backups, because ${reason}`,
    remedy ? `${remedy}\n${choices}` : choices,
  );
}

function costAndLimits({ settings }: Goal, { bucket, project, region }: BackupGoal): CheckResult {
  const { backupIntervalMinutes } = settings;
  const copies = (BILLED_DAYS * 24 * 60) / backupIntervalMinutes;
  const lines = [
    `every ${backupIntervalMinutes} minutes, to gs://${bucket}. Each is stored for ${BILLED_DAYS} days, so Google bills for ${copies} copies of the database.`,
    `A bucket in another project and region would also survive the loss of ${project} or ${region}, and would add a charge for traffic between the regions.`,
    `For that, give ${BUCKET_FLAGS}. To do without backups, set backupBucket to "".`,
  ];
  return ok(CHECK, lines.join("\n"));
}
