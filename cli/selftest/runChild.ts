import type { Finished, RunOptions } from "../../client/runProgram.ts";

const TAIL_CHARS = 20_000;

export interface Limits {
  /** Interrupts the command. */
  readonly signal?: AbortSignal;
  /** Keeps stdout out of the log and out of the error. */
  readonly hasSecretOutput?: boolean;
  /** @default 0 */
  readonly expectedExitCode?: number;
}

interface ChildOptions extends Limits {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly log: (text: string) => void;
}

/** A command failed. The message says which, and `output` has the end of its output. */
export class CommandError extends Error {
  readonly output: string;

  constructor(message: string, output: string) {
    super(message);
    this.output = output;
  }
}

/**
 * Runs a command with its output in the log, and returns its stdout. Ctrl-C reaches it only through `signal`.
 *
 * @param start runs the command with the given options: `runPulumi`, `runGcloud` or `runProgram`.
 * @throws CommandError unless it exits with the expected code.
 */
export async function runChild(
  name: string,
  start: (options: RunOptions) => Promise<Finished>,
  {
    cwd,
    env,
    log,
    signal = new AbortController().signal,
    hasSecretOutput,
    expectedExitCode = 0,
  }: ChildOptions,
): Promise<string> {
  signal.throwIfAborted();
  let tail = "";
  const onOutput: RunOptions["onOutput"] = (text, stream) => {
    if (hasSecretOutput && stream === "stdout") return;
    tail = (tail + text).slice(-TAIL_CHARS);
    log(text);
  };
  const { stdout, stderr, exitCode, killedBy, problem } = await start({ cwd, env, signal, onOutput });
  if (exitCode === expectedExitCode) return stdout;
  if (problem === "not-started") throw new CommandError(`\`${name}\` could not be started`, stderr);
  throw new CommandError(
    `\`${name}\` ${killedBy ? `was killed by ${killedBy}` : `exited with code ${exitCode}`}`,
    tail,
  );
}
