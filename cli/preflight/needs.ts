import type { Settings } from "../../core/settings/index.ts";
import { onProject, onServiceAccount, onSubnet } from "./iam.ts";
import type { Need } from "./permissions.ts";

export const IMPERSONATE = "iam.serviceAccounts.getAccessToken";
export const COMPUTE_ADMIN_ROLE = "roles/compute.admin";
export const LOGIN_ROLE = "roles/compute.osAdminLogin";
export const TOKEN_CREATOR_ROLE = "roles/iam.serviceAccountTokenCreator";

const named = (collection: string, verbs: string) => verbs.split(" ").map((verb) => `${collection}.${verb}`);

/** What it takes to create a cluster with these settings, change its machine type and destroy it. */
export function clusterNeeds(projectId: string, settings: Settings): Need[] {
  const on = onProject(projectId);
  const { sshReach } = settings;
  const vms = [
    ...named("compute.instances", "create delete get getSerialPortOutput start stop"),
    ...named("compute.instances", "setLabels setMachineType setMetadata setServiceAccount setTags"),
    ...named("compute.disks", "create delete get setLabels use"),
    ...named("compute.addresses", "createInternal deleteInternal get setLabels useInternal"),
    ...(sshReach === "external" ? named("compute.addresses", "create delete use") : []),
    ...["global", "region", "zone"].map((scope) => `compute.${scope}Operations.get`),
    "compute.machineTypes.list",
    "compute.zones.list",
  ];
  const tunnel = {
    on,
    role: "roles/iap.tunnelResourceAccessor",
    permissions: ["iap.tunnelInstances.accessViaIAP"],
  };
  return [
    { on, role: COMPUTE_ADMIN_ROLE, permissions: vms },
    ...networkNeeds(projectId, settings),
    ...accountNeeds(projectId, settings),
    ...(sshReach === "iap" ? [tunnel] : []),
  ];
}

function networkNeeds(projectId: string, { subnetwork, sshReach }: Settings): Need[] {
  const isPublic = sshReach === "external";
  const useSubnet = named("compute.subnetworks", isPublic ? "get use useExternalIp" : "get use");
  const firewall = [
    ...named("compute.firewalls", "create delete get"),
    ...named("compute.networks", "get updatePolicy"),
  ];
  const host = subnetwork ? (subnetwork.split("/")[1] ?? projectId) : projectId;
  if (host !== projectId)
    return [
      { on: onSubnet(subnetwork), role: "roles/compute.networkUser", permissions: useSubnet },
      // In a Shared VPC, the firewall rules belong to the host project.
      {
        on: onProject(host),
        role: "roles/compute.securityAdmin",
        permissions: [...firewall, "compute.globalOperations.get"],
      },
    ];
  const ownNetwork = [
    ...named("compute.networks", "create delete"),
    ...named("compute.subnetworks", "create delete"),
    ...(isPublic ? [] : named("compute.routers", "create delete get update")),
  ];
  const permissions = [...(subnetwork ? [] : ownNetwork), ...useSubnet, ...firewall];
  return [{ on: onProject(projectId), role: COMPUTE_ADMIN_ROLE, permissions }];
}

function accountNeeds(projectId: string, { serviceAccountEmail, osLoginServiceAccount }: Settings): Need[] {
  const project = onProject(projectId);
  const needs: (Need | "" | false)[] = [
    !serviceAccountEmail && {
      on: project,
      role: "roles/iam.serviceAccountAdmin",
      // With OS Login, the program lets the login account act as the VMs' account.
      permissions: named(
        "iam.serviceAccounts",
        `create delete get${osLoginServiceAccount && " setIamPolicy"}`,
      ),
    },
    {
      on: serviceAccountEmail ? onServiceAccount(serviceAccountEmail, projectId) : project,
      role: "roles/iam.serviceAccountUser",
      permissions: ["iam.serviceAccounts.actAs"],
    },
    // Not even an Owner has this permission.
    osLoginServiceAccount && {
      on: onServiceAccount(osLoginServiceAccount, projectId),
      role: TOKEN_CREATOR_ROLE,
      permissions: [IMPERSONATE],
    },
  ];
  return needs.filter((need) => !!need);
}
