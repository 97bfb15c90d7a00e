import { backupSource, bucketName, WRITER_ROLE } from "../../../../core/etcd/backup.ts";
import { prefixed } from "../../../../core/etcd/topology.ts";
import { bindingsIn, hasBinding, type Policy } from "../../../iamPolicy.ts";
import { type CheckResult, notChecked, problem, warning } from "../../../preflight/checkResult.ts";
import { observed } from "../../../preflight/fact.ts";
import { onBucket, revokeCommand } from "../../../preflight/iam.ts";
import type { Facts } from "../../facts/facts.ts";
import { BUCKET_FLAGS } from "../../goal/backups.ts";
import type { Goal } from "../../goal/goal.ts";
import type { Situation } from "../answers/situation.ts";
import { ownAccountOf, vmAddressOf } from "../answers/vmAccount.ts";
import { policyOf } from "../iamFacts.ts";
import { type Part, refused } from "../part.ts";
import { BACKUP_BUCKET } from "./bucket.ts";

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
  /** Whether its policy shows that no other cluster uses it. */
  readonly isOwn?: boolean;
  /** Whether the bucket is missing, or its policy does not let the controllers add backups. */
  readonly lacksGrant?: boolean;
  /** Whether the policy had that grant until `pulumi destroy` deleted the controllers' account. */
  readonly hasLostGrant?: boolean;
}

/** Checks the bucket that the file of a stack without resources names. */
export function checkNamedBucket(goal: Goal, name: string, facts: Pick<Facts, "policies">): NamedBucket {
  const { local } = goal;
  const copied = checkOtherStacks(goal, name);
  if (copied) return refused(copied);
  const found = policyOf(facts, onBucket(name));
  if (found.state === "absent") {
    const fix = `create it with ${BUCKET_FLAGS}, or remove backupBucket from Pulumi.${local.stack}.yaml`;
    const missing = problem(
      BACKUP_BUCKET,
      `gs://${name} is this stack's backupBucket, but does not exist`,
      fix,
    );
    return { results: [missing], lacksGrant: true };
  }
  if (found.state === "unreadable") {
    const detail = `whether another cluster backs up to gs://${name}: ${found.reason}`;
    return { results: [notChecked(BACKUP_BUCKET, detail)] };
  }
  const policy = found.value;
  const shared = checkOtherWriters(goal, name, policy);
  if (shared) return refused(shared);

  const account = vmAddressOf(goal);
  const member = `serviceAccount:${account}`;
  const lacksGrant =
    !!account &&
    !WRITER_ROLES.some((role) => hasBinding(policy, { role, member }, { countConditional: true }));
  const detail = `the policy of gs://${name} does not let the controllers' account ${account} add backups`;
  const fix = `unless it has ${WRITER_ROLE} on the bucket's project, name the bucket with ${BUCKET_FLAGS}`;
  return {
    isOwn: true,
    hasLostGrant:
      lacksGrant &&
      account === ownAccountOf(goal) &&
      bindingsIn(policy, { countConditional: false }).some(
        (binding) => binding.role === WRITER_ROLE && binding.member.startsWith(`deleted:${member}?`),
      ),
    lacksGrant,
    results: lacksGrant ? [warning(BACKUP_BUCKET, detail, fix)] : [],
  };
}

/** Returns a problem if another stack's file names the bucket. The policy cannot tell two stacks with one account apart. */
export function checkOtherStacks(
  { local: { stack, otherStacks } }: Goal,
  bucket: string,
): CheckResult | undefined {
  const [other] =
    Object.entries(otherStacks).find(
      ([, { value }]) => value && bucketName(String(value.settings.backupBucket)) === bucket,
    ) ?? [];
  if (!other) return undefined;
  return problem(
    BACKUP_BUCKET,
    `gs://${bucket} belongs to another cluster: it is the backupBucket of the stack ${other}`,
    `choose another bucket, and remove backupBucket and serviceAccountEmail from Pulumi.${stack}.yaml if you copied them. If ${other} is the copy, or no longer exists, remove backupBucket from Pulumi.${other}.yaml instead`,
  );
}

/** Returns a problem if an account other than that of this stack's controllers may add backups. */
export function checkOtherWriters(goal: Goal, bucket: string, policy: Policy): CheckResult | undefined {
  const own = vmAddressOf(goal)?.toLowerCase();
  const isOwn = (member: string) =>
    own ? member === `serviceAccount:${own}` : member.endsWith(`@${goal.project}.iam.gserviceaccount.com`);
  // Google lists a deleted account as `deleted:serviceAccount:…`, so a stack keeps its bucket after `destroy`.
  const others = bindingsIn(policy, { countConditional: true }).filter(
    ({ role, member }) =>
      WRITER_ROLES.includes(role) && member.startsWith("serviceAccount:") && !isOwn(member),
  );
  if (others.length === 0) return undefined;
  const accounts = [...new Set(others.map(({ member }) => member.replace("serviceAccount:", "")))];
  const ownBucket = goal.backups
    ? "give --backup-bucket a new name"
    : `remove backupBucket from Pulumi.${goal.local.stack}.yaml, so that this stack does not use that bucket`;
  return problem(
    BACKUP_BUCKET,
    `gs://${bucket} belongs to another cluster: ${accounts.join(" and ")} may add backups to it`,
    [
      `${ownBucket}. Only if no cluster runs as that account any more, revoke its role instead:`,
      ...others.map((binding) => revokeCommand(onBucket(bucket), binding)),
    ].join("\n"),
  );
}

/** The bucket in which a stack without resources may have the backups of its earlier cluster. */
export function bucketWithEarlierBackups({
  settings,
  hasResources,
  backupChoice,
  facts,
}: Situation): string | undefined {
  const { bucket, keepsOwnBucket } = backupChoice;
  if (bucket) return !hasResources && facts.backupBucket?.firstObject?.value ? bucket.bucket : undefined;
  return keepsOwnBucket ? settings.backupBucket : undefined;
}

/** Finds out whether that bucket has such backups, among which `restore latest` would choose. */
export function findEarlierBackups(situation: Situation): Part {
  const bucket = bucketWithEarlierBackups(situation);
  if (!bucket) return {};
  const stored = observed(situation.facts.storedBackups, "The list of backups");
  if (stored.state !== "known") {
    const detail = `init cannot tell whether gs://${bucket} has backups of an earlier cluster of this stack: ${stored.reason}`;
    const fix = "get access, or add --force, and run `restore latest` instead of `pulumi up` if it does";
    return { results: [problem(BACKUP_BUCKET, detail, fix)] };
  }
  const controllers = prefixed(situation.settings.namePrefix, "controller-");
  const hasOwn = stored.value.some((address) => backupSource(address)?.startsWith(controllers));
  return hasOwn ? { earlierBackups: bucket } : {};
}
