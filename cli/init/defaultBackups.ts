import { type CheckResult, notChecked, ok, problem } from "../preflight/checkResult.ts";
import { ACCOUNT_ADMIN_ROLE } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import { lookUpFailed, type Part, withAlternative } from "./action.ts";
import { BILLED_DAYS } from "./backupBucket.ts";
import { type BackupGoal, BUCKET_FLAGS } from "./backupFlags.ts";
import { inspectBackups } from "./backups.ts";
import { inspectNamedBucket } from "./bucketOwner.ts";
import type { Goal } from "./goal.ts";
import { hasLine, isSetInFile } from "./localProject.ts";
import { listAccounts } from "./serviceAccounts.ts";
import { ACCOUNT_SETTINGS, inspectVmAccount, ownAccountOf, type VmAccount } from "./vmAccount.ts";

// The backups that a new protected stack gets without any flag. Only the user may decide to go without them, so whatever
// prevents them stops `init`.

const CHECK = "Backups";
const SUFFIX = "-etcd-backups";
const MAX_BUCKET_NAME_LENGTH = 63;

interface BackupSetup {
  /** The bucket that this run sets up, if any. */
  readonly bucket: BackupGoal | undefined;
  readonly vmAccount: VmAccount;
  readonly backups: Part;
}

/** What the choice of the bucket depends on, besides the goal. */
interface Known {
  readonly login: Login;
  readonly hasResources: boolean;
  /** False if the stack has resources, or may have some that this login cannot see yet. */
  readonly isNewStack: boolean;
  /** The people on call, who have to be able to restore from a bucket that this run sets up. */
  readonly onCall: readonly string[];
  readonly hasAlerts: boolean;
}

/**
 * Chooses between the bucket of the flags, the default bucket and none, and finds out what that choice needs.
 *
 * @throws Error if `--backup-admin` is given without a bucket to which it could apply.
 */
export async function inspectBackupSetup(goal: Goal, known: Known): Promise<BackupSetup> {
  const { login, hasResources, isNewStack, onCall } = known;
  const inspect = async (bucket: BackupGoal | undefined): Promise<BackupSetup> => {
    const chosen = { ...goal, backups: bucket };
    const vmAccount = await inspectVmAccount(chosen, hasResources, known.hasAlerts);
    const backups = await inspectBackups(chosen, login, hasResources, vmAccount, onCall);
    return { bucket, vmAccount, backups };
  };
  const without = async (backups: Part) => ({ ...(await inspect(undefined)), backups });
  if (goal.backups) return inspect(goal.backups);

  const bucket = defaultBucketOf(goal);
  const isNamed = goal.settings.backupBucket === bucket.bucket;
  const named = isNewStack ? await inspectNamedBucket(goal) : {};
  if (named.cannotBeForced) return without(named);
  if (
    !(isNamed ? needsUpdate(goal, isNewStack, !!named.lacksGrant) : isNewStack && leavesBackupsOpen(goal))
  ) {
    if (goal.backupAdmin === undefined)
      return without(isNewStack && !goal.local.readsStackFile ? { results: [UNKNOWN_IN_PROGRAM] } : named);
    throw new Error(
      `--backup-admin: this stack does not use the default bucket, so give it together with ${BUCKET_FLAGS}: docs/operate/backup.md#the-default-bucket`,
    );
  }

  const alternative = `To choose a bucket yourself instead, give ${BUCKET_FLAGS}.\nTo go without backups, write \`${goal.local.name}:backupBucket: ""\` in Pulumi.${goal.local.stack}.yaml.`;
  const obstacle = hasResources ? undefined : await checkAccount(goal);
  if (obstacle) return without(withAlternative({ results: [obstacle], cannotBeForced: true }, alternative));
  const { vmAccount, backups } = await inspect(bucket);
  if (isNamed) return { bucket, vmAccount, backups };
  const results = [...(backups.results ?? []), ...(backups.settings ? [costAndLimits(goal, bucket)] : [])];
  return {
    bucket,
    vmAccount: withAlternative(vmAccount, alternative),
    backups: withAlternative({ ...backups, results }, alternative),
  };
}

const UNKNOWN_IN_PROGRAM = notChecked(
  CHECK,
  "whether your program sets backupBucket. Without it, the cluster has no backups",
  `to create a bucket for them, give ${BUCKET_FLAGS}`,
);

/** The bucket is in the cluster's project and region, so that no data goes to a place that the user has not chosen. */
function defaultBucketOf({ project, local, settings, backupAdmin: admin }: Goal): BackupGoal {
  // A name with a dot would have to be a domain that the user has verified.
  const stem = `${project}-${local.stack}`.toLowerCase().replace(/[^\w-]/g, "-");
  const bucket = stem.slice(0, MAX_BUCKET_NAME_LENGTH - SUFFIX.length) + SUFFIX;
  return { bucket, project, region: settings.region, admin, isDefault: true };
}

/** Any `backupBucket` line is the user's decision, even an empty one. */
function leavesBackupsOpen({ local, settings }: Goal): boolean {
  return local.readsStackFile && settings.deletionProtection && !hasLine(local, "backupBucket");
}

/**
 * Whether a default bucket that an earlier run has set up gets another administrator or account, or is left behind in
 * another region. Otherwise it is not set up again, because a colleague who reruns `init` may have no access to it.
 */
function needsUpdate(
  { backupAdmin, formerRegion, local }: Goal,
  isNewStack: boolean,
  lacksGrant: boolean,
): boolean {
  const hasMoved = formerRegion !== undefined || !isSetInFile(local, "serviceAccountEmail");
  return backupAdmin !== undefined || lacksGrant || (isNewStack && hasMoved);
}

/** Returns a problem unless the stack's file names the controllers' account, or `init` can create a new one. */
async function checkAccount(goal: Goal): Promise<CheckResult | undefined> {
  const { local, project } = goal;
  const encrypted = ACCOUNT_SETTINGS.find((name) => local.encryptedSettings.includes(name));
  if (encrypted) {
    const detail = `${encrypted} is encrypted, so init cannot tell which account will add the backups`;
    return problem(CHECK, detail, "store it in plain text");
  }
  if (isSetInFile(local, "serviceAccountEmail")) return undefined;

  const [email, accounts] = [ownAccountOf(goal), await listAccounts(project)];
  if (accounts instanceof Error) return lookUpFailed(CHECK, accounts, ACCOUNT_ADMIN_ROLE);
  // The account may be another cluster's, whose VMs could then write to this stack's backups.
  if (!accounts.some((account) => account.email === email)) return undefined;
  return problem(
    CHECK,
    `the account ${email}, which would add the backups, exists, and Pulumi.${local.stack}.yaml does not name it`,
    "if another cluster uses that account, set namePrefix. If not, set serviceAccountEmail to it",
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
