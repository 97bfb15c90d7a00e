import * as pulumi from "@pulumi/pulumi";
import { type Controller, controllersOf } from "../../core/etcd/topology";
import { dataDiskName } from "../../core/plan/vmShape";
import type { Settings } from "../../core/settings";
import { currentMocks, mockRun, USE_TEST_HELPER } from "./mockRun";

/**
 * Refuses mocks like those of Pulumi's guide, which are certain to fail later, when an error could no longer reach the
 * test. Mocks that were written for this component keep working without the helper.
 *
 * @throws Error that names the test helper.
 */
export function requireUsableMocks(settings: Settings): void {
  const mocks = currentMocks();
  if (!mocks || mockRun()) return;
  const [first] = controllersOf(settings) as [Controller];
  if (!hasOrganization() || echoesLookup(mocks, first))
    throw new Error(`These mocks cannot answer the cluster's lookups. ${USE_TEST_HELPER}`);
}

/** The cluster reads its last outputs under the stack's full name. */
function hasOrganization(): boolean {
  try {
    return Boolean(pulumi.getOrganization());
  } catch {
    return false;
  }
}

/** Whether the mocks answer the lookup of a data disk with its arguments, instead of a disk or an error. */
function echoesLookup(mocks: pulumi.runtime.Mocks, { name, zone }: Controller): boolean {
  const inputs = { name: dataDiskName(name), zone };
  try {
    const answer = mocks.call({ token: "gcp:compute/getDisk:getDisk", inputs });
    // An asynchronous "not found" must not become an unhandled rejection.
    Promise.resolve(answer).catch(() => undefined);
    return JSON.stringify(answer) === JSON.stringify(inputs);
  } catch {
    return false;
  }
}
