import { type CheckResult, notChecked, ok, problem } from "../../../preflight/checkResult.ts";
import { observed } from "../../../preflight/fact.ts";
import { ACCOUNT_ADMIN_ROLE } from "../../../preflight/iam.ts";
import type { Facts } from "../../facts/facts.ts";
import { type BackupGoal, BUCKET_FLAGS } from "../../goal/backups.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee, isLeftOpen, isSecret, isSetInFile } from "../../goal/localProject.ts";
import { shortHash } from "../../goal/neighbours.ts";
import type { StackStatus } from "../answers/stackStatus.ts";
import { ownAccountOf } from "../answers/vmAccount.ts";
import { lookUpFailed, type Part, refused, withAlternative } from "../part.ts";
import { BILLED_DAYS } from "./bucket.ts";
import { isMultiRegion, type Placement } from "./location.ts";
import { checkNamedBucket } from "./ownership.ts";

// Which bucket a run sets up: that of the flags, the default one, or none. A new protected stack gets backups without any
// flag. Only the user may decide to go without them, so whatever prevents them stops `init`.

const CHECK = "Backups";
const SUFFIX = "-etcd-backups";
const MAX_BUCKET_NAME_LENGTH = 63;

/** These settings decide which account the controllers run as, and who must be able to act as it. */
const ACCOUNT_SETTINGS = ["serviceAccountEmail", "namePrefix", "osLoginServiceAccount"];

export interface BackupChoice {
  /** The bucket that this run sets up, if any. */
  readonly bucket?: BackupGoal;
  /** Whether the stack gets that bucket without having asked for it, so that the user needs to know the alternatives. */
  readonly isUnasked?: boolean;
  /** What to report if there is no such bucket. */
  readonly instead?: Part;
  /** Whether the stack has no resources, and stays with a bucket that is known to be its own. */
  readonly keepsOwnBucket?: boolean;
  /** Whether that bucket's grant to the controllers has to be made again, because their account was deleted. */
  readonly renewsGrant?: boolean;
}

/** @throws Error if a flag for the default bucket is given without a bucket to which it could apply. */
export function chooseBackups(
  goal: Goal,
  status: StackStatus,
  facts: Pick<Facts, "policies" | "accounts">,
): BackupChoice {
  if (goal.backups) return { bucket: goal.backups };
  const name = bucketToVet(goal, status);
  const named = name ? checkNamedBucket(goal, name, facts) : {};
  if (named.cannotBeForced) return { instead: named };

  const bucket = defaultBucketOf(goal);
  const isNamed = goal.settings.backupBucket === bucket.bucket;
  if (mayUseDefaultBucket(goal, status) && (!isNamed || needsUpdate(goal, !!named.lacksGrant))) {
    const obstacle = status.hasResources ? undefined : checkAccount(goal, facts);
    return obstacle ? { instead: withOtherWays(goal, refused(obstacle)) } : { bucket, isUnasked: !isNamed };
  }
  const flag = flagForDefaultBucket(goal);
  if (flag)
    throw new Error(
      `${flag}: this stack does not use the default bucket, so name one by giving ${BUCKET_FLAGS} together: docs/operate/backup.md#the-default-bucket`,
    );
  if (status.isNewStack && !canSee(goal.local)) return { instead: { results: [UNKNOWN_IN_PROGRAM] } };
  return { instead: named, keepsOwnBucket: !!named.isOwn, renewsGrant: !!named.hasLostGrant };
}

/** The bucket that the file of a new stack names, unless the flags replace it. */
export function bucketToVet({ backups, settings }: Goal, { isNewStack }: StackStatus): string | undefined {
  return (!backups && isNewStack && settings.backupBucket) || undefined;
}

/** A colleague who reruns `init` may have no access to the bucket, so a running stack's is only touched on request. */
export function mayUseDefaultBucket(goal: Goal, { isNewStack }: StackStatus): boolean {
  if (goal.settings.backupBucket === defaultBucketOf(goal).bucket)
    return isNewStack || !!flagForDefaultBucket(goal);
  return isNewStack && isLeftOpen(goal, "backupBucket");
}

/** A flag that applies to the default bucket, because no other bucket is named. */
function flagForDefaultBucket({ backupAdmin, pinsDefaultBucket }: Goal): string | undefined {
  if (backupAdmin !== undefined) return "--backup-admin";
  return pinsDefaultBucket ? "--backup-region" : undefined;
}

/** Adds the ways around the default bucket to whatever can make a part fail. */
export function withOtherWays({ local }: Goal, part: Part): Part {
  const without = `write \`${local.name}:backupBucket: ""\` in Pulumi.${local.stack}.yaml`;
  return withAlternative(
    part,
    `To choose a bucket yourself instead, give ${BUCKET_FLAGS}.\nTo go without backups, ${without}.`,
  );
}

const UNKNOWN_IN_PROGRAM = notChecked(
  CHECK,
  "whether your program sets backupBucket. Without it, the cluster has no backups",
  `to create a bucket for them, give ${BUCKET_FLAGS}`,
);

/** The bucket is in the cluster's project. location.ts decides whether it may leave the cluster's region. */
function defaultBucketOf({
  project,
  local,
  settings,
  backupAdmin: admin,
  pinsDefaultBucket,
}: Goal): BackupGoal {
  // A name with a dot would have to be a domain that the user has verified.
  const stem = `${project}-${local.stack}`.toLowerCase().replace(/[^\w-]/g, "-");
  const endingIn = (end: string) => stem.slice(0, MAX_BUCKET_NAME_LENGTH - end.length) + end;
  const plain = endingIn(SUFFIX);
  // A hash keeps two long names apart. Earlier releases only cut the name, and a stack keeps such a bucket.
  const needsHash = plain !== stem + SUFFIX && settings.backupBucket !== plain;
  const bucket = needsHash ? endingIn(`${SUFFIX}-${shortHash(local.stack)}`) : plain;
  return {
    bucket,
    project,
    region: settings.region,
    isRegionChosen: pinsDefaultBucket,
    admin,
    isDefault: true,
  };
}

/** Whether a default bucket that an earlier run has set up gets another administrator or account, or is left behind in another region. */
function needsUpdate(goal: Goal, lacksGrant: boolean): boolean {
  const { formerRegion, local } = goal;
  const hasMoved = formerRegion !== undefined || !isSetInFile(local, "serviceAccountEmail");
  return !!flagForDefaultBucket(goal) || lacksGrant || hasMoved;
}

/** Returns a problem unless the stack's file names the controllers' account, or `init` can create a new one. */
function checkAccount(goal: Goal, facts: Pick<Facts, "accounts">): CheckResult | undefined {
  const { local, project } = goal;
  const encrypted = ACCOUNT_SETTINGS.find((name) => isSecret(local, name));
  if (encrypted) {
    const detail = `${encrypted} is encrypted, so init cannot tell which account will add the backups`;
    return problem(CHECK, detail, "store it in plain text");
  }
  if (isSetInFile(local, "serviceAccountEmail")) return undefined;

  const [email, accounts] = [ownAccountOf(goal), observed(facts.accounts[project], "The list of accounts")];
  if (accounts.state !== "known") return lookUpFailed(CHECK, accounts.reason, ACCOUNT_ADMIN_ROLE);
  // The account may be another cluster's, whose VMs could then write to this stack's backups.
  if (!accounts.value.some((account) => account.email === email)) return undefined;
  return problem(
    CHECK,
    `the account ${email}, which would add the backups, exists, and Pulumi.${local.stack}.yaml does not name it`,
    "if another cluster uses that account, set namePrefix. If not, set serviceAccountEmail to it",
  );
}

export function costAndLimits(
  { settings }: Goal,
  { bucket, project, region }: BackupGoal,
  { location = region, because }: Partial<Placement>,
): CheckResult {
  const { backupIntervalMinutes } = settings;
  const copies = (BILLED_DAYS * 24 * 60) / backupIntervalMinutes;
  const lines = [
    `every ${backupIntervalMinutes} minutes, to gs://${bucket}. Each is stored for ${BILLED_DAYS} days, so Google bills for ${copies} copies of the database.`,
    isMultiRegion(location)
      ? `The bucket is in the multi-region ${location}, so it survives the loss of ${region}. To keep a new bucket's data in ${region}, add --backup-region ${region}.`
      : `The bucket is in ${location}${because ? `, because ${because}` : ""}. It cannot be read while that region is down.`,
    `A bucket in another project and region would survive the loss of both ${project} and ${region}.`,
    `For that, give ${BUCKET_FLAGS}. To do without backups, set backupBucket to "".`,
  ];
  return ok(CHECK, lines.join("\n"));
}
