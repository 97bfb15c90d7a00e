import * as pulumi from "@pulumi/pulumi";
import type { Settings } from "../../core/settings/index.ts";

/**
 * The property of the mocks under which `runWithMocks` leaves its {@link MockRun}. A variable of this module would not
 * do: after `jest.resetModules()`, the program has another copy of the package than its test.
 */
export const MOCK_RUN = Symbol.for("etcd-on-gce.mockRun");

/** What the component tells `runWithMocks`. */
export interface MockRun {
  /** Announces a cluster, so that its lookups can be told from those of the rest of the program. */
  addCluster(settings: Settings): void;
  /** Ends the run, and hands the error to the test. */
  fail(error: unknown): void;
}

/** What a test needs to know if the component fails under `pulumi.runtime.setMocks` alone. */
export const USE_TEST_HELPER =
  'To unit-test a program that has an EtcdCluster, pass your mocks to runWithMocks() from "etcd-on-gce" instead of ' +
  "calling pulumi.runtime.setMocks(): docs/operate/library.md#unit-test-your-program";

/** The mocks that have taken the engine's place, with `runWithMocks` or without. */
export function currentMocks(): (pulumi.runtime.Mocks & { readonly [MOCK_RUN]?: MockRun }) | undefined {
  return (pulumi.runtime.getMonitor() as { mocks?: pulumi.runtime.Mocks } | undefined)?.mocks;
}

/** The current run, if `runWithMocks` has started it. */
export function mockRun(): MockRun | undefined {
  return currentMocks()?.[MOCK_RUN];
}

/** What to add to an error about a missing value. In a unit test, the usual cause is that no mock has supplied it. */
export function missingMockHint(): string {
  if (!mockRun()) return "";
  return (
    "\nIn this test, return the value from mocks.newResource if it comes from a resource or another stack, or from " +
    "mocks.call if it comes from a function: docs/operate/library.md#unit-test-your-program"
  );
}

/** Whether this run needs to connect to controllers. A preview does not, and those of `runWithMocks` do not exist. */
export function reachesControllers(): boolean {
  return !pulumi.runtime.isDryRun() && !mockRun();
}
