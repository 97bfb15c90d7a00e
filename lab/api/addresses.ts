import { addressAt, overlaps, parseCidr, parseIpv4 } from "../../core/cidr.ts";
import { ApiError, invalid, notImplemented } from "./errors.ts";
import { fingerprint, setLabels } from "./fingerprint.ts";
import type { Context, Kind } from "./kind.ts";
import { mustExist, type OperationError } from "./operations.ts";
import { selfLink, toPath } from "./paths.ts";
import type { Resource, Store } from "./store.ts";

/** Reserved addresses, internal and external. */
export const addresses: Kind = {
  scope: "regions",
  fields: "name description address addressType subnetwork labels region",
  required: "name",
  complete(body, at, context) {
    const { addressType = "EXTERNAL", address } = body;
    const labelFingerprint = fingerprint(body.labels);
    const common = { ...body, addressType, networkTier: "PREMIUM", status: "RESERVED", labelFingerprint };
    if (addressType === "EXTERNAL") {
      if (address) throw notImplemented("reserving a specific external address");
      return { ...common, address: externalAddress("203.0.113.", context.store) };
    }
    const path = toPath(body.subnetwork, at.project, "resource.subnetwork");
    const subnet = mustExist(path, context);
    return {
      ...common,
      address: internalAddress(address, subnet, "resource.address", context.store),
      purpose: "GCE_ENDPOINT",
      subnetwork: selfLink(path),
    };
  },
  insertError: ({ addressType, address, subnetwork }, at, { store }) =>
    addressType === "EXTERNAL"
      ? undefined
      : takenAddress(String(address), at.path, store, (other) => {
          return (
            other.kind === "compute#address" && other.subnetwork === subnetwork && other.address === address
          );
        }),
  actions: { setLabels },
};

/**
 * Returns the error for an insert whose internal address is in use. Google reports it through the operation, after
 * accepting the request.
 */
export function takenAddress(
  address: string,
  path: string,
  store: Store,
  has: (other: Resource) => boolean,
): OperationError | undefined {
  if (!store.list("projects/").some((other) => other.path !== path && has(other.resource))) return undefined;
  return {
    httpStatus: [409, "CONFLICT"],
    code: "IP_IN_USE_BY_ANOTHER_RESOURCE",
    message: `IP '${address}' is already being used by another resource.`,
  };
}

/** Returns the requested address, or the lowest free one. @throws 400 if the subnetwork cannot provide it. */
export function internalAddress(wanted: unknown, subnet: Resource, field: string, store: Store): string {
  const cidr = parseCidr(String(subnet.ipCidrRange));
  if (!cidr) throw new Error(`subnetwork ${String(subnet.name)} has no range`);
  // GCE reserves the first two and the last two addresses of a range.
  const isInside = (address: string) => {
    const value = parseIpv4(address);
    if (value === undefined || !overlaps(cidr, { base: value, prefixLength: 32 })) return false;
    return value - cidr.base >= 2 && value - cidr.base < 2 ** (32 - cidr.prefixLength) - 2;
  };
  if (wanted) {
    if (isInside(String(wanted))) return String(wanted);
    throw invalid(field, wanted, "IP address is outside the range of the subnetwork.");
  }
  const taken = takenAddresses(store);
  for (let offset = 2; ; offset++) {
    const address = addressAt(cidr, offset);
    if (!isInside(address))
      throw new ApiError(400, "ipSpaceExhausted", `IP space of '${String(subnet.name)}' is exhausted.`);
    if (!taken.includes(address)) return address;
  }
}

/**
 * Returns a free external address. It follows the last one handed out, so that a VM never gets its old address back.
 * Both ranges are reserved for documentation, so nothing outside the lab uses them.
 */
export function externalAddress(range: "198.51.100." | "203.0.113.", store: Store): string {
  const taken = takenAddresses(store);
  for (;;) {
    const address = `${range}${1 + (Number(store.nextId().slice(0, 13)) % 254)}`;
    if (!taken.includes(address)) return address;
  }
}

function takenAddresses(store: Store): string[] {
  return store.list("projects/").flatMap(({ resource }) => {
    const { networkIP, accessConfigs } = nicOf(resource);
    return [resource.address, networkIP, accessConfigs?.[0]?.natIP].filter(Boolean).map(String);
  });
}

/** An instance's only network interface. {@link nicOf} returns an empty one for any other resource. */
export interface NetworkInterface extends Resource {
  readonly networkIP?: string;
  readonly accessConfigs?: readonly Resource[];
}
export function nicOf({ networkInterfaces }: Resource): NetworkInterface {
  return ((networkInterfaces ?? []) as NetworkInterface[])[0] ?? {};
}

/** Marks the reserved addresses that the instance uses as IN_USE, and releases those that it no longer uses. */
export function markAddresses(path: string, instance: Resource, { store }: Context): void {
  const nic = nicOf(instance);
  const link = selfLink(path);
  for (const { path: at, resource } of store.list("projects/")) {
    if (resource.kind !== "compute#address") continue;
    const { users = [], ...rest } = resource;
    const isUser = (users as string[]).includes(link);
    const uses =
      resource.addressType === "EXTERNAL"
        ? nic.accessConfigs?.[0]?.natIP === resource.address
        : nic.networkIP === resource.address && nic.subnetwork === resource.subnetwork;
    if (uses && !isUser) store.put(at, { ...rest, status: "IN_USE", users: [link] });
    if (!uses && isUser) store.put(at, { ...rest, status: "RESERVED" });
  }
}
