import type { ChildProcess } from "node:child_process";
import { ControllerError } from "../errors.ts";
import { ifInterrupted } from "../interruption.ts";
import { runProgram } from "../runProgram.ts";
import type { Access } from "./access.ts";
import { localFailure } from "./agent.ts";
import { sshEnv, withKeepalive, withSsh } from "./client.ts";
import { SSH_FAILED, sshFailure } from "./failure.ts";
import { withOutputMarked, withoutLoginOutput } from "./loginOutput.ts";

/** Limits how much output is read from a node. A normal report is a few kilobytes. */
const MAX_OUTPUT_CHARS = 1_048_576;

/** The remote command that runs its stdin as root. */
export const ROOT_SHELL = "sudo bash -s";

/**
 * Runs a bash script, sent on stdin, as root on a controller. The output is not sanitised.
 *
 * @throws ControllerError if the controller cannot be reached, times out or sends too much output.
 */
export async function runOnNode(
  access: Access,
  script: string,
  limitMs: number,
): Promise<{ stdout: string; stderr: string; status: number }> {
  let ssh: ChildProcess | undefined;
  const onStart = (child: ChildProcess) => (ssh = child);
  const { stdout, stderr, exitCode, problem } = await withSsh(withKeepalive(access), [ROOT_SHELL], (argv) =>
    ifInterrupted(
      () => ssh?.kill(),
      () =>
        runProgram(argv, {
          input: withOutputMarked(script),
          env: sshEnv(),
          limitMs,
          maxOutputChars: MAX_OUTPUT_CHARS,
          onStart,
        }),
    ),
  );
  if (problem === "not-started") throw localFailure("ssh", stderr);
  if (problem === "time-limit")
    throw new ControllerError("time-limit", `no answer after ${limitMs / 1000} s`);
  if (problem === "output-limit")
    throw new ControllerError("invalid-answer", `its output is longer than ${MAX_OUTPUT_CHARS} bytes`);
  if (exitCode === undefined || exitCode === SSH_FAILED) throw sshFailure(stderr, access);
  return { stdout: withoutLoginOutput(stdout), stderr, status: exitCode };
}
