import { onServiceAccount } from "../../preflight/iam.ts";
import { TOKEN_CREATOR_ROLE } from "../../preflight/needs.ts";
import type { Part } from "../action.ts";
import { inspectGrant } from "../grant.ts";
import { accountExists } from "../serviceAccounts.ts";
import { accountOf } from "./jobs.ts";

/**
 * Lets `etcd-up` impersonate `osLoginServiceAccount`, as every `pulumi up` must. Whichever of `--github` and `--os-login`
 * comes last makes this grant.
 */
export async function inspectLoginAccount(email: string, project: string): Promise<Part> {
  return inspectGrant("OS Login", {
    on: onServiceAccount(email, project),
    member: `serviceAccount:${accountOf("up", project)}`,
    role: TOKEN_CREATOR_ROLE,
    purpose: `etcd-up impersonate ${email}`,
    createdIn: (await accountExists(email, project)) === false ? project : undefined,
  });
}
