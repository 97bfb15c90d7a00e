// The first checks: the tools, both logins, the project and its billing.

import { shellQuote } from "../../core/controller/shell.ts";
import { isOlderThan, parseVersion } from "../../core/etcd/version.ts";
import { projectOfAccount } from "../../core/serviceAccounts.ts";
import { asWarning, type CheckResult, callFailed, notChecked, ok, problem, warning } from "./checkResult.ts";
import { type ByName, type Fact, observed } from "./fact.ts";
import { enableCommand, isDenied, isNotFound } from "./googleErrors.ts";
import { checkBilling, disabledAmong, type Project } from "./project.ts";

/** The same as `requiredPulumiVersion` in Pulumi.yaml, which the package does not include. */
export const OLDEST_PULUMI = "3.248.0";

const LOG_IN = "gcloud auth login --update-adc";
const ACCOUNT_PROJECT_APIS = ["cloudbilling", "cloudkms", "cloudresourcemanager", "iam", "serviceusage"].map(
  (name) => `${name}.googleapis.com`,
);

export interface AccessFacts {
  /** Undefined if Pulumi is not installed. */
  readonly pulumiVersion: string | undefined;
  readonly missingSshPrograms: readonly string[];
  /** Absent if gcloud is not installed. The access token is left out, because facts may be printed. */
  readonly login: Fact<{ readonly account: string | undefined }>;
  /** Only read with a login. */
  readonly google?: {
    readonly credentials: DefaultCredentials;
    readonly project: Fact<Project>;
    readonly isBillingEnabled: Fact<boolean>;
    /** The enabled APIs of the project, and of the login's own project if it is a service account. */
    readonly apis: ByName<readonly string[]>;
  };
}

export interface DefaultCredentials {
  /** The environment variable that takes their place. They are not tried then. */
  readonly variable?: string;
  /** Why they give no token. */
  readonly failure?: string | undefined;
  /** The file in CLOUDSDK_CONFIG, which Pulumi does not read. */
  readonly ignoredFile?: { readonly path: string; readonly exists: boolean };
}

/** What the first checks found out. */
export interface Access {
  readonly results: readonly CheckResult[];
  /** False if nothing else can be checked, because the user is not logged in or cannot see the project. */
  readonly canGoOn: boolean;
  /** The login as IAM names it, such as `user:you@example.com`. Undefined if gcloud has only a token. */
  readonly member?: string | undefined;
  readonly project?: Project | undefined;
  /** Undefined if the APIs could not be listed. */
  readonly disabledApis?: readonly string[] | undefined;
}

/** @param needsDefaultCredentials false if only the provider calls Google, which can get credentials from the stack. */
export function checkAccess(
  id: string,
  facts: AccessFacts,
  neededApis: readonly string[],
  needsDefaultCredentials = true,
): Access {
  const { login, google } = facts;
  const results = [checkPulumi(facts), checkSsh(facts), checkGcloud(login)];
  const skipped = notChecked(
    "Google Cloud",
    "billing, permissions, quotas and policies: fix the problems first",
  );
  if (!google) return { results: [...results, skipped], canGoOn: false };

  const credentials = checkDefaultCredentials(google.credentials);
  const apis = observed(google.apis[id], "The list of APIs");
  const project = checkProject(id, google.project, apis);
  results.push(needsDefaultCredentials ? credentials : asWarning(credentials), project);
  if (project.status === "problem") return { results: [...results, skipped], canGoOn: false };

  const [account, billing] = [login.value?.account, google.isBillingEnabled];
  const home = projectOfAccount(account ?? "");
  return {
    results: [
      ...results,
      billing.state === "known" ? checkBilling(id, billing.value) : callFailed("Billing", billing.reason),
      ...(home && home !== id ? checkHomeProject(home, google.apis[home]?.value) : []),
      ...(apis.state === "known" ? [] : [callFailed("APIs", apis.reason)]),
    ],
    canGoOn: true,
    member: account && memberOf(account),
    project: google.project.value,
    disabledApis: apis.value && disabledAmong(neededApis, apis.value),
  };
}

export function checkGcloud(login: AccessFacts["login"]): CheckResult {
  if (login.state === "absent")
    return problem("gcloud", login.reason, "install it: https://cloud.google.com/sdk/docs/install");
  if (login.state === "unreadable")
    return problem("gcloud", `not logged in: ${firstSentence(login.reason)}`, LOG_IN);
  const { account } = login.value;
  return ok("gcloud", account ? `logged in as ${account}` : "logged in with an access token");
}

function checkPulumi({ pulumiVersion: text }: AccessFacts): CheckResult {
  const fix = `install Pulumi ${OLDEST_PULUMI} or later: https://www.pulumi.com/docs/iac/download-install/`;
  if (text === undefined) return problem("Pulumi", "pulumi is not on the PATH", fix);
  const version = parseVersion(text.replace(/[-+].*/, ""));
  if (!version) return notChecked("Pulumi", `unknown version ${JSON.stringify(text)}`);
  return isOlderThan(version, OLDEST_PULUMI)
    ? problem("Pulumi", `${text} is too old`, fix)
    : ok("Pulumi", text);
}

function checkSsh({ missingSshPrograms: missing }: AccessFacts): CheckResult {
  return missing.length === 0
    ? ok("OpenSSH", "installed")
    : problem("OpenSSH", `not on the PATH: ${missing.join(", ")}`, "install OpenSSH's client programs");
}

function checkDefaultCredentials({ variable, failure, ignoredFile }: DefaultCredentials): CheckResult {
  const check = "Pulumi's login";
  if (variable) return notChecked(check, `Pulumi will use the credentials in ${variable}`);
  const useFile = `export GOOGLE_APPLICATION_CREDENTIALS=${shellQuote(ignoredFile?.path ?? "")}`;
  if (failure !== undefined) {
    const fix = ignoredFile
      ? `Pulumi does not read CLOUDSDK_CONFIG. Log in, and name the file:\n${LOG_IN}\n${useFile}`
      : `${LOG_IN}, or for a service account, set GOOGLE_APPLICATION_CREDENTIALS`;
    return problem(check, firstSentence(failure), fix);
  }
  return ignoredFile?.exists
    ? warning(
        check,
        "Pulumi does not read CLOUDSDK_CONFIG, so it may use another account than gcloud",
        useFile,
      )
    : ok(check, "Application Default Credentials work");
}

function checkProject(id: string, project: Fact<Project>, apis: Fact<unknown>): CheckResult {
  // Google does not reveal whether a project that you cannot see exists. One refused call may only mean a narrow role.
  if (
    [project, apis].every((one) => one.state !== "known" && (isDenied(one.reason) || isNotFound(one.reason)))
  ) {
    const fix = "check the ID with `gcloud projects list`, or ask the project's owner for access";
    return problem("Project", `${id} does not exist, or you have no access to it`, fix);
  }
  if (project.state !== "known") return callFailed("Project", project.reason);
  return project.value.lifecycleState === "ACTIVE"
    ? ok("Project", id)
    : problem("Project", `${id} is being deleted`, `gcloud projects undelete ${id}`);
}

/** Google counts a service account's calls to some APIs against the account's own project, and refuses them if the API is disabled there. */
function checkHomeProject(home: string, enabled: readonly string[] | undefined): CheckResult[] {
  const check = "Your service account's project";
  const disabled = disabledAmong(ACCOUNT_PROJECT_APIS, enabled ?? []);
  const enable = `run this, and wait a few minutes:\n${enableCommand(disabled, home)}`;
  if (!enabled)
    return [notChecked(check, `the APIs of ${home} cannot be listed`, `if they are disabled, ${enable}`)];
  return disabled.length > 0 ? [warning(check, `disabled in ${home}: ${disabled.join(", ")}`, enable)] : [];
}

function memberOf(account: string): string {
  if (account.startsWith("principal://")) return account;
  return `${account.endsWith(".gserviceaccount.com") ? "serviceAccount" : "user"}:${account}`;
}

/** gcloud goes on with advice of its own, which would compete with the fix. */
function firstSentence(message: string): string {
  return message.replace(/(\.| Please run:) .*/, "");
}
