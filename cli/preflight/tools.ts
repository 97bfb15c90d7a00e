import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { runProgram } from "../../client/runProgram.ts";
import { type GcloudError, gcloud, gcloudJson, gcloudWith } from "../gcloud.ts";
import { runPulumi } from "../pulumi.ts";
import { checkGcloud, type DefaultCredentials } from "./access.ts";
import type { CheckResult } from "./checkResult.ts";
import { absent, type Fact, known, unreadable } from "./fact.ts";

/** Who gcloud acts as. */
export interface Login {
  /** Undefined if gcloud has only a token. */
  readonly account: string | undefined;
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

export async function missingSshPrograms(): Promise<string[]> {
  const programs = ["ssh", "ssh-agent", "ssh-add"];
  const script = 'for program; do command -v "$program" >/dev/null || echo "$program"; done';
  const { stdout } = await runProgram(["/bin/sh", "-c", script, "sh", ...programs]);
  return stdout.split("\n").filter(Boolean);
}

/**
 * Absent if gcloud is not installed. Run this before any other gcloud command: parallel first runs lock each other out of
 * a new configuration folder.
 */
export async function observeLogin(): Promise<Fact<Login>> {
  try {
    const config = await gcloudJson<GcloudConfig>("config", "list");
    const accessToken = (await gcloud("auth", "print-access-token")).trim();
    // In an impersonation chain, API calls are made as the last account.
    const account = config.auth?.impersonate_service_account?.split(",").at(-1) ?? config.core?.account;
    return known({ account, accessToken, endpoints: config.api_endpoint_overrides ?? {} });
  } catch (error) {
    const { message, isMissing } = error as GcloudError;
    return isMissing ? absent(message) : unreadable(message);
  }
}

/** For a command that needs no other check. */
export async function checkLogin(): Promise<{ result: CheckResult; login: Login | undefined }> {
  const login = await observeLogin();
  return { result: checkGcloud(login), login: login.value };
}

/** Pulumi does not use gcloud's login, but Application Default Credentials. */
export async function observeDefaultCredentials(): Promise<DefaultCredentials> {
  const variable = ["GOOGLE_OAUTH_ACCESS_TOKEN", "GOOGLE_CREDENTIALS"].find((name) => process.env[name]);
  if (variable) return { variable };
  // Google's Go library looks only in ~/.config/gcloud, wherever gcloud has been told to keep its files.
  const { CLOUDSDK_CONFIG: configDir, ...env } = process.env;
  const isIgnored =
    !!configDir &&
    !env.GOOGLE_APPLICATION_CREDENTIALS &&
    resolve(configDir) !== join(env.HOME ?? "", ".config/gcloud");
  const path = isIgnored && resolve(configDir, "application_default_credentials.json");
  const failure = await gcloudWith(
    { env, limitMs: 120_000 },
    "auth",
    "application-default",
    "print-access-token",
  ).then(
    () => undefined,
    ({ message }: Error) => message,
  );
  return { failure, ...(path && { ignoredFile: { path, exists: existsSync(path) } }) };
}
