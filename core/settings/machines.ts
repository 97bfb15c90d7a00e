import { parseCidr } from "../cidr.ts";
import { prefixed, SUBNET_CIDR } from "../etcd/topology.ts";
import { checkRange } from "./access.ts";
import { choice, flag, integer, list, lowerCase, type ReportProblem, relativeLink, text } from "./kinds.ts";
import { nothing, observedData, whenTurnedOff } from "./losses.ts";
import { type DiskType, MACHINE_SERIES, seriesName, seriesOf } from "./machineSeries.ts";
import { DISK_GB } from "./units.ts";
import { VM_ACCOUNT } from "./vmAccount.ts";
import { VM_ATTRIBUTES } from "./vmAttributes.ts";

const GCE_NAME = [
  /^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/,
  "write a GCE name: lower case, digits and hyphens",
] as const;
const REGION = /^[a-z]+-[a-z]+\d+$/;
const NAME_MAX = 63;
const IMAGE = /^projects\/[^/]+\/global\/images\/(family\/)?[^/]+$/;
// The provider matches an image to its family by name. If the image's name does not contain the family's, every `up`
// would replace all VMs, so families are accepted only from these projects.
const FAMILY_PROJECTS = ["debian-cloud", "ubuntu-os-cloud"];
const DISK_TYPES: readonly DiskType[] = ["pd-ssd", "pd-balanced", "hyperdisk-balanced"];

/** How many controllers there are, and where they run. */
export const PLACEMENT = {
  controllerCount: integer({
    default: 3,
    description:
      "Number of controllers, the VMs that each run one etcd member: 1, 3, 5 or 7. Their addresses start at the tenth address of subnetCidr.",
    effect: "members",
    takesAway: observedData,
    check: (count, report) => {
      if (![1, 3, 5, 7].includes(count))
        report(count, "use 1, 3, 5 or 7: an even number adds no fault tolerance");
    },
  }),
  region: text({
    default: "us-west1",
    description: "Compute Engine region of the subnet, the addresses and all controllers.",
    effect: "fixed",
    takesAway: nothing,
    normalize: lowerCase,
    pattern: [REGION, "write a region such as us-west1"],
    check: (region, report, all) => {
      const other = otherRegionOf(all.zones, region);
      if (other)
        report(
          region,
          `the zones are in ${other}. A running cluster cannot change its region: set it back to ${other}, ` +
            "or create a new stack and restore a backup there (docs/operate/restore.md#restore-to-another-stack-or-an-older-version). " +
            `For a new cluster, set zones too, such as ${region}-b,${region}-c`,
        );
    },
  }),
  zones: list("string", {
    default: ["us-west1-a", "us-west1-b", "us-west1-c"],
    description: "Zones of that region. Controllers are assigned to them round-robin.",
    effect: "disks",
    takesAway: observedData,
    normalize: lowerCase,
    check: (zones, report, { region }) => {
      if (zones.length === 0) report(zones, `write at least one zone of region ${region}`);
      if (new Set(zones).size !== zones.length) report(zones, "write each zone once");
      // In both cases the problem has been reported once, under `region`.
      if (!REGION.test(region) || otherRegionOf(zones, region)) return;
      for (const zone of zones)
        if (zone.slice(0, -1) !== `${region}-` || !/[a-z]$/.test(zone))
          report(zone, `write zones of region ${region}, such as ${region}-a`);
    },
  }),
  namePrefix: text({
    default: "",
    description:
      "Prefix for all resource names, as in `dev-controller-0`. Use it to run a second cluster in the same Google Cloud project.",
    effect: "fixed",
    takesAway: nothing,
    normalize: (prefix) => lowerCase(prefix).replace(/-$/, ""),
    // A service account's ID has 30 characters at most.
    pattern: [
      /^([a-z]([-a-z0-9]{0,12}[a-z0-9])?)?$/,
      "write 1 to 14 letters, digits and hyphens, starting with a letter",
    ],
  }),
  networkName: text({
    default: "kubernetes-the-hard-way",
    description: "Name of the VPC network to create. Firewall rules are named after it.",
    effect: "fixed",
    takesAway: nothing,
    pattern: GCE_NAME,
    // The names of the firewall rules and the router add a suffix to this name. This is the longest suffix.
    check: (name, report, { namePrefix }) =>
      checkLength(name, report, namePrefix, "-etcd-clients", ": firewall rules are named after it"),
  }),
  subnetName: text({
    default: "kubernetes",
    description: "Name of the subnet to create.",
    effect: "fixed",
    takesAway: nothing,
    pattern: GCE_NAME,
    check: (name, report, { namePrefix }) => checkLength(name, report, namePrefix),
  }),
  subnetwork: text({
    default: "",
    description:
      "An existing subnet to use instead of creating a network. It may belong to a Shared VPC. subnetCidr must lie within its range.",
    effect: "fixed",
    takesAway: nothing,
    output: "planned",
    normalize: relativeLink,
    pattern: [
      /^(projects\/[^/]+\/regions\/[^/]+\/subnetworks\/[^/]+)?$/,
      "write projects/PROJECT/regions/REGION/subnetworks/NAME",
    ],
    check: (subnetwork, report, { region }) => {
      const [, , , own = region] = subnetwork.split("/");
      if (own !== region) report(subnetwork, `the cluster's region is ${region}: use a subnet there`);
    },
  }),
  subnetCidr: text({
    default: SUBNET_CIDR,
    description: "Address range of the subnet. It must not overlap with a peered network.",
    effect: "subnet",
    takesAway: nothing,
    check: (range, report) => {
      checkRange(range, report);
      if ((parseCidr(range)?.prefixLength ?? 0) > 27)
        report(range, "use /27 or a larger range: the controllers begin at its tenth address");
    },
  }),
  // The values are those of the organisation policy, so that a user can copy the one that it requires.
  subnetFlowLogs: choice(
    ["none", "essential", "light", "comprehensive"],
    "use none, essential (10% of flows), light (50%) or comprehensive (all)",
    {
      default: "none",
      description:
        "VPC Flow Logs on the subnet that the program creates: none, essential (samples 10% of flows), light (50%) or comprehensive (all). The organisation policy compute.requireVpcFlowLogs uses the same names.",
      effect: "inPlace",
      takesAway: (was, now) =>
        was !== "none" && now === "none"
          ? { summary: "turns off VPC Flow Logs", detail: "the subnet's traffic is no longer logged" }
          : undefined,
      check: (level, report, { subnetwork }) => {
        if (level !== "none" && subnetwork)
          report(
            level,
            "the program does not manage an existing subnetwork; remove this setting, and turn on flow logs on that subnet",
          );
      },
    },
  ),
};

/** The controllers' VMs and disks. */
export const MACHINES = {
  machineType: text({
    default: "e2-standard-2",
    description:
      "Machine type of all controllers. Its series determines the CPU architecture and the boot disk type.",
    effect: "vms",
    takesAway: nothing,
    normalize: lowerCase,
    pattern: GCE_NAME,
    check: (machineType, report) => {
      const known = Object.keys(MACHINE_SERIES).join(", ");
      if (GCE_NAME[0].test(machineType) && !seriesOf(machineType))
        report(
          machineType,
          `the series ${seriesName(machineType)} is not supported, because its disk types are unknown; use one of ${known}`,
        );
    },
  }),
  image: text({
    default: "projects/debian-cloud/global/images/family/debian-12",
    description: "Boot image or image family.",
    effect: "vms",
    takesAway: nothing,
    output: "planned",
    normalize: relativeLink,
    pattern: [IMAGE, "write projects/PROJECT/global/images/family/FAMILY, or …/images/NAME"],
    check: (image, report, all) => {
      const { machineType, architecture } = all;
      const [, project = ""] = /projects\/([^/]+)\/global\/images\/family\//.exec(image) ?? [];
      if (project && !FAMILY_PROJECTS.includes(project))
        report(
          image,
          `name an image, …/images/NAME: families are only supported from ${FAMILY_PROJECTS.join(" and ")}`,
        );
      // An example from another release or distribution would change the operating system along with the CPU.
      const [, debian] = /debian-cloud\/.*\/(debian-\d+)/.exec(image) ?? [];
      const example = (suffix: string) => (debian ? `, such as family/${debian}${suffix}` : "");
      if (architecture === "arm64" && !/arm64/.test(image))
        report(image, `machineType ${machineType} is Arm; use an arm64 image${example("-arm64")}`);
      if (architecture === "amd64" && image.split("/").at(-1)?.includes("arm64"))
        report(image, `machineType ${machineType} is x86; use an amd64 image${example("")}`);
    },
  }),
  bootDiskSizeGb: integer({
    default: 20,
    description: "Boot disk size in GB, 10 to 2048.",
    effect: "vms",
    takesAway: nothing,
    range: [10, 2048],
    unit: DISK_GB,
  }),
  dataDiskType: choice(DISK_TYPES, `etcd needs fast fsync; use one of ${DISK_TYPES.join(", ")}`, {
    default: "pd-ssd",
    description:
      "Data disk type: pd-ssd, pd-balanced or hyperdisk-balanced. The machine series must support it.",
    effect: "disks",
    takesAway: observedData,
    check: (type, report, all) => {
      const { machineType } = all;
      const types = seriesOf(machineType)?.dataDiskTypes ?? DISK_TYPES;
      if (!types.includes(type))
        report(type, `machineType ${machineType} supports only ${types.join(" or ")}`);
    },
  }),
  dataDiskSizeGb: integer({
    default: 50,
    description: "Data disk size in GB, 10 to 2048.",
    effect: "grow",
    takesAway: observedData,
    range: [10, 2048],
    unit: DISK_GB,
  }),
  diskKmsKey: text({
    default: "",
    description:
      "Cloud KMS key that encrypts the boot and data disks (CMEK), instead of a Google-managed key.",
    effect: "disks",
    takesAway: observedData,
    output: "planned",
    pattern: [
      /^(projects\/[^/]+\/locations\/[^/]+\/keyRings\/[^/]+\/cryptoKeys\/[^/]+)?$/,
      "write projects/PROJECT/locations/REGION/keyRings/RING/cryptoKeys/KEY",
    ],
  }),
  canIpForward: flag({
    default: true,
    description:
      "Allow the VMs to route pod traffic, as in Kubernetes The Hard Way. etcd does not need this.",
    effect: "vms",
    takesAway: whenTurnedOff({
      summary: "turns off IP forwarding",
      detail: "a route whose next hop is a controller no longer carries traffic, such as that of pods",
    }),
  }),
  serviceAccountEmail: VM_ACCOUNT,
  acceptDataLoss: text({
    default: "",
    description:
      "Confirms one change that deletes data disks. The error that refuses the change prints the value to set.",
    effect: "consent",
    takesAway: observedData,
    pattern: [/^([0-9a-f]{16})?$/, "write the 16 hex digits that the error message printed"],
  }),
  ...VM_ATTRIBUTES,
  deletionProtection: flag({
    default: true,
    description:
      "Protect the VMs, data disks and active CA's key in Pulumi, the VMs also in Compute Engine, and the whole cluster from `pulumi destroy`.",
    effect: "inPlace",
    takesAway: whenTurnedOff({
      summary: "turns off deletion protection",
      detail: "the VMs, the data disks and the CA's key can then be deleted",
    }),
  }),
};

/** Returns the zones' region if they all lie in one that is not `region`, as after changing only `region`. */
function otherRegionOf(zones: readonly string[], region: string): string | undefined {
  const [first = "", ...others] = new Set(zones.map((zone) => /^(.*)-[a-z]$/.exec(zone)?.[1]));
  const isOther = others.length === 0 && first !== region && REGION.test(first) && REGION.test(region);
  return isOther ? first : undefined;
}

function checkLength(name: string, report: ReportProblem, prefix: string, role = "", why = ""): void {
  const most = NAME_MAX - prefixed(prefix, role).length;
  // A name that is too long even without the additions has already been reported by the pattern check.
  if (name.length > most && name.length <= NAME_MAX) report(name, `use ${most} characters at most${why}`);
}
