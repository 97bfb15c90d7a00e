import * as pulumi from "@pulumi/pulumi";
import { currentMocks, mockRun, USE_TEST_HELPER } from "./mockRun.ts";

/** The exit code that tells Pulumi that the program has already reported its error, so the engine adds no message. */
export const ERROR_ALREADY_REPORTED = 32;

/**
 * Fails the run with a message and no stack trace. Under mocks, the process is a test runner, and must not exit.
 *
 * @returns a promise that never resolves, so that nothing that waits for it gets registered.
 */
export function endRun(message: string): Promise<never> {
  if (currentMocks()) failTest(message);
  else exitProgram(message);
  return new Promise(() => {});
}

/**
 * Makes the run fail, but only once the program has done everything else. {@link endRun} would also cut off the
 * program's other resources, such as a second cluster in the middle of its rollout.
 *
 * Pulumi then keeps the resources that the program no longer declares, unless it is an inline program of the Automation
 * API. Replacements still happen, and the new outputs are merged over the old ones.
 */
export function failAtEnd(message: string): void {
  if (currentMocks()) {
    failTest(message);
    return;
  }
  process.exitCode = ERROR_ALREADY_REPORTED;
  void pulumi.log.error(message);
}

/** Pending work would otherwise keep the program, and so the engine, running for another minute. */
function exitProgram(message: string): void {
  process.exitCode = ERROR_ALREADY_REPORTED;
  // Logging never finishes if the program has logged a message about a resource that is still held back.
  process.prependOnceListener("beforeExit", () => {
    console.error(message);
    process.exit(1);
  });
  void pulumi.log.error(message).finally(() => process.exit(ERROR_ALREADY_REPORTED));
}

function failTest(message: string): void {
  const run = mockRun();
  if (run) run.fail(new Error(message));
  // Plain mocks offer no way to reach the test, and an unhandled rejection crashes Jest if the test has already ended.
  else void pulumi.log.error(message).then(() => pulumi.log.error(USE_TEST_HELPER));
}

/**
 * Like `output.apply(check)`, for a check that throws. The run fails with only the error's message, and a test that uses
 * `runWithMocks` can catch it.
 */
export function applyCheck<T, U>(output: pulumi.OutputInstance<T>, check: (value: T) => U): pulumi.Output<U> {
  return output.apply(async (value) => {
    try {
      return check(value);
    } catch (error) {
      const { message } = error as Error;
      if (mockRun()) return endRun(message);
      throw runError(message);
    }
  });
}

/** Like {@link endRun}, but returns an error to throw. Use it before any resource has been registered. */
export function runError(message: string): pulumi.RunError {
  const error = new pulumi.RunError(message);
  // The SDK prints only the message but still colours the stack trace, which can be slow.
  error.stack = "";
  return error;
}
