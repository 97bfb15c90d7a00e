import { spawn } from "node:child_process";
import { once } from "node:events";

/** How long an interrupted command may finish its running steps, and then how long it has to exit. */
const GRACE_MS = 60_000;
const LAST_CHANCE_MS = 10_000;
const TAIL_CHARS = 20_000;

export interface Limits {
  /** Interrupts the command. */
  readonly signal?: AbortSignal;
  /** Keeps stdout out of the log and out of the error. */
  readonly hasSecretOutput?: boolean;
}

interface Options extends Limits {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly log: (text: string) => void;
}

/** A command failed. The message says which, and `output` has the end of its output. */
export class CommandError extends Error {
  constructor(
    message: string,
    readonly output: string,
  ) {
    super(message);
  }
}

/**
 * Runs a command and returns its stdout. Even when interrupted, it returns only after the command has exited.
 *
 * The command gets its own process group. Otherwise a second Ctrl-C, or one that npm repeats, would reach Pulumi, which
 * would exit at once without recording the resources that it is creating.
 *
 * @throws CommandError unless it exits with code 0.
 */
export async function runChild(
  name: string,
  [program = "", ...args]: readonly string[],
  { cwd, env, log, signal, hasSecretOutput }: Options,
): Promise<string> {
  signal?.throwIfAborted();
  const child = spawn(program, args, { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  let stdout = "";
  let tail = "";
  const record = (text: string) => {
    tail = (tail + text).slice(-TAIL_CHARS);
    log(text);
  };
  child.stderr.setEncoding("utf8").on("data", record);
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
    if (!hasSecretOutput) record(text);
  });

  const send = (sent: NodeJS.Signals) => {
    try {
      if (child.pid) process.kill(-child.pid, sent);
    } catch {
      // The whole group has exited.
    }
  };
  const timers: NodeJS.Timeout[] = [];
  const interrupt = () => {
    send("SIGINT");
    timers.push(setTimeout(send, GRACE_MS, "SIGINT"), setTimeout(send, GRACE_MS + LAST_CHANCE_MS, "SIGKILL"));
  };
  signal?.addEventListener("abort", interrupt);
  // A plugin that outlives a killed engine keeps the pipes open.
  child.once("exit", () => {
    timers.push(setTimeout(() => [child.stdout, child.stderr].map((pipe) => pipe.destroy()), LAST_CHANCE_MS));
  });
  try {
    const [code, killedBy] = await once(child, "close");
    if (code === 0) return stdout;
    throw new CommandError(
      `\`${name}\` ${killedBy ? `was killed by ${killedBy}` : `exited with code ${code}`}`,
      tail,
    );
  } finally {
    signal?.removeEventListener("abort", interrupt);
    for (const timer of timers) clearTimeout(timer);
  }
}
