import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { parse } from "yaml";
import { ROOT, read } from "../repository.ts";

type Strings = Readonly<Record<string, string>>;

export interface Step {
  readonly id?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly run?: string;
  readonly env?: Strings;
  readonly with?: Strings;
  readonly "continue-on-error"?: boolean;
}

export interface Run {
  readonly databaseId: number;
  readonly status: string;
  readonly jobs?: readonly { readonly status: string }[];
  readonly afterListing?: Partial<Run>;
  readonly fails?: "view" | "cancel";
}

export interface Issue {
  readonly number: number;
  readonly title: string;
  readonly state: "open" | "closed";
  readonly author: { readonly login: string };
}

export interface GitHub {
  /** The tip of main. Without one, asking for it fails. */
  readonly tip?: string | undefined;
  /** The state of the workflow `up`. By default it is `active`. */
  readonly upState?: string;
  /** Whether the stack's environment has required reviewers. */
  readonly hasReviewers?: boolean;
  /** The error with which a request for that environment fails. */
  readonly environmentError?: string;
  /** The description of the pull request. */
  readonly description?: string;
  readonly runs?: readonly Run[];
  readonly issues?: readonly Issue[];
}

export interface Outcome {
  readonly status: number | null;
  readonly output: string;
  /** The calls of gh that changed something. */
  readonly changes: readonly string[];
}

/** The workflows' author, as `gh --json author` reports it. */
export const BOT = { login: "app/github-actions" };

export const LOGIN = "./.github/actions/pulumi";

export function stepsOf(workflow: string, job: string): Step[] {
  return parse(read(`.github/workflows/${workflow}`)).jobs[job]?.steps ?? [];
}

/** Evaluates a workflow's expression. The operators in ours mean the same in JavaScript. */
export function evaluate(expression: string, context: object): unknown {
  const functions = {
    cancelled: () => false,
    contains: (text: string, part: string) => text.toLowerCase().includes(part.toLowerCase()),
    format: (text: string, value = "") => text.replace("{0}", value),
    fromJSON: JSON.parse,
    toJSON: (value: unknown) => JSON.stringify(value, null, 2),
  };
  return runInNewContext(expression.replace(/^\$\{\{|\}\}$/g, ""), { ...functions, ...context });
}

/**
 * Puts the fake gh into a directory, with its answers in `github.json`. The returned function lists the calls that have
 * changed something.
 */
export function installGh(directory: string, github: GitHub): () => string[] {
  const file = join(directory, "github.json");
  writeFileSync(file, JSON.stringify({ upState: "active", runs: [], issues: [], ...github }));
  writeFileSync(`${file}.changes`, "");
  symlinkSync(join(import.meta.dirname, "fakeGh.sh"), join(directory, "gh"));
  return () => readFileSync(`${file}.changes`, "utf8").split("\n").slice(0, -1);
}

/** Runs the steps' scripts as run 100 of the commit `ours`, until one fails. `values` replaces their expressions. */
export function runSteps(steps: readonly Step[], github: GitHub, values: Strings = {}): Outcome {
  const context: Strings = { "github.token": "token", "github.repository": "us/etcd", ...values };
  const directory = mkdtempSync(join(tmpdir(), "github-"));
  const readChanges = installGh(directory, github);
  let status: number | null = 0;
  let output = "";
  for (const { run, env = {}, if: condition } of steps) {
    if (!run || status !== 0 || (condition && !isMet(condition, context))) continue;
    const own = Object.entries(env).map(([name, value]) => [
      name,
      value.replace(/\$\{\{ (.*) \}\}/, (_, key: string) => context[key] ?? ""),
    ]);
    const ran = spawnSync("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", run], {
      cwd: ROOT,
      encoding: "utf8",
      env: {
        PATH: `${directory}:${process.env.PATH}`,
        FAKE_GITHUB: join(directory, "github.json"),
        GITHUB_SERVER_URL: "https://github.com",
        GITHUB_REPOSITORY: "us/etcd",
        GITHUB_JOB: "job",
        GITHUB_OUTPUT: join(directory, "output"),
        GITHUB_REF: "refs/heads/main",
        GITHUB_REF_NAME: "main",
        GITHUB_RUN_ID: "100",
        GITHUB_SHA: "ours",
        STACK: "prod",
        ...Object.fromEntries(own),
      },
    });
    status = ran.status;
    output += ran.stdout + ran.stderr;
  }
  const changes = readChanges();
  rmSync(directory, { recursive: true });
  return { status, output, changes };
}

/** Knows only `NAME`, `NAME == 'VALUE'` and `NAME != 'VALUE'`. A step with any other condition is skipped. */
function isMet(condition: string, context: Strings): boolean {
  const [, name = condition, operator, value] = /^([\w.]+) ([=!]=) '(.*)'$/.exec(condition) ?? [];
  return operator ? (context[name] === value) === (operator === "==") : Boolean(context[name]);
}
