// The permissions that `pulumi up` uses to create a cluster, change its machine type and destroy it.

import type { Settings } from "../../core/settings/index.ts";

export const named = (collection: string, verbs: string) =>
  verbs.split(" ").map((verb) => `${collection}.${verb}`);

export const FIREWALL_PERMISSIONS = [
  ...named("compute.firewalls", "create delete get"),
  ...named("compute.networks", "get updatePolicy"),
];

export function subnetPermissions({ sshReach }: Settings): string[] {
  return named("compute.subnetworks", sshReach === "external" ? "get use useExternalIp" : "get use");
}

export function vmPermissions({ sshReach }: Settings): string[] {
  return [
    ...named("compute.instances", "create delete get getSerialPortOutput start stop"),
    ...named("compute.instances", "setLabels setMachineType setMetadata setServiceAccount setTags"),
    ...named("compute.disks", "create delete get setLabels use"),
    ...named("compute.addresses", "createInternal deleteInternal get setLabels useInternal"),
    ...(sshReach === "external" ? named("compute.addresses", "create delete use") : []),
    ...["global", "region", "zone"].map((scope) => `compute.${scope}Operations.get`),
    "compute.machineTypes.list",
    "compute.zones.list",
  ];
}

/** For a network in the cluster's own project. */
export function networkPermissions(settings: Settings): string[] {
  const toCreate = [
    ...named("compute.networks", "create delete"),
    ...named("compute.subnetworks", "create delete"),
    ...(settings.sshReach === "external" ? [] : named("compute.routers", "create delete get update")),
  ];
  return [...(settings.subnetwork ? [] : toCreate), ...subnetPermissions(settings), ...FIREWALL_PERMISSIONS];
}
