import { externalAddress, internalAddress, nicOf } from "./addresses.ts";
import { ApiError, invalid } from "./errors.ts";
import { fingerprint } from "./fingerprint.ts";
import type { Action, Context, Target } from "./kind.ts";
import { regionOf } from "./locations.ts";
import { mustExist } from "./operations.ts";
import { baseName, selfLink, toPath } from "./paths.ts";
import type { Resource, Store } from "./store.ts";

const FIELD = "resource.networkInterfaces[0]";

/** The network interface of a new instance. */
export function networkInterface(body: Resource, at: Target, context: Context): Resource {
  const [given, ...others] = body.networkInterfaces as Resource[];
  if (!given || others.length > 0)
    throw invalid(
      "resource.networkInterfaces",
      others.length + 1,
      "The lab gives an instance one network interface.",
    );
  const path = toPath(given.subnetwork, at.project, `${FIELD}.subnetwork`);
  const subnet = mustExist(path, context);
  if (!path.includes(`/${regionOf(at)}/`)) {
    const why = `The subnetwork is not in the instance's region ${regionOf(at)}.`;
    throw invalid(`${FIELD}.subnetwork`, given.subnetwork, why);
  }
  const nic = {
    kind: "compute#networkInterface",
    name: "nic0",
    network: subnet.network,
    subnetwork: selfLink(path),
    networkIP: internalAddress(given.networkIP, subnet, `${FIELD}.networkIP`, context.store),
    stackType: "IPV4_ONLY",
    ...(given.nicType ? { nicType: given.nicType } : {}),
  };
  const [config] = (given.accessConfigs ?? []) as Resource[];
  return withConfig(nic, config && accessConfig(config, true, at, context.store));
}

export const addAccessConfig: Action = ({ resource, body, ...at }, { store }) => {
  const nic = nicOf(resource);
  if (nic.accessConfigs)
    throw new ApiError(400, "badRequest", "At most one access config currently supported.");
  const config = accessConfig(body, resource.status === "RUNNING", at, store);
  return { ...resource, networkInterfaces: [withConfig(nic, config)] };
};

export const deleteAccessConfig: Action = ({ resource, query }) => {
  const nic = nicOf(resource);
  if (nic.accessConfigs?.[0]?.name !== query.accessConfig)
    throw invalid(
      "accessConfig",
      query.accessConfig,
      "The access config does not exist on the network interface.",
    );
  return { ...resource, networkInterfaces: [withConfig(nic, undefined)] };
};

/** A VM without a reserved address gets an ephemeral one when it starts, and releases it when it stops. */
export function withEphemeralAddress(instance: Resource, isRunning: boolean, store: Store): Resource {
  const nic = nicOf(instance);
  const [config] = nic.accessConfigs ?? [];
  if (!config || (config.natIP && (isRunning || reserved(config.natIP, store)))) return instance;
  const { natIP: _old, ...rest } = config;
  const natIP = isRunning ? { natIP: externalAddress("198.51.100.", store) } : {};
  return { ...instance, networkInterfaces: [withConfig(nic, { ...rest, ...natIP })] };
}

/** @throws 400 for an address that is not reserved in the region, or that something else uses. */
function accessConfig(
  { natIP, ...config }: Resource,
  isRunning: boolean,
  at: Target,
  store: Store,
): Resource {
  const found = natIP ? reserved(natIP, store) : undefined;
  if (natIP && !found?.path.includes(`/${regionOf(at)}/`)) {
    const why = `The specified external IP address '${String(natIP)}' was not found in region '${baseName(regionOf(at))}'.`;
    throw invalid(`${FIELD}.accessConfigs[0].natIP`, natIP, why);
  }
  const users = ((found?.resource.users ?? []) as string[]).filter((user) => user !== selfLink(at.path));
  if (users.length > 0) {
    const message = `Invalid resource usage: 'External IP address: ${String(natIP)} is already in-use.'.`;
    throw new ApiError(400, "invalidResourceUsage", message);
  }
  const address = natIP ?? (isRunning ? externalAddress("198.51.100.", store) : undefined);
  return {
    kind: "compute#accessConfig",
    type: "ONE_TO_ONE_NAT",
    name: "External NAT",
    networkTier: "PREMIUM",
    ...config,
    ...(address ? { natIP: address } : {}),
  };
}

function reserved(address: unknown, store: Store) {
  const isIt = (other: Resource) => other.addressType === "EXTERNAL" && other.address === address;
  return store.list("projects/").find(({ resource }) => isIt(resource));
}

function withConfig({ accessConfigs: _old, ...nic }: Resource, config: Resource | undefined): Resource {
  const changed = { ...nic, ...(config ? { accessConfigs: [config] } : {}) };
  return { ...changed, fingerprint: fingerprint(changed) };
}
