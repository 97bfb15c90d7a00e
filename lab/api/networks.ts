import { addressAt, type Cidr, containsRange, overlaps, parseCidr } from "../../core/cidr.ts";
import { invalid, requireUnused } from "./errors.ts";
import { checkFingerprint, fingerprint } from "./fingerprint.ts";
import type { Context, Kind, Target } from "./kind.ts";
import { mustExist } from "./operations.ts";
import { selfLink, toPath } from "./paths.ts";
import type { Resource } from "./store.ts";

/** VPC networks. The lab creates no subnetworks for them, even in auto mode. */
export const networks: Kind = {
  scope: "global",
  fields: "name description autoCreateSubnetworks networkFirewallPolicyEnforcementOrder",
  required: "name",
  complete: (body) => ({
    autoCreateSubnetworks: true,
    mtu: 1460,
    routingConfig: { routingMode: "REGIONAL", bgpBestPathSelectionMode: "LEGACY" },
    ...body,
  }),
  checkDelete: mustBeUnused,
};

export const subnetworks: Kind = {
  scope: "regions",
  fields: "name description network ipCidrRange region privateIpGoogleAccess logConfig fingerprint",
  required: "name network ipCidrRange",
  patchable: "logConfig fingerprint",
  checkPatch: (body, before) => checkFingerprint(body.fingerprint, before.fingerprint, "resource"),
  complete(body, at, context) {
    const network = linkTo(body.network, at, context);
    const cidr = checkedRange({ ...body, network }, at, context);
    checkFlowSampling(body);
    return {
      privateIpGoogleAccess: false,
      purpose: "PRIVATE",
      stackType: "IPV4_ONLY",
      state: "READY",
      privateIpv6GoogleAccess: "DISABLE_GOOGLE_ACCESS",
      ...body,
      network,
      gatewayAddress: addressAt(cidr, 1),
      fingerprint: fingerprint(body),
    };
  },
  checkDelete: mustBeUnused,
  actions: {
    expandIpCidrRange({ resource, body: { ipCidrRange }, ...at }, context) {
      if (!containsRange(String(ipCidrRange), String(resource.ipCidrRange)))
        throw invalid("ipCidrRange", ipCidrRange, "The new range must contain the existing one.");
      const larger = { ...resource, ipCidrRange };
      checkedRange(larger, at, context);
      return larger;
    },
  },
};

/** Routers and their NATs. The lab has no internet access, so a NAT is only stored. */
export const routers: Kind = {
  scope: "regions",
  fields: "name description network bgp nats region",
  required: "name network",
  patchable: "bgp nats",
  complete(body, at, context) {
    const network = linkTo(body.network, at, context);
    const { nats } = body as { nats?: Resource[] };
    const completed = { encryptedInterconnectRouter: false, ...body, network };
    return nats ? { ...completed, nats: nats.map(completedNat) } : completed;
  },
};

/**
 * Adds the defaults that Google fills in for a NAT.
 * https://cloud.google.com/compute/docs/reference/rest/v1/routers
 */
function completedNat(nat: Resource): Resource {
  return {
    autoNetworkTier: "PREMIUM",
    endpointTypes: ["ENDPOINT_TYPE_VM"],
    type: "PUBLIC",
    ...nat,
    effectiveTcpTimeWaitTimeoutSec: nat.tcpTimeWaitTimeoutSec ?? 120,
  };
}

/** Resolves any form of reference to an existing network into its link. */
export function linkTo(network: unknown, { project }: Target, context: Context): string {
  const path = toPath(network, project, "resource.network");
  mustExist(path, context);
  return selfLink(path);
}

/** @throws 400 if the range is invalid, or overlaps another subnetwork of the network. */
function checkedRange({ ipCidrRange, network }: Resource, at: Target, { store }: Context): Cidr {
  const cidr = parseCidr(String(ipCidrRange));
  if (!cidr) {
    const why = "Must be a CIDR address range that is contained in the RFC1918 private address blocks.";
    throw invalid("resource.ipCidrRange", ipCidrRange, why);
  }
  for (const { path, resource } of store.list(`projects/${at.project}/regions/`)) {
    if (resource.kind !== "compute#subnetwork" || resource.network !== network || path === at.path) continue;
    const other = parseCidr(String(resource.ipCidrRange));
    if (!other || !overlaps(cidr, other)) continue;
    const why = `Invalid IPCidrRange: ${String(ipCidrRange)} conflicts with existing subnetwork '${String(resource.name)}' in region '${path.split("/")[3]}'.`;
    throw invalid("resource.ipCidrRange", ipCidrRange, why);
  }
  return cidr;
}

/** @throws 400 if the sampling rate of the flow logs is not between 0 and 1. */
function checkFlowSampling({ logConfig }: Resource): void {
  const { flowSampling = 0.5 } = (logConfig ?? {}) as { flowSampling?: number };
  if (!(flowSampling >= 0 && flowSampling <= 1))
    throw invalid("resource.logConfig.flowSampling", flowSampling, "Must be between 0 and 1.");
}

/** @throws 400 if another resource still refers to this one. Operations do not count. */
function mustBeUnused(_resource: Resource, { path }: Target, { store }: Context): void {
  const link = JSON.stringify(selfLink(path));
  const users = store
    .list("projects/")
    .filter((entry) => entry.path !== path && !entry.path.includes("/operations/"))
    .filter(({ resource }) => JSON.stringify(resource).includes(link));
  requireUnused(
    path,
    users.map((entry) => entry.path),
  );
}
