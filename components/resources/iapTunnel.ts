import * as pulumi from "@pulumi/pulumi";
import { GCLOUD_ENV } from "../../client/gcloudEnv.ts";
import { runProgram } from "../../client/runProgram.ts";
import { type IapTarget, LOOPBACK, tunnelPort, tunnelProblem } from "../../core/controller/iapTunnel.ts";
import { prefixed } from "../../core/etcd/topology.ts";
import { endRun } from "../engine/endRun.ts";
import { currentMocks } from "../engine/mockRun.ts";
import { perRun } from "../engine/perRun.ts";
import { ownStack } from "../engine/stackName.ts";
import { listen } from "./tunnelListener.ts";

/** Describes what a tunnel is for. */
export interface TunnelUse {
  /** Identifies the controller within the run, in words that an error message can show. */
  readonly controller: string;
  /** Selects one of this stack's sets of ports: a cluster's `namePrefix`, or the `portGroup` of `readEtcdStack`. */
  readonly portGroup: string;
}

interface Tunnel {
  readonly controller: string;
  readonly host: pulumi.Input<string>;
}

const tunnelsByPort = perRun(() => new Map<number, Tunnel>());

/**
 * Returns the local host and port through which Pulumi reaches a VM over IAP. This program listens there once, however
 * often it is asked. It does not listen during a preview or a unit test. In a real run, the host resolves only after
 * the target. It does not depend on the target, so a preview knows it, and a new VM reruns no Command.
 *
 * The run fails, even in a preview, if another controller has the port. Choosing a free one would make the ports depend
 * on the order of the calls, and a Command reruns when its port changes.
 *
 * @param slot the controller's index, which selects one of the group's ports.
 */
export function throughIap(
  slot: number,
  target: pulumi.Input<IapTarget>,
  { controller, portGroup }: TunnelUse,
): { host: pulumi.Input<string>; port: number } {
  const port = tunnelPort(prefixed(portGroup, ownStack()), slot);
  const tunnels = tunnelsByPort();
  const existing = tunnels.get(port);
  if (existing?.controller === controller) return { host: existing.host, port };
  if (existing) return { host: endRun(sharedPortProblem(port, existing.controller, controller)), port };
  const needsListener = !pulumi.runtime.isDryRun() && !currentMocks();
  const host = needsListener ? listen(port, target).then(() => LOOPBACK) : LOOPBACK;
  tunnels.set(port, { controller, host });
  return { host, port };
}

function sharedPortProblem(port: number, first: string, second: string): string {
  return (
    `the IAP tunnels to ${first} and to ${second} both need port ${port} of this machine. ` +
    "Give the cluster that you added last its own ports: " +
    'pass `readEtcdStack` a `portGroup` that no other cluster uses, as in `readEtcdStack(stack, cluster, { portGroup: "second" })`. ' +
    "If this program creates that cluster, give it another `namePrefix` instead. " +
    "See docs/operate/control-plane.md#several-clusters"
  );
}

/** Fails the run if gcloud is missing or not logged in. Call it before creating a VM that would be unreachable. */
export async function requireGcloud(): Promise<void> {
  const env = { ...process.env, ...GCLOUD_ENV };
  const { exitCode, stderr } = await runProgram(["gcloud", "auth", "print-access-token"], { env });
  if (exitCode === 0) return;
  const problem = tunnelProblem(stderr, { name: "", zone: "", project: "" });
  await endRun(`sshReach "iap" needs gcloud, and no VM was touched: ${problem}`);
}
