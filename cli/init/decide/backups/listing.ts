import { accountOf } from "../../goal/jobs.ts";
import type { Situation } from "../answers/situation.ts";
import { grantAction, planOptionalGrant } from "../grants.ts";
import { joined, type Part } from "../part.ts";
import { accountExists } from "../serviceAccounts.ts";
import { BACKUP_BUCKET } from "./bucket.ts";
import { bucketGrants } from "./policy.ts";

/**
 * With `--github`, lets `etcd-verify` list the stack's backups. The bucket is usually in another project, and the
 * workflows work without this grant, so missing access to the bucket never stops `init`.
 */
export function planBackupListing(situation: Situation): Part {
  const { project, github, backupChoice } = situation;
  const account = accountOf("verify", project);
  const grants = github ? bucketGrants(situation, "verify", `serviceAccount:${account}`) : [];
  if (!backupChoice.bucket)
    return joined(grants.map((grant) => planOptionalGrant(BACKUP_BUCKET, situation, grant)));
  // If the account exists, the policy that this run writes for the bucket includes this grant.
  if (grants.length === 0 || accountExists(situation, account)) return {};
  return { actions: grants.map((grant) => ({ ...grantAction(situation, grant), needs: undefined })) };
}
