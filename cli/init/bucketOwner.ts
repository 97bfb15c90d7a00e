import { backupSource, bucketName, WRITER_ROLE } from "../../core/etcd/backup.ts";
import { prefixed } from "../../core/etcd/topology.ts";
import { gcloudStorage, LOOKUP_LIMIT_MS } from "../backups/storage.ts";
import { bindingsIn, hasBinding, type Policy } from "../iamPolicy.ts";
import { type CheckResult, notChecked, problem, warning } from "../preflight/checkResult.ts";
import { isNotFound } from "../preflight/googleErrors.ts";
import { onBucket, readPolicy, revokeCommand } from "../preflight/iam.ts";
import { findProject } from "../stack/projectFiles.ts";
import type { Part } from "./action.ts";
import { CHECK } from "./backupBucket.ts";
import { BUCKET_FLAGS } from "./backupFlags.ts";
import type { Goal } from "./goal.ts";
import { readLocalProject } from "./localProject.ts";
import { knownAccountOf } from "./vmAccount.ts";

// A backup bucket belongs to one cluster, or `restore latest` could pick another cluster's data. That a stack's file names
// a bucket proves nothing, because people copy these files.

/** The roles with which an account can add backups, other than that of the bucket's administrators. */
const WRITER_ROLES = [
  WRITER_ROLE,
  "roles/storage.objectUser",
  "roles/storage.objectAdmin",
  "roles/storage.legacyBucketWriter",
];

interface NamedBucket extends Part {
  /** Whether the bucket is missing, or its policy does not let the controllers add backups. */
  readonly lacksGrant?: boolean;
}

/** Checks the bucket that the file of a stack without resources names. */
export async function inspectNamedBucket(goal: Goal): Promise<NamedBucket> {
  const { local, settings } = goal;
  const name = settings.backupBucket;
  if (!name) return {};
  const copied = checkOtherStacks(goal, name);
  if (copied) return { results: [copied], cannotBeForced: true };
  const policy = await readPolicy(onBucket(name)).catch((error: Error) => error);
  if (policy instanceof Error && isNotFound(policy)) {
    const fix = `create it with ${BUCKET_FLAGS}, or remove backupBucket from Pulumi.${local.stack}.yaml`;
    const missing = problem(CHECK, `gs://${name} is this stack's backupBucket, but does not exist`, fix);
    return { results: [missing], lacksGrant: true };
  }
  if (policy instanceof Error) {
    const detail = `whether another cluster backs up to gs://${name}: ${policy.message}`;
    return { results: [notChecked(CHECK, detail)] };
  }
  const shared = checkOtherWriters(goal, name, policy);
  if (shared) return { results: [shared], cannotBeForced: true };

  const account = knownAccountOf(goal);
  const member = `serviceAccount:${account}`;
  const lacksGrant =
    !!account &&
    !WRITER_ROLES.some((role) => hasBinding(policy, { role, member }, { countConditional: true }));
  const detail = `the policy of gs://${name} does not let the controllers' account ${account} add backups`;
  const fix = `unless it has ${WRITER_ROLE} on the bucket's project, name the bucket with ${BUCKET_FLAGS}`;
  return {
    ...(await earlierBackupsIn(goal, name)),
    lacksGrant,
    results: lacksGrant ? [warning(CHECK, detail, fix)] : [],
  };
}

/** Returns a problem if another stack's file names the bucket. The policy cannot tell two stacks with one account apart. */
export function checkOtherStacks({ local: { dir, stack } }: Goal, bucket: string): CheckResult | undefined {
  const namesBucket = (other: string): boolean => {
    try {
      return bucketName(String(readLocalProject(dir, other).settings.backupBucket)) === bucket;
    } catch {
      // A mistake in another stack's file must not stop this one.
      return false;
    }
  };
  const other = findProject(dir)?.stacks.find((each) => each !== stack && namesBucket(each));
  if (!other) return undefined;
  return problem(
    CHECK,
    `gs://${bucket} belongs to another cluster: it is the backupBucket of the stack ${other}`,
    `choose another bucket, and remove backupBucket and serviceAccountEmail from Pulumi.${stack}.yaml if you copied them. If ${other} is the copy, or no longer exists, remove backupBucket from Pulumi.${other}.yaml instead`,
  );
}

/** Returns a problem if an account other than that of this stack's controllers may add backups. */
export function checkOtherWriters(goal: Goal, bucket: string, policy: Policy): CheckResult | undefined {
  const own = knownAccountOf(goal)?.toLowerCase();
  const isOwn = (member: string) =>
    own ? member === `serviceAccount:${own}` : member.endsWith(`@${goal.project}.iam.gserviceaccount.com`);
  // Google lists a deleted account as `deleted:serviceAccount:…`, so a stack keeps its bucket after `destroy`.
  const others = bindingsIn(policy, { countConditional: true }).filter(
    ({ role, member }) =>
      WRITER_ROLES.includes(role) && member.startsWith("serviceAccount:") && !isOwn(member),
  );
  if (others.length === 0) return undefined;
  const accounts = [...new Set(others.map(({ member }) => member.replace("serviceAccount:", "")))];
  const ownBucket =
    goal.backups?.isDefault === false
      ? "give --backup-bucket a new name"
      : `remove backupBucket from Pulumi.${goal.local.stack}.yaml, so that this stack does not use that bucket`;
  return problem(
    CHECK,
    `gs://${bucket} belongs to another cluster: ${accounts.join(" and ")} may add backups to it`,
    [
      `${ownBucket}. Only if no cluster runs as that account any more, revoke its role instead:`,
      ...others.map((binding) => revokeCommand(onBucket(bucket), binding)),
    ].join("\n"),
  );
}

/** For a stack without resources, notices the backups of its earlier cluster, among which `restore latest` would choose. */
export async function earlierBackupsIn({ settings }: Goal, bucket: string): Promise<Part> {
  const backups = await gcloudStorage.list(bucket, LOOKUP_LIMIT_MS).catch(() => []);
  const controllers = prefixed(settings.namePrefix, "controller-");
  return backups.some(({ address }) => backupSource(address)?.startsWith(controllers))
    ? { earlierBackups: bucket }
    : {};
}
