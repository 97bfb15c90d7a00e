import type { Resource } from "../api/store.ts";
import { GATEWAY, METADATA_IP } from "../hosts/names.ts";

/** The number of the lab's one project. */
const NUMERIC_PROJECT_ID = 424242424242;

/**
 * What an instance sees below /computeMetadata/v1, as JSON.
 * https://cloud.google.com/compute/docs/metadata/predefined-metadata-keys
 */
export function metadataOf(instance: Resource) {
  const link = String(instance.selfLink);
  const [, project = "", zone = ""] = /projects\/([^/]+)\/zones\/([^/]+)/.exec(link) ?? [];
  const name = String(instance.name);
  const [nic = {}] = instance.networkInterfaces as Resource[];
  const ip = String(nic.networkIP);
  const { items = [] } = (instance.metadata ?? {}) as { items?: { key: string; value: string }[] };
  const accounts = (instance.serviceAccounts ?? []) as { email: string; scopes: string[] }[];
  const configs = (nic.accessConfigs ?? []) as { natIP: string; type: string }[];
  const numericPath = (path: string) => `projects/${NUMERIC_PROJECT_ID}/${path}`;
  const lastOf = (reference: unknown) => String(reference).split("/").pop();
  return {
    instance: {
      id: instance.id,
      attributes: Object.fromEntries(items.map(({ key, value }) => [key, value])),
      cpuPlatform: instance.cpuPlatform,
      description: instance.description ?? "",
      hostname: `${name}.${zone}.c.${project}.internal`,
      image: "",
      machineType: numericPath(`machineTypes/${lastOf(instance.machineType)}`),
      maintenanceEvent: "NONE",
      name,
      networkInterfaces: [
        {
          accessConfigs: configs.map(({ natIP, type }) => ({ externalIp: natIP, type })),
          dnsServers: [METADATA_IP],
          forwardedIps: [],
          gateway: GATEWAY,
          ip,
          ipAliases: [],
          mac: macOf(ip),
          mtu: 1460,
          network: numericPath(`networks/${lastOf(nic.network)}`),
          subnetmask: "255.255.255.0",
          targetInstanceIps: [],
        },
      ],
      preempted: "FALSE",
      scheduling: { automaticRestart: "TRUE", onHostMaintenance: "MIGRATE", preemptible: "FALSE" },
      serviceAccounts: Object.fromEntries(
        accounts.flatMap(({ email, scopes }) =>
          ["default", email].map((key) => [key, { aliases: ["default"], email, scopes }]),
        ),
      ),
      tags: (instance.tags as { items?: string[] }).items ?? [],
      zone: numericPath(`zones/${zone}`),
    },
    oslogin: {},
    project: { attributes: {}, numericProjectId: NUMERIC_PROJECT_ID, projectId: project },
  };
}

/** Derives the MAC address from the IPv4 address, as GCE does. */
function macOf(ip: string): string {
  return ["42", "01", ...ip.split(".").map((part) => Number(part).toString(16).padStart(2, "0"))].join(":");
}
