import type { Account } from "@pulumi/gcp/serviceaccount/account.js";
import { getAccount } from "@pulumi/gcp/serviceaccount/getAccount.js";
import type * as pulumi from "@pulumi/pulumi";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import { deletedAccountProblem } from "../../core/plan/ownAccount.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";

/**
 * Returns the address of the account that the stack has created, and fails the run if someone has deleted that account.
 * No VM is stopped or replaced before this resolves.
 *
 * The plan cannot make this check, because it does not know whether a refresh will make Pulumi recreate the account.
 */
export function existingEmailOf(account: Account, plan: Promise<Plan>): pulumi.Output<string> {
  return account.email.apply(async (email) => {
    const { value: id } = await settled(account.id);
    // A preview has no ID for an account that it would create.
    if (!id || !(await plan).hasDisks || !(await isDeleted(id, account))) return email;
    const { value: uniqueId = "" } = await settled(account.uniqueId);
    return endRun(`${REFUSED_TITLE}\n${deletedAccountProblem(email, uniqueId)}`);
  });
}

/**
 * Only "not found" counts, because a preview's own account may not be allowed to read this one.
 *
 * @param id the full resource name. Given only the address, IAM may answer 403 for an account that does not exist.
 */
function isDeleted(id: string, parent: pulumi.Resource): Promise<boolean> {
  return getAccount({ accountId: id }, { parent }).then(
    () => false,
    (error: Error) => / not found$/m.test(error.message),
  );
}
