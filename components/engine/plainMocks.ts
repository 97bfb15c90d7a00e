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
  if (!hasOrganization() || areGeneric(mocks, first))
    throw new Error(`These mocks lack answers that the cluster needs. ${USE_TEST_HELPER}`);
}

/** The cluster reads its last outputs under the stack's full name. */
function hasOrganization(): boolean {
  try {
    return Boolean(pulumi.getOrganization());
  } catch {
    return false;
  }
}

/** Whether the mocks give an unusable answer for a data disk or a key. */
function areGeneric(mocks: pulumi.runtime.Mocks, { name, zone }: Controller): boolean {
  try {
    const inputs = { name: dataDiskName(name), zone };
    const disk = unlessPending(mocks.call({ token: "gcp:compute/getDisk:getDisk", inputs })) ?? {};
    if (Object.keys(disk).length > 0) return !("diskEncryptionKeys" in disk);
    // An empty answer counts as "not found". Ask for a key only now, because mocks may record their resources.
    const key = unlessPending(
      mocks.newResource({
        type: "tls:index/privateKey:PrivateKey",
        name: `${name}-host-key`,
        inputs: { algorithm: "ED25519" },
        custom: true,
      }),
    );
    return key !== undefined && !key.state.publicKeyOpenssh;
  } catch {
    // This is how the provider says "not found".
    return false;
  }
}

/** A constructor cannot wait for an asynchronous answer, which must not become an unhandled rejection either. */
function unlessPending<T>(answer: T | Promise<T>): T | undefined {
  if (!(answer instanceof Promise)) return answer;
  answer.catch(() => undefined);
  return undefined;
}
