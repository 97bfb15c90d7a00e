import { Option } from "@commander-js/extra-typings";
import { isObject, jsonOf } from "../../core/json.ts";
import type { Target } from "../../core/toolCommand.ts";
import { configFileOption, defineCommand, localPath } from "../command.ts";
import { GuardInputError, readInput } from "../guard/input.ts";
import { judgePreview } from "../guard/judge.ts";
import { type PageUrl, pageUrlIn } from "../guard/manualLinks.ts";
import { renderKeyMismatch, renderMarkdown, renderUnjudged } from "../guard/markdown.ts";
import { overridesInBody } from "../guard/overrides.ts";
import { exportEncrypted } from "../stack/index.ts";
import { describeMismatch, keyMismatch } from "../stack/secretsKey.ts";
import { err, out } from "../terminal.ts";

/** The command's I/O, which tests replace. */
export interface GuardIo {
  /** The text of a file, or of stdin when the name is `-`. */
  readonly read: (file: string) => string;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly pageUrl?: PageUrl | undefined;
}

export const guard = defineCommand({
  name: "guard",
  summary: "check a saved preview for unsafe changes, in CI",
  description: `Checks the output of \`pulumi preview --json\` for changes that would endanger the cluster. By default it does not run Pulumi: --stack only names the stack in the report.

With --key-only, it reads the stack's state with Pulumi instead, and checks only that the stack's file has the state's key. Run that before the preview.

Exit code: 0 safe, 1 unsafe, 2 if the input is invalid, the state cannot be read or the preview is incomplete.`,
  ignoresSelectedStack: true,
  flags: (line) =>
    line
      .argument("[file]", "the preview; - is stdin", localPath, "-")
      .addOption(
        new Option("--format <format>", "output format").choices(["markdown", "json"]).default("markdown"),
      )
      .option("--allow <rule:subject>", "allow one finding; can be repeated", (one, all: string[] = []) => [
        ...all,
        one,
      ])
      .option(
        "--pr-body-file <file>",
        "allow what a pull request's description lists as `etcd-guard-allow: STACK RULE:SUBJECT`",
        localPath,
      )
      .option(
        "--pull-request <file>",
        "like --pr-body-file, but reads the pull request's JSON from GitHub's API",
        localPath,
      )
      .addOption(
        new Option(
          "--key-only",
          "read no preview, and compare the stack file's key with the state's",
        ).conflicts(["format", "allow", "prBodyFile", "pullRequest"]),
      )
      .addOption(configFileOption()),
  run(options, [file]) {
    if (options.keyOnly) return guardKey(options, file);
    if (options.configFile) throw new Error("--config-file only applies to --key-only");
    return runGuard(options, file, {
      read: readInput,
      out,
      err,
      pageUrl: pageUrlIn(process.env),
    });
  },
});

/** Prints nothing if the keys match, so that a pull request's comment is the verdict on the preview that follows. */
function guardKey(target: Target, file: string): 0 | 1 {
  const { stack } = target;
  if (!stack || file !== "-") throw new Error("--key-only needs --stack, and takes no file");
  try {
    const mismatch = keyMismatch(exportEncrypted(target), target);
    if (mismatch) out(renderKeyMismatch(stack, describeMismatch(mismatch), pageUrlIn(process.env)));
    return mismatch ? 1 : 0;
  } catch (error) {
    out(renderUnjudged(stack, "the stack's state or its file could not be read"));
    throw error;
  }
}

interface GuardOptions {
  readonly stack?: string;
  readonly format: string;
  readonly allow?: readonly string[];
  readonly prBodyFile?: string;
  readonly pullRequest?: string;
}

/** Judges the preview in a file and returns the exit code. */
export function runGuard(options: GuardOptions, file: string, io: GuardIo): 0 | 1 | 2 {
  const { stack, format, allow: overrides = [], prBodyFile, pullRequest } = options;
  try {
    const body = prBodyFile === undefined ? "" : io.read(prBodyFile);
    const inBody = overridesInBody(pullRequest === undefined ? body : bodyOf(io.read(pullRequest)));
    const report = judgePreview(parseJson(io.read(file)), { overrides, inBody, stack });
    io.out(
      format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : renderMarkdown(report, io.pageUrl),
    );
    return report.exitCode;
  } catch (error) {
    // Exit with code 2, so that an error is never mistaken for a verdict of safe or unsafe.
    const problem = problemOf(error);
    io.err(`etcd preview guard: ${problem}\n`);
    if (stack !== undefined && format === "markdown") io.out(renderUnjudged(stack, problem));
    return 2;
  }
}

/** An error's own text may quote the input, which may contain a secret. */
export function problemOf(error: unknown): string {
  if (error instanceof GuardInputError) return error.message;
  return error instanceof Error && "code" in error
    ? `${error.code}: a file cannot be read`
    : "unexpected error";
}

/** A pull request without a description has `null`. */
function bodyOf(pullRequest: string): string {
  const json = jsonOf(pullRequest);
  if (!isObject(json)) throw new GuardInputError("the pull request is not a JSON object");
  return typeof json.body === "string" ? json.body : "";
}

/** JSON.parse's own message quotes its input, which may contain a secret. */
function parseJson(text: string): unknown {
  const json = jsonOf(text);
  if (json === undefined)
    throw new GuardInputError(text.trim() === "" ? "the input is empty" : "the input is not JSON");
  return json;
}
