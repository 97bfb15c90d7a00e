import { spawnSync } from "node:child_process";
import { type Finished, type RunOptions, runProgram } from "../client/runProgram.ts";
import type { Target } from "../core/toolCommand.ts";
import { err } from "./terminal.ts";

export const NO_PULUMI = "pulumi is not on the PATH; install it: https://www.pulumi.com/docs/install/";

/** Keeps the notice about a newer Pulumi, and the user's display settings, out of the output that we parse. */
export const PULUMI_ENV = {
  PULUMI_SKIP_UPDATE_CHECK: "true",
  PULUMI_HIDE_NOTIFICATIONS: "true",
  PULUMI_OPTION_COLOR: "never",
  // These must be unset: Pulumi counts any value as a flag, and refuses `--json` together with `--output`.
  PULUMI_OPTION_JSON: undefined,
  PULUMI_OPTION_OUTPUT: undefined,
  // These change a preview's format or its steps, or hide the stack's outputs from the guard.
  PULUMI_ENABLE_STREAMING_JSON_PREVIEW: undefined,
  PULUMI_OPTION_SHOW_SAMES: undefined,
  PULUMI_OPTION_SHOW_REPLACEMENT_STEPS: undefined,
  PULUMI_OPTION_SUPPRESS_OUTPUTS: undefined,
  // With this one, a failed `up` has no section with its errors.
  PULUMI_OPTION_DIFF: undefined,
  // These send an export to a file, export an older state, or list the stacks of other projects.
  PULUMI_OPTION_FILE: undefined,
  PULUMI_OPTION_VERSION: undefined,
  PULUMI_OPTION_ALL: undefined,
  // The commands that need secrets ask for them.
  PULUMI_OPTION_SHOW_SECRETS: undefined,
  // With these, `refresh` and `destroy` run the program, which fails if a VM is stopped.
  PULUMI_RUN_PROGRAM: undefined,
  PULUMI_OPTION_RUN_PROGRAM: undefined,
};

/**
 * Runs a Pulumi command that may take long, or that needs options, and never rejects.
 *
 * @param target without a stack or a directory, Pulumi finds both as it always does.
 */
export function runPulumi(
  target: Target,
  words: readonly string[],
  options: RunOptions = {},
): Promise<Finished> {
  return runProgram(["pulumi", ...argumentsFor(target, words)], {
    ...options,
    env: { ...(options.env ?? process.env), ...PULUMI_ENV },
  });
}

/** Runs a short Pulumi command on the target's stack and returns its stdout. @throws Error with Pulumi's message. */
export function pulumi(target: Target, words: readonly string[], input = ""): string {
  const ran = spawnSync("pulumi", argumentsFor(target, words), {
    input,
    env: { ...process.env, ...PULUMI_ENV },
    encoding: "utf8",
    maxBuffer: 2 ** 30,
  });
  const error: NodeJS.ErrnoException | undefined = ran.error;
  if (error?.code === "ENOENT") throw new Error(NO_PULUMI);
  if (ran.status === 0) return ran.stdout.replace(/\r?\n$/, "");
  const reason =
    ran.stderr?.replace(/^error: /, "").trimEnd() ||
    error?.message ||
    `exit code ${ran.status ?? ran.signal}`;
  throw new Error(`\`pulumi ${words.slice(0, 2).join(" ")}\` failed: ${reason}`);
}

/**
 * Runs Pulumi with exactly these arguments, and returns its stdout, or undefined if it is not installed. Its stderr is
 * copied to ours, because Pulumi would be killed if it wrote to a closed pipe itself.
 */
export async function pulumiInTerminal(args: readonly string[]): Promise<string | undefined> {
  const { stdout, problem } = await runProgram(["pulumi", ...args], {
    env: { ...process.env, ...PULUMI_ENV },
    onOutput: (text, stream) => stream === "stderr" && err(text),
  });
  return problem === "not-started" ? undefined : stdout;
}

/** The flags that point Pulumi at the target's project and stack. */
export function pulumiFlags({ stack, cwd }: Target): string[] {
  return [...(cwd === undefined ? [] : ["--cwd", cwd]), ...(stack === undefined ? [] : ["--stack", stack])];
}

function argumentsFor(target: Target, words: readonly string[]): string[] {
  return [...words, "--non-interactive", ...pulumiFlags(target)];
}
