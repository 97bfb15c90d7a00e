import type { Call, Route } from "./call.ts";

const LINK = "https://www.googleapis.com/compute/v1/projects";
const ZONES = { "europe-west1": ["b", "c", "d"], "us-west1": ["a", "b", "c"] };
const CPUS = { "e2-medium": 2, "e2-standard-2": 2, "n2-standard-4": 4 };

const projectFor = (call: Call, id: string, permission: string) =>
  call.require(permission, call.requireApi("compute", id));
const quotas = (limits: object) =>
  Object.entries(limits).map(([metric, limit]) => ({ metric, limit, usage: 0 }));

/** The parts of Compute Engine that the checks read. The lab simulates the rest. */
export const COMPUTE_ROUTES: readonly Route[] = [
  [
    /^GET \/compute\/v1\/projects\/([^/]+)$/,
    (call, id) => ({
      name: projectFor(call, id, "compute.projects.get").id,
      quotas: quotas({ CPUS_ALL_REGIONS: 32, NETWORKS: 5, SUBNETWORKS: 100, FIREWALLS: 100, ROUTERS: 10 }),
    }),
  ],
  [
    /^GET \/compute\/v1\/projects\/([^/]+)\/regions$/,
    (call, id) => {
      const { ssdLimitGb } = projectFor(call, id, "compute.regions.list");
      const items = Object.entries(ZONES).map(([name, letters]) => ({
        name,
        selfLink: `${LINK}/${id}/regions/${name}`,
        zones: letters.map((letter) => `${LINK}/${id}/zones/${name}-${letter}`),
        quotas: quotas({
          CPUS: 24,
          N2_CPUS: 24,
          SSD_TOTAL_GB: ssdLimitGb,
          INSTANCES: 24,
          INTERNAL_ADDRESSES: 200,
        }),
      }));
      return { items };
    },
  ],
  [
    /^GET \/compute\/v1\/projects\/([^/]+)\/zones\/([^/]+)\/machineTypes$/,
    (call, id, zone) => {
      projectFor(call, id, "compute.machineTypes.list");
      const items = Object.entries(CPUS).map(([name, guestCpus]) => ({
        name,
        zone,
        guestCpus,
        selfLink: `${LINK}/${id}/zones/${zone}/machineTypes/${name}`,
      }));
      return { items };
    },
  ],
  [
    // The selftest looks for leftovers. Nothing here creates any.
    /^GET \/compute\/v1\/projects\/([^/]+)\/(?:aggregated|global)\/(\w+)$/,
    (call, id, collection) => projectFor(call, id, `compute.${collection}.list`) && {},
  ],
  [
    /^(?:GET|POST) \/compute\/v1\/(projects\/([^/]+)\/regions\/[^/]+\/subnetworks\/[^/]+)\/(\w+Iam\w+)$/,
    (call, name, id, verb) => {
      // Unlike the other APIs, Compute Engine requires a permission for testing permissions.
      if (verb === "testIamPermissions") projectFor(call, id, "compute.subnetworks.list");
      return call.iam(verb, "compute.subnetworks", call.cloud.get(name));
    },
  ],
];
