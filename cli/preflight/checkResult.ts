import { type DisabledApi, disabledApiIn, enableCommand } from "./googleErrors.ts";

/** In the order in which they are printed. The problems come last, so that they stay on the screen. */
const STATUSES = ["ok", "not checked", "warning", "problem"] as const;

/**
 * The result of one check. Only a `problem` stops a command, so a check that might be wrong reports a `warning`. A check
 * that could not be made is `not checked`, never `ok`.
 */
export interface CheckResult {
  readonly check: string;
  readonly status: (typeof STATUSES)[number];
  readonly detail: string;
  /** What to do about it. Commands are on lines of their own. */
  readonly fix?: string;
  /** Set if the check failed because an API is disabled. */
  readonly disabledApi?: DisabledApi;
}

export function ok(check: string, detail: string): CheckResult {
  return { check, status: "ok", detail };
}

export function problem(check: string, detail: string, fix: string): CheckResult {
  return { check, status: "problem", detail, fix };
}

export function warning(check: string, detail: string, fix: string): CheckResult {
  return { check, status: "warning", detail, fix };
}

export function notChecked(check: string, detail: string, fix?: string): CheckResult {
  return { check, status: "not checked", detail, ...(fix ? { fix } : {}) };
}

/** Turns a problem into a warning, where the caller knows that the check rests on a guess. */
export function asWarning(result: CheckResult): CheckResult {
  return result.status === "problem" ? { ...result, status: "warning" } : result;
}

/** Reports a check whose API call failed. If the API is disabled, the fix is the command that enables it. */
export function callFailed(check: string, message: string, fix?: string): CheckResult {
  const disabledApi = disabledApiIn(message);
  if (!disabledApi) return notChecked(check, message, fix);
  const { api, project } = disabledApi;
  const enable = `run this, and wait a few minutes:\n${enableCommand([api], project)}`;
  return { ...notChecked(check, `${api} is disabled in the project ${project}`, enable), disabledApi };
}

/** Runs a check, and turns its failure into `not checked`, so that one refused call does not hide the other checks. */
export function attempt(check: string, run: () => Promise<CheckResult[]>): Promise<CheckResult[]> {
  return run().catch((error: Error) => [callFailed(check, error.message)]);
}

export function problemsIn(results: readonly CheckResult[]): CheckResult[] {
  return results.filter(({ status }) => status === "problem");
}

/** One line for each result, followed by its fix. */
export function renderCheckResults(results: readonly CheckResult[]): string {
  const sorted = results.toSorted((a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status));
  const indent = " ".repeat(15);
  return sorted
    .map(({ check, status, detail, fix }) => {
      const lines = [`${check}: ${detail}`, ...(fix ? [`Fix: ${fix}`] : [])].join("\n");
      const label = status === "problem" ? "PROBLEM" : status;
      return `  ${label.padEnd(13)}${lines.replaceAll("\n", `\n${indent}`)}\n`;
    })
    .join("");
}
