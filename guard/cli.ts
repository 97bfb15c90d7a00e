import { Option } from "@commander-js/extra-typings";
import { isObject, jsonOf } from "../core/json";
import { commandLine } from "../scripts/commandLine";
import { judgePreview } from "./judge";
import { renderMarkdown, renderUnjudged } from "./markdown";
import { overridesInBody } from "./overrides";
import { GuardInputError } from "./preview";

/** What the command needs from outside; tests give their own. */
export interface GuardIo {
  /** The text of a file, or of stdin when the name is `-`. */
  readonly read: (file: string) => string;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
}

const ABOUT = `Judges what \`pulumi preview --json\` printed, from a file or stdin.
Exit code: 0 safe, 1 unsafe, 2 input not understood or preview incomplete.`;

/** Runs the guard on command-line arguments and returns its exit code. */
export function runGuard(args: readonly string[], io: GuardIo): 0 | 1 | 2 {
  const line = commandLine("guard", ABOUT, "named in the Markdown also when nothing can be judged")
    .argument("[file]")
    .addOption(new Option("--format <format>").choices(["markdown", "json"]).default("markdown"))
    .option(
      "--allow <rule:subject>",
      "allows one finding; repeatable",
      (one, all: string[]) => [...all, one],
      [],
    )
    .option("--pr-body-file <file>", "allows what a pull request names: etcd-guard-allow: STACK RULE:SUBJECT")
    .option("--pull-request <file>", "the same, of the pull request as GitHub's API gives it")
    .parse(args, { from: "user" });
  const { stack, format, allow: overrides, prBodyFile, pullRequest } = line.opts();
  try {
    const body = prBodyFile === undefined ? "" : io.read(prBodyFile);
    const inBody = overridesInBody(pullRequest === undefined ? body : bodyOf(io.read(pullRequest)));
    const report = judgePreview(parseJson(io.read(line.args[0] ?? "-")), { overrides, inBody, stack });
    io.out(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : renderMarkdown(report));
    return report.exitCode;
  } catch (error) {
    // Never taken for safe or unsafe.
    const problem = problemOf(error);
    io.err(`etcd preview guard: ${problem}\n`);
    if (stack !== undefined && format === "markdown") io.out(renderUnjudged(stack, problem));
    return 2;
  }
}

/** An error's own text may quote the input, which may hold a secret. */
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

/** JSON.parse's own message quotes its input, which may hold a secret. */
function parseJson(text: string): unknown {
  const json = jsonOf(text);
  if (json === undefined)
    throw new GuardInputError(text.trim() === "" ? "the input is empty" : "the input is not JSON");
  return json;
}
