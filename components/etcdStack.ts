import * as pulumi from "@pulumi/pulumi";
import { findOutputs, type Outputs } from "../core/contract/findOutputs.ts";
import {
  type ClusterOutputs,
  type PublicOutputs,
  publicOutputsOf,
  requireContractVersion,
  type SshAccess,
  validateOutputs,
  validateSshAccess,
} from "../core/contract/outputs.ts";
import "./engine/debugLog.ts";
import { applyCheck, runError } from "./engine/endRun.ts";
import { missingMockHint } from "./engine/mockRun.ts";
import { perRun } from "./engine/perRun.ts";
import { settled } from "./engine/settled.ts";
import type { Connection } from "./resources/connection.ts";
import { throughIap } from "./resources/iapTunnel.ts";

/** An etcd stack, as described by its outputs. */
export interface EtcdStack {
  /** The controllers' internal addresses, in index order. */
  readonly addresses: readonly string[];
  /** The stack's outputs. The whole object is secret, because it contains private keys. */
  readonly outputs: pulumi.Output<ClusterOutputs>;
  /**
   * The outputs that hold no private key. They are not secret, so a preview shows the inputs that use them. A Command
   * that switches to them from `outputs` reruns, because Pulumi treats an input that is no longer secret as changed.
   */
  readonly publicOutputs: pulumi.Output<PublicOutputs>;
  /**
   * Returns a controller's SSH connection as a secret. The etcd stack must set `exportSshAccess`. Any number of Commands
   * may use the connection in parallel.
   *
   * An IAP tunnel exists only while the program runs and asks for this connection. So a Command's `delete` script cannot
   * connect once the controller's last Command has been removed, or during `pulumi destroy` without `--run-program`.
   * With the Automation API, use a local program, because a tunnel keeps its port until the process exits.
   */
  connection(index: number): pulumi.Output<Connection>;
}

/** The options of {@link readEtcdStack}. */
export interface EtcdStackOptions {
  /**
   * Any name. It selects other local ports for the IAP tunnels, which a program needs if it connects to more than one
   * cluster. Pass the same value wherever you read that cluster. Changing it later reruns the Commands that use the
   * connections.
   */
  readonly portGroup?: string | undefined;
}

const referencesByName = perRun(() => new Map<string, pulumi.StackReference>());

/**
 * Reads an etcd stack. A program may call it any number of times.
 *
 * It registers one `StackReference` for each `name`, and uses that as the resource's name. If your program has its own
 * reference to that stack, give that one another resource name: `new pulumi.StackReference("own", { name })`.
 *
 * @param name `ORGANIZATION/PROJECT/STACK`.
 * @param cluster the name of the `EtcdCluster`, if the stack has several.
 * @throws RunError if the stack has no etcd outputs, or if their contract version is different.
 */
export async function readEtcdStack(
  name: string,
  cluster?: string,
  options: EtcdStackOptions = {},
): Promise<EtcdStack> {
  const stack = referenceTo(name);
  const own = (exported: Outputs) => findOutputs(exported, cluster) ?? {};
  // The caller creates resources for each controller, so the addresses must be plain values.
  const { value: exported = {} } = await settled(stack.outputs);
  asRunError(name, () => requireContractVersion(own(exported).contractVersion));
  const endpoints = own(exported).endpoints as string[];
  const outputs = pulumi.secret(applyCheck(stack.outputs, (all) => validateOutputs(own(all))));
  return {
    addresses: endpoints.map((endpoint) => new URL(endpoint).hostname),
    outputs,
    publicOutputs: pulumi.unsecret(outputs.apply(publicOutputsOf)),
    connection: (index) =>
      pulumi.secret(
        applyCheck(stack.outputs, (all) => sshAccessOf(own(all), index)).apply((access) =>
          connectionFrom(access, index, options),
        ),
      ),
  };
}

/** A second reference with the same name would have the same URN, which Pulumi refuses. */
function referenceTo(name: string): pulumi.StackReference {
  const references = referencesByName();
  const reference = references.get(name) ?? new pulumi.StackReference(name);
  references.set(name, reference);
  return reference;
}

function connectionFrom(
  { connection, iap }: SshAccess,
  index: number,
  { portGroup = "" }: EtcdStackOptions,
): pulumi.Output<Connection> {
  if (!iap) return pulumi.output(connection);
  // The VM identifies the controller, because a program can spell the names of one stack and cluster in several ways.
  const controller = `${iap.name} (project ${iap.project}, zone ${iap.zone})`;
  const tunnel = throughIap(index, iap, { controller, portGroup });
  return pulumi.output({ ...connection, ...tunnel });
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
