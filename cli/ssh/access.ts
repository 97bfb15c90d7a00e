import { type Access, accessTo } from "../../components/ssh/access";
import { at, record } from "../../core/json";
import { loginUserOf } from "../../core/node/login";
import { parseCommandName } from "../../core/node/phases";
import type { StateResource } from "../../core/stackExport";

/** The names of the controllers in a stack's state, sorted. */
export function controllersOf(state: readonly StateResource[]): string[] {
  const instances = state.filter(({ type }) => type === "gcp:compute:Instance");
  return instances
    .map(({ name }) => name)
    .filter((name) => /^(.*-)?controller-\d+$/.test(name))
    .sort();
}

/**
 * Reads from a stack's state how to log in to a controller.
 *
 * @param isInside whether internal addresses can be reached from here, without a tunnel or a bastion. The default
 *   is to connect the way Pulumi does.
 * @throws Error naming what is missing from the state.
 */
export function accessOf(state: readonly StateResource[], controller: string, isInside?: boolean): Access {
  const instance = state.find(({ type, name }) => type === "gcp:compute:Instance" && name === controller);
  if (!instance) {
    const known = controllersOf(state).join(", ") || "none; run `pulumi up` first";
    throw new Error(`controller: got ${controller}; the stack has ${known}`);
  }
  const key = (name: string, property: string) => {
    const found = state.find((one) => one.type === "tls:index:PrivateKey" && one.name.endsWith(name));
    const value = found?.outputs[property];
    if (typeof value !== "string")
      throw new Error(`${name} is not in the stack's state; run \`pulumi up\` first`);
    return value.trim();
  };
  const nic = at(instance.outputs, "networkInterfaces", "0");
  const external = at(nic, "accessConfigs", "0", "natIp");
  const connections = currentConnections(state);
  const proxy = proxyOf(connections);
  const ip = at(nic, "networkIp");
  const usesInternalIp =
    isInside ?? (!proxy && connections.some((connection) => at(connection, "host") === ip));
  const isDirect = usesInternalIp || external;
  const [name = "", zone = "", project = ""] = ["name", "zone", "project"].map((property) =>
    String(instance.outputs[property]),
  );
  return accessTo({
    controller,
    host: String((usesInternalIp ? undefined : external) ?? ip),
    user: loginUserOf(instance.outputs.metadata),
    privateKey: key("-deploy-key", "privateKeyOpenssh"),
    hostKey: key(`${controller}-host-key`, "publicKeyOpenssh"),
    bastion:
      proxy && !isDirect
        ? {
            host: String(proxy.host),
            port: Number(proxy.port ?? 22),
            user: String(proxy.user),
            hostKey: String(proxy.hostKey),
          }
        : undefined,
    iap: proxy || isDirect ? undefined : { name, zone, project },
  });
}

/**
 * The connections that follow the current `sshReach`. A restore's Command keeps the connection with which it ran, and a
 * program's own Commands may take any route.
 */
function currentConnections(state: readonly StateResource[]): unknown[] {
  const installs = state.filter(({ name }) => parseCommandName(name)?.phase === "install");
  return installs.map(({ inputs }) => inputs.connection);
}

/** The bastion of Pulumi's own connections, if there is one. */
function proxyOf(connections: readonly unknown[]): Record<string, unknown> | undefined {
  const proxies = connections.map((connection) => at(connection, "proxy"));
  const proxy = proxies.find((one) => one !== undefined && one !== null);
  return proxy === undefined ? undefined : record(proxy);
}
