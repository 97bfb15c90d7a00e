import type { Settings } from "../../core/settings/index.ts";
import { type CheckResult, ok, problem } from "./checkResult.ts";

export const COMPUTE_API = "compute.googleapis.com";
export const IAM_API = "iam.googleapis.com";
export const STORAGE_API = "storage.googleapis.com";
export const KMS_API = "cloudkms.googleapis.com";
export const MONITORING_API = "monitoring.googleapis.com";
export const OS_LOGIN_APIS = ["oslogin.googleapis.com", "iamcredentials.googleapis.com"];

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

export function checkBilling(id: string, isEnabled: boolean): CheckResult {
  if (isEnabled) return ok("Billing", "enabled");
  const fix = `link one of the accounts that \`gcloud billing accounts list\` shows:\ngcloud billing projects link ${id} --billing-account=ACCOUNT_ID`;
  return problem("Billing", "the project has no active billing account", fix);
}

/** The APIs that `pulumi up` calls with these settings, and Cloud Storage for the state or for backups. */
export function apisFor({ sshReach, osLoginServiceAccount }: Settings): string[] {
  const iap = sshReach === "iap" ? ["iap.googleapis.com"] : [];
  const osLogin = osLoginServiceAccount ? OS_LOGIN_APIS : [];
  return [COMPUTE_API, IAM_API, ...iap, ...osLogin, STORAGE_API];
}

export function disabledAmong(needed: readonly string[], enabled: readonly string[]): string[] {
  return needed.filter((api) => !enabled.includes(api));
}

/** The project that has the cluster's network and firewall rules in a Shared VPC. Otherwise undefined. */
export function hostProjectOf(project: string, { subnetwork }: Settings): string | undefined {
  const host = subnetwork.split("/")[1];
  return host === project ? undefined : host;
}
