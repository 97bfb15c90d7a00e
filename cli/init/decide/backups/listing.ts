import { notChecked, warning } from "../../../preflight/checkResult.ts";
import { ACCOUNT_NOT_PROPAGATED } from "../../../preflight/googleErrors.ts";
import { rolesOf } from "../../../preflight/roles.ts";
import { accountOf } from "../../goal/jobs.ts";
import { roleScopeOf, type Situation } from "../answers/situation.ts";
import { accessTo, type Grant, grantStep } from "../grants.ts";
import { policyOf } from "../iamFacts.ts";
import { joined, type Part } from "../part.ts";
import { accountExists } from "../serviceAccounts.ts";
import { BACKUP_BUCKET } from "./bucket.ts";
import { hasGrant } from "./policy.ts";

/**
 * With `--github`, lets `etcd-verify` list the stack's backups. The bucket is usually in another project, and the
 * workflows work without this grant, so missing access to the bucket never stops `init`.
 */
export function planBackupListing(situation: Situation): Part {
  const { project, github } = situation;
  if (!github) return {};
  const member = `serviceAccount:${accountOf("verify", project)}`;
  const roles = rolesOf("verify", roleScopeOf(situation), "backupBucket");
  return joined(
    roles.map(({ on, role }) =>
      planListing(situation, { on, role, member, title: `Let etcd-verify list the backups in ${on.label}` }),
    ),
  );
}

function planListing(situation: Situation, grant: Grant): Part {
  const { project, facts, backupChoice } = situation;
  const { on } = grant;
  const action = { ...grantStep(grant), retryOn: ACCOUNT_NOT_PROPAGATED.asMember };
  // If the account exists, the policy that this run writes for the bucket includes this grant.
  if (backupChoice.bucket)
    return accountExists(situation, accountOf("verify", project)) ? {} : { actions: [action] };

  const fix = `ask the bucket's administrator to run this once init has finished:\n${action.command}`;
  const policy = policyOf(facts, on);
  if (policy.state !== "known")
    return {
      results: [notChecked(BACKUP_BUCKET, `whether etcd-verify may list ${on.label}: ${policy.reason}`, fix)],
    };
  if (hasGrant(policy.value, grant)) return {};
  if (accessTo(situation, { on, ...on.toGrant }).mayUse) return { actions: [action] };
  return {
    results: [
      warning(BACKUP_BUCKET, `etcd-verify may not list ${on.label}, and you may not grant it that`, fix),
    ],
  };
}
