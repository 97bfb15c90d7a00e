import { type PropertyMap, Secret, UNKNOWN, type Value } from "../framework/index.ts";

/** How to reach one SSH server, with the plugin's defaults filled in. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly privateKey?: string;
  /** authorized_keys format; without it the server's key is not verified, as in the official plugin. */
  readonly hostKey?: string;
  /** How many times a failed attempt is retried. A negative number retries forever. */
  readonly dialErrorLimit: number;
  /** For the TCP connection only, in seconds; 0 sets no limit. */
  readonly perDialTimeout: number;
}

/** The server to run commands on, and an optional jump host. */
export interface Connection extends Endpoint {
  readonly proxy?: Endpoint;
}

/** The connection properties that the stand-in supports. */
const KNOWN = ["host", "port", "user", "privateKey", "hostKey", "dialErrorLimit", "perDialTimeout", "proxy"];
const DEFAULTS = { dialErrorLimit: 10, perDialTimeout: 15, port: 22, user: "root" };

/** Returns the properties that the stand-in does not support. */
export function unknownIn(connection: Value, path = "connection"): string[] {
  const map = mapOf(connection);
  const unknown = Object.keys(map).filter((name) => !KNOWN.includes(name));
  return [
    ...unknown.map((name) => `${path}.${name}`),
    ...(map.proxy === undefined ? [] : unknownIn(map.proxy, `${path}.proxy`)),
  ];
}

/** Fills in the official plugin's defaults, and keeps the connection secret wherever that plugin does. */
export function completed(connection: Value): Value {
  if (connection instanceof Secret) return new Secret(completed(connection.value));
  if (connection === UNKNOWN) return connection;
  const { privateKey, proxy, ...others } = mapOf(connection);
  return {
    ...DEFAULTS,
    ...others,
    ...(privateKey === undefined ? {} : { privateKey: asSecret(privateKey) }),
    ...(proxy === undefined ? {} : { proxy: completed(proxy) }),
  };
}

/** The value as a secret, without wrapping it twice. */
export function asSecret(value: Value): Secret {
  return value instanceof Secret ? value : new Secret(value);
}

function mapOf(value: Value): PropertyMap {
  const bare = value instanceof Secret ? value.value : value;
  if (typeof bare !== "object" || bare === null) return {};
  return Object.fromEntries(Object.entries(bare).filter(([, item]) => item !== null && item !== undefined));
}
