import { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import * as state from "@pulumi/pulumi/runtime/state.js";
import { ERROR_ALREADY_REPORTED } from "../../../../components/engine/endRun.ts";
import type { Registration } from "../../../../components/engine/failClosed.ts";

// Pulumi deletes what a program has not registered if it exits with code 0. These tests check the exit code, and
// tests/e2e/endsEarly.test.ts checks what the engine makes of it.

/** Starts a program that has an engine. Its exit listeners are kept away from the test runner's process. */
function startProgram() {
  // The module keeps the clusters of its process, so each program gets a new copy. The SDK is too slow to load again.
  jest.resetModules();
  jest.doMock("@pulumi/pulumi", () => pulumi);
  jest.doMock("@pulumi/pulumi/runtime/state", () => state);
  const { failUntilRegistered }: typeof import("../../../../components/engine/failClosed.ts") =
    require("../../../../components/engine/failClosed.ts");
  jest.spyOn(pulumi.runtime, "getMonitor").mockReturnValue({} as never);
  const listeners = new EventEmitter();
  jest
    .spyOn(process as EventEmitter, "prependListener")
    .mockImplementation((event, listener) => listeners.prependListener(event, listener));
  const print = jest.spyOn(console, "error").mockReturnValue();
  const exit = jest.spyOn(process, "exit").mockImplementation(() => {
    throw new Error("exited");
  });
  return {
    declare: failUntilRegistered,
    /** `beforeExit` means that the program has run out of work, and `exit` that it has called `process.exit`. */
    end(event: "beforeExit" | "exit") {
      try {
        listeners.emit(event);
      } catch (error) {
        if (exit.mock.calls.length === 0) throw error;
      }
      return { exitCode: exit.mock.calls[0]?.[0] ?? 0, message: print.mock.calls.join("\n") };
    },
  };
}

/** Finishes a cluster's constructor with one resource, which counts as registered once `urn` resolves. */
async function construct(cluster: Registration, urn: Promise<string>): Promise<void> {
  cluster.track({ name: "controller-1-data", resource: { urn } } as never);
  cluster.constructed(() => ["controller-0 (waiting for its VM)"]);
  await setImmediate();
}

const REGISTERED = Promise.resolve("urn");
const HELD_BACK = new Promise<string>(() => undefined);

afterEach(() => {
  jest.restoreAllMocks();
  process.exitCode = undefined;
});

describe.each([
  ["runs out of work", "beforeExit", "an input never resolves"],
  ["calls process.exit(0)", "exit", "The program called process.exit(0)"],
] as const)("a program that %s", (_, event, cause) => {
  test("succeeds if all resources are registered", async () => {
    const program = startProgram();
    await construct(program.declare("etcd"), REGISTERED);
    expect(program.end(event)).toEqual({ exitCode: 0, message: "" });
  });

  test("fails if it has caught the constructor's error before any resource was declared", () => {
    const program = startProgram();
    program.declare("etcd");
    expect(program.end(event)).toEqual({ exitCode: 1, message: expect.stringContaining("caught it") });
  });

  test("fails if a resource is held back, and says where the rollout stopped", async () => {
    const program = startProgram();
    await construct(program.declare("etcd"), HELD_BACK);
    const { exitCode, message } = program.end(event);
    expect(exitCode).toBe(1);
    expect(message).toContain("stopped at controller-0 (waiting for its VM)");
    expect(message).toContain("Not registered: controller-1-data.");
    expect(message).toContain(cause);
  });

  test("fails if only one of its clusters is unfinished, and names that one", async () => {
    const program = startProgram();
    await construct(program.declare("blue"), REGISTERED);
    await construct(program.declare("green"), HELD_BACK);
    const { exitCode, message } = program.end(event);
    expect([exitCode, message.match(/blue|green/g)]).toEqual([1, ["green"]]);
  });
});

test("a program that has already failed keeps its exit code, and gets no second message", () => {
  const program = startProgram();
  program.declare("etcd");
  process.exitCode = 7;
  expect(program.end("beforeExit")).toEqual({ exitCode: 7, message: "" });
});

test.each([
  ["is not repeated if the program runs out of work", "beforeExit", ERROR_ALREADY_REPORTED],
  ["may not have reached the engine if the program calls process.exit(0)", "exit", 1],
] as const)("an error that was logged %s", (_, event, exitCode) => {
  const program = startProgram();
  program.declare("etcd");
  jest.spyOn(pulumi.log, "hasErrors").mockReturnValue(true);
  expect(program.end(event).exitCode).toBe(exitCode);
});
