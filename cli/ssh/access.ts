import { ControllerError } from "../../client/errors.ts";
import { type Access, accessTo } from "../../client/ssh/access.ts";
import { loginUserOf } from "../../core/controller/login.ts";
import { at, record } from "../../core/json.ts";
import type { Settings } from "../../core/settings/index.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Route } from "../../core/toolCommand.ts";
import { type ControllerState, clusterIn, NO_CONTROLLERS } from "../clusterState.ts";

/** The names of the controllers that have a VM in a stack's state, in order. */
export function controllerNamesIn(state: readonly StateResource[]): string[] {
  return clusterIn(state).controllers.flatMap(({ name, vm }) => (vm ? name : []));
}

/**
 * Reads from a stack's state how to log in to a controller.
 *
 * @throws Error naming what is missing from the state.
 */
export function accessOf(state: readonly StateResource[], controller: string, route: Route = {}): Access {
  const { controllers } = clusterIn(state);
  const { vm: instance, phases } = controllers.find(({ name }) => name === controller) ?? {};
  if (!instance) {
    if (controllers.length === 0) throw new Error(NO_CONTROLLERS);
    const known = controllerNamesIn(state).join(", ") || "no VMs; run `pulumi up`";
    throw new ControllerError("no-vm", `controller: got ${controller}; the stack has ${known}`);
  }
  const key = (name: string, property: string) => {
    const found = state.find((one) => one.type === "tls:index:PrivateKey" && one.name.endsWith(name));
    const value = found?.outputs[property];
    if (typeof value !== "string")
      throw new ControllerError("no-vm", `${name} is not in the stack's state; run \`pulumi up\` first`);
    return value.trim();
  };
  const { internal, external } = addressesOf(instance);
  const proxy = proxyOf(connectionsOf(controllers));
  const reach = reachOf(instance, controllers, route);
  const [name = "", zone = "", project = ""] = ["name", "zone", "project"].map((property) =>
    String(instance.outputs[property]),
  );
  // The state has a replaced key from the start of the run, but this phase only once the VM presents it.
  const usedByPhase = at(phases?.install?.inputs.connection, "hostKey");
  return accessTo({
    controller,
    host: String(reach === "external" ? external : internal),
    user: loginUserOf(instance.outputs.metadata),
    privateKey: key("-deploy-key", "privateKeyOpenssh"),
    hostKey: key(`${controller}-host-key`, "publicKeyOpenssh"),
    formerHostKey: typeof usedByPhase === "string" ? usedByPhase : undefined,
    bastion:
      proxy && reach === "bastion"
        ? {
            host: String(proxy.host),
            port: Number(proxy.port ?? 22),
            user: String(proxy.user),
            hostKey: String(proxy.hostKey),
          }
        : undefined,
    iap: reach === "iap" ? { name, zone, project } : undefined,
  });
}

/** How a command connects to this VM, in the terms of the setting `sshReach`. */
export function reachOf(
  vm: StateResource,
  controllers: readonly ControllerState[],
  route: Route,
): Settings["sshReach"] {
  const { internal, external } = addressesOf(vm);
  const connections = connectionsOf(controllers);
  const proxy = proxyOf(connections);
  const isPulumiInside = !proxy && connections.some((connection) => at(connection, "host") === internal);
  if (route.inside || (isPulumiInside && !route.outside)) return "internal";
  return external ? "external" : proxy ? "bastion" : "iap";
}

function addressesOf({ outputs }: StateResource) {
  const nic = at(outputs, "networkInterfaces", "0");
  return { internal: at(nic, "networkIp"), external: at(nic, "accessConfigs", "0", "natIp") };
}

/** Whether Pulumi connects straight to the internal addresses, which it can only do from inside the VPC. */
export function pulumiConnectsInside(controllers: readonly ControllerState[]): boolean {
  const connections = connectionsOf(controllers);
  const isInternal = (connection: unknown) => controllers.some(({ ip }) => at(connection, "host") === ip);
  return !proxyOf(connections) && connections.some(isInternal);
}

/**
 * Only the phases follow the current `sshReach`. A restore's Command keeps the connection with which it ran, and a
 * program's own Commands may take any route.
 */
function connectionsOf(controllers: readonly ControllerState[]): unknown[] {
  return controllers.map(({ phases }) => phases.install?.inputs.connection);
}

/** The bastion of Pulumi's own connections, if there is one. */
function proxyOf(connections: readonly unknown[]): Record<string, unknown> | undefined {
  const proxies = connections.map((connection) => at(connection, "proxy"));
  const proxy = proxies.find((one) => one !== undefined && one !== null);
  return proxy === undefined ? undefined : record(proxy);
}
