import { projectOfAccount } from "../../core/serviceAccounts";
import { gcloudJson } from "../gcloud";

export const ACCOUNT_ADMIN_ROLE = "roles/iam.serviceAccountAdmin";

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
