import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { endRun } from "../../../../components/engine/endRun";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime";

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
