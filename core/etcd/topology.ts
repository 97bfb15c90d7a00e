import { addressAt, parseCidr } from "../cidr.ts";
import type { Settings } from "../settings/index.ts";

/** The default subnet. The well-known member IDs are derived from its addresses. */
export const SUBNET_CIDR = "10.240.0.0/24";

/** Google's range for IAP TCP forwarding: https://cloud.google.com/iap/docs/using-tcp-forwarding */
export const IAP_SOURCE_RANGE = "35.235.240.0/20";

/** The network tag of every controller; firewall rules name it. */
export const CONTROLLER_TAG = "controller";

/** The network tags that the program gives every controller. */
export function controllerTags(namePrefix: string): string[] {
  return ["kubernetes-the-hard-way", prefixed(namePrefix, CONTROLLER_TAG)];
}

/** The token that, hashed with the peer URLs, gives the cluster and member IDs. */
export const INITIAL_CLUSTER_TOKEN = "etcd-cluster-0";

/** One controller, as declared: everything about it that is known before anything exists. */
export interface Controller {
  /** From 0. */
  readonly index: number;
  /** The instance's name, its `hostname -s` and the etcd member's name. */
  readonly name: string;
  /** The Pulumi resource name of its member. */
  readonly member: string;
  /** The reserved internal IPv4 address. */
  readonly ip: string;
  readonly zone: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** Applies the setting `namePrefix` to a name in Google Cloud or in Pulumi's state. */
export function prefixed(prefix: string, name: string): string {
  return prefix ? `${prefix}-${name}` : name;
}

/** A controller's address. The controllers start at the subnet's tenth address. */
export function controllerAddress(subnetCidr: string, index: number): string {
  const subnet = parseCidr(subnetCidr);
  if (!subnet) throw new Error(`subnetCidr: got ${JSON.stringify(subnetCidr)}; write an IPv4 range`);
  return addressAt(subnet, 10 + index);
}

/** Declares `controller-0` and so on, starting at the subnet's tenth address and assigned to `zones` round-robin. */
export function declareControllers(
  count: number,
  zones: readonly string[],
  subnetCidr: string = SUBNET_CIDR,
  namePrefix = "",
): Controller[] {
  return Array.from({ length: count }, (_, index) => {
    const ip = controllerAddress(subnetCidr, index);
    const zone = zones[index % zones.length];
    if (zone === undefined) throw new Error("declareControllers: zones is empty");
    return {
      index,
      name: prefixed(namePrefix, `controller-${index}`),
      member: prefixed(namePrefix, `member-${index}`),
      ip,
      zone,
      peerUrl: `https://${ip}:2380`,
      clientUrl: `https://${ip}:2379`,
    };
  });
}

/** The controllers that the settings declare. */
export function controllersOf({
  controllerCount,
  zones,
  subnetCidr,
  namePrefix,
}: Pick<Settings, "controllerCount" | "zones" | "subnetCidr" | "namePrefix">): Controller[] {
  return declareControllers(controllerCount, zones, subnetCidr, namePrefix);
}

/** etcd's `--initial-cluster` value: `name=peerUrl`, comma-separated, in order of index. */
export function initialCluster(controllers: readonly Pick<Controller, "name" | "peerUrl">[]): string {
  return controllers.map((c) => `${c.name}=${c.peerUrl}`).join(",");
}
