import { projectOfAccount } from "../../core/serviceAccounts.ts";
import type { Settings } from "../../core/settings/index.ts";
import { gcloudJson } from "../gcloud.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "./checkResult.ts";
import { enableCommand } from "./googleErrors.ts";
import type { Login } from "./tools.ts";

export const COMPUTE_API = "compute.googleapis.com";
export const IAM_API = "iam.googleapis.com";
export const STORAGE_API = "storage.googleapis.com";
export const OS_LOGIN_APIS = ["oslogin.googleapis.com", "iamcredentials.googleapis.com"];
const ACCOUNT_PROJECT_APIS = ["cloudbilling", "cloudkms", "cloudresourcemanager", "iam", "serviceusage"].map(
  (name) => `${name}.googleapis.com`,
);

/** The part of Resource Manager's `Project` that is used here. */
export interface Project {
  readonly projectNumber: string;
  readonly lifecycleState: string;
  /** A folder or an organisation. A project without one has no organisation policies. */
  readonly parent?: object;
}

/** Returns a project ID as given. @throws Error unless it has the form of one. */
export function projectId(text: string): string {
  return requireProjectId("--project", text);
}

/** Like {@link projectId}, for another flag. */
export function requireProjectId(flag: string, text: string): string {
  if (/^[a-z][a-z0-9-]{4,28}[a-z0-9]$/.test(text)) return text;
  throw new Error(
    `${flag}: got ${JSON.stringify(text)}; give the project's ID, not its name or number. \`gcloud projects list\` shows it`,
  );
}

/** @throws Error if the project cannot be read. */
export async function checkProject(id: string): Promise<{ result: CheckResult; project: Project }> {
  const project = await gcloudJson<Project>("projects", "describe", id);
  const deleted = problem("Project", `${id} is being deleted`, `gcloud projects undelete ${id}`);
  return { result: project.lifecycleState === "ACTIVE" ? ok("Project", id) : deleted, project };
}

export async function checkBilling(id: string): Promise<CheckResult[]> {
  const { billingEnabled } = await gcloudJson<{ billingEnabled?: boolean }>(
    "billing",
    "projects",
    "describe",
    id,
  );
  if (billingEnabled) return [ok("Billing", "enabled")];
  const fix = `link one of the accounts that \`gcloud billing accounts list\` shows:\ngcloud billing projects link ${id} --billing-account=ACCOUNT_ID`;
  return [problem("Billing", "the project has no active billing account", fix)];
}

/** The APIs that `pulumi up` calls with these settings, and Cloud Storage for the state or for backups. */
export function apisFor({ sshReach, osLoginServiceAccount }: Settings): string[] {
  const iap = sshReach === "iap" ? ["iap.googleapis.com"] : [];
  const osLogin = osLoginServiceAccount ? OS_LOGIN_APIS : [];
  return [COMPUTE_API, IAM_API, ...iap, ...osLogin, STORAGE_API];
}

export async function disabledApis(id: string, needed: readonly string[]): Promise<string[]> {
  type Service = { readonly config: { readonly name: string } };
  const enabled = await gcloudJson<Service[]>("services", "list", "--enabled", `--project=${id}`);
  return needed.filter((api) => !enabled.some(({ config }) => config.name === api));
}

/** Google counts a service account's calls to some APIs against the account's own project, and refuses them if the API is disabled there. */
export async function checkAccountProject(id: string, { member = "" }: Login): Promise<CheckResult[]> {
  const home = projectOfAccount(member);
  if (home === undefined || home === id) return [];
  const check = "Your service account's project";
  const enable = (apis: readonly string[]) =>
    `run this, and wait a few minutes:\n${enableCommand(apis, home)}`;
  const disabled = await disabledApis(home, ACCOUNT_PROJECT_APIS).catch(() => undefined);
  if (!disabled)
    return [
      notChecked(
        check,
        `the APIs of ${home} cannot be listed`,
        `if they are disabled, ${enable(ACCOUNT_PROJECT_APIS)}`,
      ),
    ];
  return disabled.length > 0
    ? [warning(check, `disabled in ${home}: ${disabled.join(", ")}`, enable(disabled))]
    : [];
}
