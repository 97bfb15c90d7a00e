import type { types } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { SshAccess } from "../../core/contract/outputs.ts";
import type { BastionSetting } from "../../core/settings/bastion.ts";
import type { Settings } from "../../core/settings/index.ts";
import type { ControllerVm } from "./controllerVm.ts";

/** The timeout of one connection attempt. A stopped VM does not refuse connections; it never answers. */
const DIAL_TIMEOUT_S = 5;

/** The longest that one failed connection attempt and the pause after it take, as documented for `sshDialErrorLimit`. */
export const PER_DIAL_S = 10;

/** The SSH connection details of a node. */
export type Connection = types.input.remote.ConnectionArgs;

/** Returns a node's SSH connection as a secret. It pins the host key, and goes through the bastion if there is one. */
export function connectionTo(
  { bastion, sshDialErrorLimit }: Pick<Settings, "bastion" | "sshDialErrorLimit">,
  node: {
    host: pulumi.Input<string>;
    port?: number;
    user: pulumi.Input<string>;
    hostKey: pulumi.Input<string>;
    privateKey: pulumi.Input<string>;
  },
): pulumi.Output<Connection> {
  const dials = { dialErrorLimit: sshDialErrorLimit, perDialTimeout: DIAL_TIMEOUT_S };
  const proxy = bastion && bastionEndpoint(bastion, sshDialErrorLimit, node.privateKey);
  const connection = { ...node, ...dials, ...(proxy ? { proxy } : {}) };
  return pulumi.secret(connection) as pulumi.Output<Connection>;
}

/** Returns the connection to the bastion, which has its own pinned host key and accepts the same deploy key. */
function bastionEndpoint(
  { host, port = 22, user, hostKey }: BastionSetting,
  dialErrorLimit: number,
  privateKey: pulumi.Input<string>,
) {
  return { host, port, user, hostKey, privateKey, dialErrorLimit, perDialTimeout: DIAL_TIMEOUT_S };
}

/** Returns a controller's entry in the `sshAccess` output. Retry limits are left to the stack that reads it. */
export function sshAccessOf(vm: ControllerVm, isThroughIap: boolean): pulumi.Output<SshAccess> {
  return pulumi.all([vm.connection, vm.iapTarget]).apply(([known, iap]) => {
    const { proxy, ...node } = known as pulumi.Unwrap<Connection>;
    const { name } = vm.controller;
    // With IAP, the connection points at a local port of this program, so export the VM's own address instead.
    if (isThroughIap) return { name, connection: { ...endpoint(node), host: vm.ip, port: 22 }, iap };
    return { name, connection: { ...endpoint(node), ...(proxy ? { proxy: endpoint(proxy) } : {}) } };
  });
}

type Endpoint = Omit<pulumi.Unwrap<Connection>, "proxy">;

function endpoint({ host, port = 22, user = "", privateKey = "", hostKey = "" }: Endpoint) {
  return { host, port, user, privateKey, hostKey };
}
