import * as pulumi from "@pulumi/pulumi";
import { failUntilRegistered, Registration } from "../../../../components/engine/failClosed.ts";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { CLOUD, graphOf } from "../mocks.ts";

// tests/e2e/endsEarly.test.ts tests how the run ends, which needs Pulumi's engine.

afterEach(() => jest.restoreAllMocks());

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

test("a cluster counts as unfinished until the last of its resources is registered", async () => {
  const constructed = jest.spyOn(Registration.prototype, "constructed");
  const isFinished = () => constructed.mock.contexts[0]?.isFinished;
  const finishedAt = new Map<string, boolean | undefined>();
  await graphOf(() => new EtcdCluster("etcd", { controllerCount: 1, etcdVersion: "3.5.33" }), {}, CLOUD, {
    step: ({ name }) => void finishedAt.set(name, isFinished()),
  });
  expect(finishedAt.get("controller-0")).toBe(false);
  expect([...finishedAt].filter(([, finished]) => finished)).toEqual([]);
  expect(isFinished()).toBe(true);
});
