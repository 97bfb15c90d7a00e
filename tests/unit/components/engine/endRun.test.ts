import * as pulumi from "@pulumi/pulumi";
import { endRun } from "../../../../components/engine/endRun";

afterEach(() => jest.restoreAllMocks());

test("without mocks, it logs the message and exits the process", async () => {
  const logError = jest.spyOn(pulumi.log, "error").mockResolvedValue();
  const exitCode = new Promise((resolve) => jest.spyOn(process, "exit").mockImplementation(resolve as never));
  void endRun("refused");
  expect(process.exitCode).toBe(32);
  expect(await exitCode).toBe(32);
  expect(logError).toHaveBeenCalledWith("refused");
});
