import { hasBinding } from "../../iamPolicy";
import { notChecked } from "../../preflight/checkResult";
import { ACCOUNT_NOT_PROPAGATED } from "../../preflight/googleErrors";
import { grantCommand, onProject, onServiceAccount, readPolicy } from "../../preflight/iam";
import { TOKEN_CREATOR_ROLE } from "../../preflight/needs";
import type { Part } from "../action";
import { ACCOUNT_ADMIN_ROLE, accountExists } from "../serviceAccounts";
import { accountOf } from "./jobs";

/**
 * Lets `etcd-up` impersonate `osLoginServiceAccount`, as every `pulumi up` must. Whichever of `--github` and `--os-login`
 * comes last makes this grant.
 */
export async function inspectLoginAccount(email: string, project: string, hasIamApi: boolean): Promise<Part> {
  const account = onServiceAccount(email, project);
  const binding = { role: TOKEN_CREATOR_ROLE, member: `serviceAccount:${accountOf("up", project)}` };
  const command = grantCommand(account, binding.member, binding.role);
  // `init` looks again once it has enabled the API.
  const isNew = !hasIamApi || (await accountExists(email, project)) === false;
  const policy = isNew ? {} : await readPolicy(account).catch(() => undefined);
  if (!policy) {
    const fix = `if it may not, ask the account's administrator to run this once init has finished:\n${command}`;
    return { results: [notChecked("OS Login", `whether etcd-up may impersonate ${email}`, fix)] };
  }
  // An administrator may have added a condition, and `init` must not widen the grant.
  if (hasBinding(policy, binding, { countConditional: true })) return {};
  const grant = {
    title: `Let etcd-up impersonate ${email}`,
    command,
    needs: {
      on: isNew ? onProject(project) : account,
      role: ACCOUNT_ADMIN_ROLE,
      permissions: ["iam.serviceAccounts.setIamPolicy"],
    },
    retryOn: isNew ? ACCOUNT_NOT_PROPAGATED.justCreated : ACCOUNT_NOT_PROPAGATED.asMember,
  };
  return { actions: [grant] };
}
