import * as pulumi from "@pulumi/pulumi";
import { findOutputs, type Outputs } from "../core/contract/findOutputs";
import {
  type ClusterOutputs,
  requireContractVersion,
  type SshAccess,
  validateOutputs,
  validateSshAccess,
} from "../core/contract/outputs";
import { applyCheck, runError } from "./engine/endRun";
import { missingMockHint } from "./engine/mockRun";
import { settled } from "./engine/settled";
import type { Connection } from "./resources/connection";
import { throughIap } from "./resources/iapTunnel";

/** An etcd stack, as described by its outputs. */
export interface EtcdStack {
  /** The controllers' internal addresses, in index order. */
  readonly addresses: readonly string[];
  /** The stack's outputs. The whole object is secret, because it contains private keys. */
  readonly outputs: pulumi.Output<ClusterOutputs>;
  /** Returns a controller's SSH connection as a secret. The etcd stack must set `exportSshAccess`. */
  connection(index: number): pulumi.Output<Connection>;
}

/**
 * Reads an etcd stack.
 *
 * @param name `ORGANIZATION/PROJECT/STACK`.
 * @param cluster the name of the `EtcdCluster`, if the stack has several.
 * @throws RunError if the stack has no etcd outputs, or if their contract version is different.
 */
export async function readEtcdStack(name: string, cluster?: string): Promise<EtcdStack> {
  const stack = new pulumi.StackReference(name);
  const own = (exported: Outputs) => findOutputs(exported, cluster) ?? {};
  // The caller creates resources for each controller, so the addresses must be plain values.
  const { value: exported = {} } = await settled(stack.outputs);
  asRunError(name, () => requireContractVersion(own(exported).contractVersion));
  const endpoints = own(exported).endpoints as string[];
  return {
    addresses: endpoints.map((endpoint) => new URL(endpoint).hostname),
    outputs: pulumi.secret(applyCheck(stack.outputs, (all) => validateOutputs(own(all)))),
    connection: (index) =>
      pulumi.secret(
        applyCheck(stack.outputs, (all) => sshAccessOf(own(all), index)).apply(({ connection, iap }) =>
          pulumi.output({ ...connection, ...(iap ? throughIap(index, iap) : {}) }),
        ),
      ),
  };
}

function sshAccessOf(outputs: Outputs, index: number): SshAccess {
  const access = validateSshAccess(outputs)[index];
  if (!access) throw new Error(`the etcd stack's sshAccess has no controller ${index}`);
  return access;
}

/** Rethrows a failed check as a RunError, which Pulumi prints without a stack trace. */
function asRunError(stack: string, check: () => void): void {
  try {
    check();
  } catch (error) {
    throw runError(`stack ${stack}: ${(error as Error).message}${missingMockHint()}`);
  }
}
