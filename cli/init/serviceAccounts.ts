import { shellQuote } from "../../core/controller/shell.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import { gcloudJson } from "../gcloud.ts";
import { ACCOUNT_ADMIN_ROLE, onProject } from "../preflight/iam.ts";
import type { Action } from "./action.ts";

export const ACT_AS_ROLE = "roles/iam.serviceAccountUser";

/** The part of IAM's `ServiceAccount` that is used here. */
interface ServiceAccount {
  readonly email: string;
  readonly description?: string;
}

/** Returns the error if the project's accounts cannot be listed. */
export function listAccounts(project: string): Promise<ServiceAccount[] | Error> {
  const list = gcloudJson<ServiceAccount[]>("iam", "service-accounts", "list", `--project=${project}`);
  return list.catch((error: Error) => error);
}

/** Undefined if the account belongs to another project, or the project's accounts cannot be listed. */
export async function accountExists(email: string, project: string): Promise<boolean | undefined> {
  if (projectOfAccount(email) !== project) return undefined;
  const accounts = await listAccounts(project);
  return accounts instanceof Error ? undefined : accounts.some((account) => account.email === email);
}

/** @param purpose follows the account's address in the title, as in `for the controllers`. */
export function createAccount(email: string, purpose: string, ...flags: string[]): Action {
  const [id = "", project = ""] = [email.split("@")[0], projectOfAccount(email)];
  const args = [id, ...flags, `--project=${project}`];
  return {
    title: `Create the service account ${email} ${purpose}`,
    command: `gcloud iam service-accounts create ${args.map(shellQuote).join(" ")}`,
    needs: {
      on: onProject(project),
      role: ACCOUNT_ADMIN_ROLE,
      permissions: ["iam.serviceAccounts.create"],
      isCertain: true,
    },
  };
}
