import { type ChildProcess, spawn } from "node:child_process";
import type { Readable } from "node:stream";
import { isAfterHangUp } from "./interruption.ts";

/** How long an interrupted program may finish its running steps. */
const GRACE_MS = 60_000;
/** How long a program has to exit after the second interrupt, and how long its children may keep its pipes open. */
const LAST_CHANCE_MS = 10_000;

export interface RunOptions {
  /** Sent on stdin, which keeps keys and scripts out of the process list. */
  readonly input?: string;
  readonly cwd?: string | undefined;
  /** The whole environment. @default this process's */
  readonly env?: NodeJS.ProcessEnv | undefined;
  /** Gets the output as it comes. */
  readonly onOutput?: ((text: string, stream: "stdout" | "stderr") => void) | undefined;
  /** The program is killed when it runs longer. */
  readonly limitMs?: number | undefined;
  /** The program is killed when stdout or stderr gets longer. */
  readonly maxOutputChars?: number;
  /**
   * Interrupts the program as Ctrl-C would. A minute later it is interrupted again, and then killed.
   *
   * The program gets its own process group. Otherwise a second Ctrl-C, or one that npm repeats, would reach Pulumi, which
   * would exit at once without recording the resources that it is creating.
   */
  readonly signal?: AbortSignal | undefined;
  /** Gets the process as soon as it has been started. */
  readonly onStart?: (child: ChildProcess) => void;
}

/** How a program ended. */
export interface Finished {
  readonly stdout: string;
  readonly stderr: string;
  /** Undefined if it was killed or could not be started. */
  readonly exitCode: number | undefined;
  readonly killedBy?: NodeJS.Signals | undefined;
  /** Why it did not run to its end, if one of the limits stopped it or it could not be started. */
  readonly problem?: "not-started" | "time-limit" | "output-limit" | undefined;
}

/** Runs a program and collects its output. It returns only after the program has exited, and never rejects. */
export function runProgram(
  [program = "", ...args]: readonly string[],
  options: RunOptions = {},
): Promise<Finished> {
  const { input = "", cwd, env, onOutput, limitMs, maxOutputChars = 2 ** 28, signal, onStart } = options;
  // A closed terminal sends SIGHUP to our process group twice: from the shell, and from the kernel when the shell exits.
  // The second one must not kill the programs that clean up after the first.
  const child = spawn(program, args, { cwd, env, detached: signal !== undefined || isAfterHangUp() });
  const output = { stdout: "", stderr: "" };
  const timers: NodeJS.Timeout[] = [];
  let problem: Finished["problem"];

  const closePipes = () => {
    for (const pipe of [child.stdout, child.stderr]) pipe.destroy();
  };
  const giveUp = (why: Finished["problem"]) => {
    problem ??= why;
    child.kill();
    closePipes();
  };
  const collect = (pipe: Readable, stream: keyof typeof output) =>
    pipe.setEncoding("utf8").on("data", (text: string) => {
      if (output[stream].length + text.length > maxOutputChars) return giveUp("output-limit");
      output[stream] += text;
      onOutput?.(text, stream);
    });
  const interrupt = () => {
    signalGroup(child, "SIGINT");
    timers.push(
      setTimeout(signalGroup, GRACE_MS, child, "SIGINT"),
      setTimeout(signalGroup, GRACE_MS + LAST_CHANCE_MS, child, "SIGKILL"),
    );
  };

  collect(child.stdout, "stdout");
  collect(child.stderr, "stderr");
  // A program that exits without reading its input says why in its exit code and stderr.
  child.stdin.on("error", () => undefined).end(input);
  child.on("error", (error) => {
    problem ??= "not-started";
    output.stderr += error.message;
  });
  // A Pulumi plugin or an IAP tunnel that outlives the program keeps its pipes open.
  child.once("exit", () => timers.push(setTimeout(closePipes, LAST_CHANCE_MS)));
  if (limitMs !== undefined) timers.push(setTimeout(giveUp, limitMs, "time-limit"));
  if (signal?.aborted) interrupt();
  else signal?.addEventListener("abort", interrupt);
  onStart?.(child);

  return new Promise((resolve) =>
    child.once("close", (code, killedBy) => {
      signal?.removeEventListener("abort", interrupt);
      for (const timer of timers) clearTimeout(timer);
      const exitCode = problem || code === null ? undefined : code;
      resolve({ ...output, exitCode, killedBy: killedBy ?? undefined, problem });
    }),
  );
}

function signalGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid) process.kill(-pid, signal);
  } catch {
    // The whole group has exited.
  }
}
