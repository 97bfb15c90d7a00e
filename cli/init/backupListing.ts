import { notChecked, warning } from "../preflight/checkResult.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../preflight/googleErrors.ts";
import { grantCommand, onBucket, readPolicy } from "../preflight/iam.ts";
import type { Login } from "../preflight/tools.ts";
import { type Part, permissionsOn } from "./action.ts";
import { CHECK } from "./backupBucket.ts";
import { type Grant, hasGrant, LISTER_ROLE } from "./backupPolicy.ts";
import { accountOf } from "./github/jobs.ts";
import type { Goal } from "./goal.ts";
import { accountExists } from "./serviceAccounts.ts";

/** The grant with which the nightly check notices that backups are missing. */
export function listingGrant(project: string): Grant {
  return {
    role: LISTER_ROLE,
    member: `serviceAccount:${accountOf("verify", project)}`,
    purpose: "list backups",
  };
}

/**
 * With `--github`, lets `etcd-verify` list the stack's backups. The bucket is usually in another project, and the
 * workflows work without this grant, so missing access to the bucket never stops `init`.
 */
export async function inspectBackupListing(goal: Goal, login: Login): Promise<Part> {
  const { project, github, backups } = goal;
  const name = backups?.bucket ?? goal.settings.backupBucket;
  if (!name || !github?.jobs.includes("verify")) return {};
  const [bucket, grant] = [onBucket(name), listingGrant(project)];
  const command = grantCommand(bucket, grant.member, grant.role);
  const action = {
    title: `Let etcd-verify list the backups in gs://${name}`,
    command,
    retryOn: ACCOUNT_NOT_PROPAGATED.asMember,
  };
  // If the account exists, `--backup-bucket` includes this grant in the policy that it writes.
  if (backups)
    return (await accountExists(accountOf("verify", project), project)) ? {} : { actions: [action] };

  const fix = `ask the bucket's administrator to run this once init has finished:\n${command}`;
  const policy = await readPolicy(bucket).catch((error: Error) => error);
  if (policy instanceof Error)
    return {
      results: [notChecked(CHECK, `whether etcd-verify may list gs://${name}: ${policy.message}`, fix)],
    };
  if (hasGrant(policy, grant)) return {};
  const manage = { on: bucket, ...bucket.toGrant };
  if ((await permissionsOn(login, manage, [])).mayUse) return { actions: [action] };
  return {
    results: [warning(CHECK, `etcd-verify may not list gs://${name}, and you may not grant it that`, fix)],
  };
}
