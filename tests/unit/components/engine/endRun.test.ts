import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { applyCheck, endRun, failAtEnd } from "../../../../components/engine/endRun.ts";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime.ts";

afterEach(() => {
  jest.restoreAllMocks();
  process.exitCode = undefined;
});

test("without mocks, it logs the message and exits the process", async () => {
  const logError = jest.spyOn(pulumi.log, "error").mockResolvedValue();
  const exitCode = new Promise((resolve) => jest.spyOn(process, "exit").mockImplementation(resolve as never));
  void endRun("refused");
  expect(process.exitCode).toBe(32);
  expect(await exitCode).toBe(32);
  expect(logError).toHaveBeenCalledWith("refused");
});

test("a failure at the end sets the exit code, but lets the rest of the program finish", async () => {
  const logError = jest.spyOn(pulumi.log, "error").mockResolvedValue();
  const exit = jest.spyOn(process, "exit").mockReturnValue(undefined as never);
  failAtEnd("still stopped");
  await setImmediate();
  expect([logError.mock.calls, process.exitCode, exit.mock.calls]).toEqual([[["still stopped"]], 32, []]);
});

test("under plain mocks, it logs the message and names the test helper, and leaves the process alone", () =>
  withOwnRuntime(async () => {
    await pulumi.runtime.setMocks({ newResource: jest.fn(), call: jest.fn() });
    const logError = jest.spyOn(pulumi.log, "error").mockResolvedValue();
    const exit = jest.spyOn(process, "exit").mockReturnValue(undefined as never);
    void endRun("refused");
    await setImmediate();
    expect(logError.mock.calls).toEqual([["refused"], [expect.stringContaining("runWithMocks")]]);
    expect([exit.mock.calls, process.exitCode]).toEqual([[], undefined]);
  }));

test("a failed check loses its stack trace, which the SDK would take minutes to format", async () => {
  // A real output would also reject promises that the test cannot reach.
  const output = { apply: (callback: () => unknown) => callback() } as unknown as pulumi.Output<string>;
  const checked = applyCheck(output, () => {
    throw new Error("no sshAccess");
  });
  const error = await Promise.resolve(checked).catch((thrown) => thrown);
  expect([pulumi.RunError.isInstance(error), error.message, error.stack]).toEqual([true, "no sshAccess", ""]);
});
