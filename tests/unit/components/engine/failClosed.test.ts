import * as pulumi from "@pulumi/pulumi";
import { failUntilRegistered } from "../../../../components/engine/failClosed";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime";

// tests/e2e/endsEarly.test.ts tests the rule itself, which needs Pulumi's engine.

test.each([
  ["under mocks", () => pulumi.runtime.setMocks({ newResource: jest.fn(), call: jest.fn() })],
  ["without an engine", () => undefined],
])("%s, an unfinished cluster leaves the test runner's exit alone", (_, prepare) =>
  withOwnRuntime(async () => {
    await prepare();
    const exitState = () => [process.exitCode, process.listeners("exit"), process.listeners("beforeExit")];
    const before = exitState();
    failUntilRegistered("etcd");
    expect(exitState()).toEqual(before);
  }),
);
