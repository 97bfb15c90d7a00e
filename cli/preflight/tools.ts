import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { runProgram } from "../../client/runProgram.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { isOlderThan, parseVersion } from "../../core/etcd/version.ts";
import { type GcloudError, gcloud, gcloudJson, gcloudWith } from "../gcloud.ts";
import { runPulumi } from "../pulumi.ts";
import { type CheckResult, notChecked, ok, problem, warning } from "./checkResult.ts";

/** The same as `requiredPulumiVersion` in Pulumi.yaml, which the package does not include. */
export const OLDEST_PULUMI = "3.248.0";

const LOG_IN = "gcloud auth login --update-adc";

/** Who gcloud acts as. */
export interface Login {
  /** As IAM names it, such as `user:you@example.com`. Undefined if gcloud has only a token. */
  readonly member: string | undefined;
  readonly accessToken: string;
  /** gcloud's `api_endpoint_overrides`, by API. */
  readonly endpoints: Readonly<Record<string, string>>;
}

interface GcloudConfig {
  readonly core?: { readonly account?: string };
  readonly auth?: { readonly impersonate_service_account?: string };
  readonly api_endpoint_overrides?: Readonly<Record<string, string>>;
}

/** Returns the version of the Pulumi CLI, or undefined if it is not installed. */
export async function pulumiVersion(): Promise<string | undefined> {
  const { stdout, exitCode } = await runPulumi({}, ["version"]);
  return exitCode === 0 ? stdout.trim().replace(/^v/, "") : undefined;
}

export async function checkPulumi(): Promise<CheckResult> {
  const fix = `install Pulumi ${OLDEST_PULUMI} or later: https://www.pulumi.com/docs/iac/download-install/`;
  const text = await pulumiVersion();
  if (text === undefined) return problem("Pulumi", "pulumi is not on the PATH", fix);
  const version = parseVersion(text.replace(/[-+].*/, ""));
  if (!version) return notChecked("Pulumi", `unknown version ${JSON.stringify(text)}`);
  return isOlderThan(version, OLDEST_PULUMI)
    ? problem("Pulumi", `${text} is too old`, fix)
    : ok("Pulumi", text);
}

export async function checkSsh(): Promise<CheckResult> {
  const programs = ["ssh", "ssh-agent", "ssh-add"];
  const script = 'for program; do command -v "$program" >/dev/null || echo "$program"; done';
  const { stdout } = await runProgram(["/bin/sh", "-c", script, "sh", ...programs]);
  const missing = stdout.split("\n").filter(Boolean);
  return missing.length === 0
    ? ok("OpenSSH", "installed")
    : problem("OpenSSH", `not on the PATH: ${missing.join(", ")}`, "install OpenSSH's client programs");
}

/** Run this before any other gcloud command: parallel first runs lock each other out of a new configuration folder. */
export async function checkLogin(): Promise<{ result: CheckResult; login?: Login }> {
  try {
    const config = await gcloudJson<GcloudConfig>("config", "list");
    const accessToken = (await gcloud("auth", "print-access-token")).trim();
    // In an impersonation chain, API calls are made as the last account.
    const account = config.auth?.impersonate_service_account?.split(",").at(-1) ?? config.core?.account;
    return {
      result: ok("gcloud", account ? `logged in as ${account}` : "logged in with an access token"),
      login: {
        member: account && memberOf(account),
        accessToken,
        endpoints: config.api_endpoint_overrides ?? {},
      },
    };
  } catch (error) {
    const { message, isMissing } = error as GcloudError;
    return isMissing
      ? { result: problem("gcloud", message, "install it: https://cloud.google.com/sdk/docs/install") }
      : { result: problem("gcloud", `not logged in: ${firstSentence(message)}`, LOG_IN) };
  }
}

/** Pulumi does not use gcloud's login, but Application Default Credentials. */
export async function checkDefaultCredentials(): Promise<CheckResult> {
  const check = "Pulumi's login";
  const variable = ["GOOGLE_OAUTH_ACCESS_TOKEN", "GOOGLE_CREDENTIALS"].find((name) => process.env[name]);
  if (variable) return notChecked(check, `Pulumi will use the credentials in ${variable}`);
  // Google's Go library looks only in ~/.config/gcloud, wherever gcloud has been told to keep its files.
  const { CLOUDSDK_CONFIG: configDir, ...env } = process.env;
  const isIgnored =
    !!configDir &&
    !env.GOOGLE_APPLICATION_CREDENTIALS &&
    resolve(configDir) !== join(env.HOME ?? "", ".config/gcloud");
  const ignoredFile = isIgnored ? resolve(configDir, "application_default_credentials.json") : "";
  const useFile = `export GOOGLE_APPLICATION_CREDENTIALS=${shellQuote(ignoredFile)}`;
  try {
    await gcloudWith({ env, limitMs: 120_000 }, "auth", "application-default", "print-access-token");
  } catch (error) {
    const fix = isIgnored
      ? `Pulumi does not read CLOUDSDK_CONFIG. Log in, and name the file:\n${LOG_IN}\n${useFile}`
      : `${LOG_IN}, or for a service account, set GOOGLE_APPLICATION_CREDENTIALS`;
    return problem(check, firstSentence((error as Error).message), fix);
  }
  return existsSync(ignoredFile)
    ? warning(
        check,
        "Pulumi does not read CLOUDSDK_CONFIG, so it may use another account than gcloud",
        useFile,
      )
    : ok(check, "Application Default Credentials work");
}

function memberOf(account: string): string {
  if (account.startsWith("principal://")) return account;
  return `${account.endsWith(".gserviceaccount.com") ? "serviceAccount" : "user"}:${account}`;
}

/** gcloud goes on with advice of its own, which would compete with the fix. */
function firstSentence(message: string): string {
  return message.replace(/(\.| Please run:) .*/, "");
}
