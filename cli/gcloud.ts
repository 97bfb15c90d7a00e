import { GCLOUD_ENV } from "../client/gcloudEnv.ts";
import { type Finished, type RunOptions, runProgram } from "../client/runProgram.ts";
import { jsonOf } from "../core/json.ts";

const TIME_LIMIT_MS = 10 * 60_000;

/** gcloud failed. The message is gcloud's own, on one line. */
export class GcloudError extends Error {
  readonly stderr: string;
  readonly isMissing: boolean;

  /** @param isMissing whether gcloud is not installed. */
  constructor(message: string, stderr: string, isMissing = false) {
    super(message);
    this.stderr = stderr;
    this.isMissing = isMissing;
  }
}

/** Runs gcloud without prompts and without a time limit, and never rejects. Most callers want {@link gcloud}. */
export function runGcloud(args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return runProgram(["gcloud", ...args], {
    ...options,
    env: { ...(options.env ?? process.env), ...GCLOUD_ENV },
  });
}

/** Runs gcloud and returns its stdout. @throws GcloudError */
export function gcloud(...args: string[]): Promise<string> {
  return gcloudWith({ limitMs: TIME_LIMIT_MS }, ...args);
}

/** Like {@link gcloud}, with another time limit, or none. */
export async function gcloudWith(options: RunOptions, ...args: string[]): Promise<string> {
  const { stdout, stderr, exitCode, problem } = await runGcloud(args, options);
  if (problem === "not-started") throw new GcloudError("gcloud is not on the PATH", stderr, true);
  // When a list call fails for some zones or regions, gcloud only warns, and the list is incomplete.
  if (exitCode === 0 && !stderr.includes("Some requests did not succeed")) return stdout;
  throw new GcloudError(errorIn(stderr) || `gcloud ${args.slice(0, 3).join(" ")} was stopped`, stderr);
}

/** Runs a gcloud command that prints a resource or a list of them. */
export async function gcloudJson<T>(...args: string[]): Promise<T> {
  const value = jsonOf(await gcloud(...args, "--format=json"));
  if (value === undefined) throw new Error(`gcloud ${args.slice(0, 3).join(" ")} did not print JSON`);
  return value as T;
}

/** gcloud's error without the warnings before it, and without the details in YAML that follow it. */
export function errorIn(stderr: string): string {
  const from = Math.max(stderr.search(/^ERROR: /m), 0);
  return stderr
    .slice(from)
    .replace(/^- '@type'.*/ms, "")
    .replace(/^ERROR: (\(gcloud[\w.-]*\) )?/, "")
    .replace(/ ?This command is authenticated as .*/s, "")
    .replace(/\s+/g, " ")
    .trim();
}

/** The last part of a resource's name or link. */
export function baseName(link: string): string {
  return link.slice(link.lastIndexOf("/") + 1);
}
