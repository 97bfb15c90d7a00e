import { createHash } from "node:crypto";
import { LAB_DIR } from "../checkout.ts";

/**
 * The name of the network namespace for the lab in a directory, which is unique to that lab. Everything else that the
 * lab creates on the machine is named after it, and teardown touches nothing else.
 */
export function netnsOf(labDir: string): string {
  return `etcd-lab-${createHash("sha256").update(labDir).digest("hex").slice(0, 6)}`;
}

export const LAB_NETNS = netnsOf(LAB_DIR);

/** The bridge in the lab's network namespace. */
export const BRIDGE = "br-lab";
/** The bridge's own address: the hosts' gateway, where the mirror answers. */
export const GATEWAY = "10.240.0.1";
export const METADATA_IP = "169.254.169.254";

/** External addresses come from ranges reserved for documentation, so nothing outside the lab uses them. */
export const EXTERNAL_RANGES = ["198.51.100.0/24", "203.0.113.0/24"];
/** The source address that a host sees when the engine connects to its external address. It is outside the VPC. */
export const ENGINE_PUBLIC_IP = "192.0.2.1";

/**
 * The group that the lab's IAP tunnel runs as. The tunnel and the engine connect from the same address, so a firewall
 * rule tells them apart by this group.
 */
export const IAP_TUNNEL_GID = 4022;

/** Network namespace, nspawn machine and cgroup of a host. */
export function machineName(host: string): string {
  return `${LAB_NETNS}-${host}`;
}

/** The host's interface on the bridge. Names are limited to 15 characters, so the address's leading 10 is left out. */
export function vethName(ip: string): string {
  return `vl-${ip.split(".").slice(1).join("-")}`;
}
