import { at, record } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Check } from "./checkTable.ts";
import type { ReadResource } from "./computeApi.ts";

type Properties = Readonly<Record<string, unknown>>;

/**
 * How to compare one type of Compute resource with Google's answer. Every input is compared with the field of the same
 * name, so a kind lists only where the provider and the API differ.
 */
export interface ComputeKind {
  /** What a report calls it. */
  readonly noun: string;
  /** The row of the table. */
  readonly check: Check;
  /** The value that a property has when it is left out: see `compareInputs`. cloudFixes.ts has those that Pulumi does not revert. */
  readonly unset: Properties;
  /** The inputs, with any aliases resolved. By default, they are compared as they are. */
  readonly declared?: (resource: StateResource) => Properties;
  /** The resource's path in the API. By default, this is its `selfLink`. */
  readonly path?: (resource: StateResource) => string;
  /** Converts Google's answer to the form of the inputs. Undefined means that the resource is gone. */
  readonly live?: (
    answer: Properties,
    resource: StateResource,
    read: ReadResource,
  ) => Properties | undefined | Promise<Properties>;
}

const address: ComputeKind = { noun: "address", check: "addresses", unset: { labels: {} } };

const disk: ComputeKind = {
  noun: "disk",
  check: "disks",
  unset: { labels: {}, diskEncryptionKey: null },
  live: (answer) => ({
    ...answer,
    size: answer.sizeGb,
    diskEncryptionKey: answer.diskEncryptionKey && { kmsKeySelfLink: kmsKeyOf(answer) },
  }),
};

const firewall: ComputeKind = {
  noun: "firewall rule",
  check: "firewall",
  unset: {
    description: "",
    disabled: false,
    priority: 1000,
    allows: [],
    denies: [],
    sourceRanges: [],
    sourceTags: [],
    sourceServiceAccounts: [],
    targetTags: [],
    targetServiceAccounts: [],
    destinationRanges: [],
    logConfig: null,
  },
  declared: ({ inputs: { enableLogging, ...inputs } }) => ({
    ...(enableLogging ? { logConfig: { enable: true } } : {}),
    ...inputs,
    allows: portsOf(inputs.allows),
    denies: portsOf(inputs.denies),
  }),
  live: (answer) => ({
    ...answer,
    allows: portsOf(answer.allowed),
    denies: portsOf(answer.denied),
    logConfig: enabledLogging(answer),
  }),
};

const instance: ComputeKind = {
  noun: "VM",
  check: "VM properties",
  unset: {
    description: "",
    labels: {},
    tags: [],
    canIpForward: false,
    deletionProtection: false,
    enableDisplay: false,
    attachedDisks: [],
    serviceAccount: null,
    "serviceAccount.scopes": [],
    "bootDisk.autoDelete": false,
    "bootDisk.initializeParams.labels": {},
    "networkInterfaces.accessConfigs": [],
    "networkInterfaces.aliasIpRanges": [],
    "shieldedInstanceConfig.enableSecureBoot": false,
  },
  declared: ({ inputs, outputs }) => {
    const initializeParams = record(at(inputs, "bootDisk", "initializeParams"));
    // An image family stands for the image that was its newest when the VM was created, which the outputs record.
    const image = at(outputs, "bootDisk", "initializeParams", "image") ?? initializeParams.image;
    const bootDisk = {
      autoDelete: true,
      ...record(inputs.bootDisk),
      initializeParams: { ...initializeParams, image },
    };
    return { ...inputs, bootDisk };
  },
  async live(answer, _, read) {
    const disks = blocks(answer.disks).map((one): Properties => ({ ...one, kmsKeySelfLink: kmsKeyOf(one) }));
    const attachment = disks.find(({ boot }) => boot);
    // Only the disk itself knows its image, type and labels.
    const bootDisk = record(attachment && (await read(pathOf(attachment.source))));
    return {
      ...answer,
      tags: at(answer, "tags", "items"),
      enableDisplay: at(answer, "displayDevice", "enableDisplay"),
      serviceAccount: blocks(answer.serviceAccounts)[0],
      bootDisk: attachment
        ? {
            ...attachment,
            initializeParams: { ...bootDisk, image: bootDisk.sourceImage, size: bootDisk.sizeGb },
          }
        : null,
      attachedDisks: disks.filter(({ boot }) => !boot),
      networkInterfaces: blocks(answer.networkInterfaces).map((nic) => ({
        ...nic,
        networkIp: nic.networkIP,
        subnetworkProject: pathOf(nic.subnetwork).split("/")[1],
        accessConfigs: blocks(nic.accessConfigs).map((config) => ({ ...config, natIp: config.natIP })),
      })),
    };
  },
};

const nat: ComputeKind = {
  noun: "NAT",
  check: "network",
  unset: { subnetworks: [], natIps: [], logConfig: null },
  declared: ({ inputs }) => ({ ...inputs, logConfig: enabledLogging(inputs) }),
  // In the API, a NAT is a part of its router.
  path: ({ outputs }) =>
    `projects/${outputs.project}/regions/${nameOf(outputs.region)}/routers/${nameOf(outputs.router)}`,
  live(router, { inputs }) {
    const answer = blocks(router.nats).find(({ name }) => name === inputs.name);
    return (
      answer && {
        ...answer,
        router: router.name,
        region: router.region,
        logConfig: enabledLogging(answer),
        subnetworks: blocks(answer.subnetworks).map((one) => ({
          ...one,
          sourceIpRangesToNats: one.sourceIpRangesToNat,
        })),
      }
    );
  },
};

const subnet: ComputeKind = {
  noun: "subnet",
  check: "network",
  unset: { privateIpGoogleAccess: false, logConfig: null },
  live: (answer) => ({ ...answer, logConfig: enabledLogging(answer) }),
};

/** The types that the program creates, in the order in which their differences are listed. */
export const COMPUTE_KINDS: Readonly<Record<string, ComputeKind>> = {
  "gcp:compute:Firewall": firewall,
  "gcp:compute:Network": { noun: "network", check: "network", unset: {} },
  "gcp:compute:Subnetwork": subnet,
  "gcp:compute:Router": { noun: "router", check: "network", unset: {} },
  "gcp:compute:RouterNat": nat,
  "gcp:compute:Address": address,
  "gcp:compute:Disk": disk,
  "gcp:compute:Instance": instance,
};

/** Where the API has this resource: `projects/…`. */
export function apiPathOf(resource: StateResource): string {
  return COMPUTE_KINDS[resource.type]?.path?.(resource) ?? pathOf(resource.outputs.selfLink);
}

/** The path in the API, `projects/…`, that a link stands for. */
function pathOf(link: unknown): string {
  return String(link).replace(/^.*?(?=projects\/)/, "");
}

export function nameOf(link: unknown): string {
  return String(link).replace(/^.*\//, "");
}

function blocks(list: unknown): Properties[] {
  return Array.isArray(list) ? list.map(record) : [];
}

function kmsKeyOf(disk: Properties): unknown {
  return at(disk, "diskEncryptionKey", "kmsKeyName") ?? null;
}

/** The provider has no `logConfig` where Google answers `{ enable: false }`. */
function enabledLogging({ logConfig }: Properties): unknown {
  return at(logConfig, "enable") ? logConfig : null;
}

/** A rule's ports as a flat list such as `tcp:2379`, so that it does not matter how they are grouped. */
function portsOf(entries: unknown): string[] {
  return blocks(entries).flatMap(({ protocol, IPProtocol, ports }) => {
    const listed = Array.isArray(ports) && ports.length > 0 ? ports : ["all"];
    return listed.map((port) => `${String(protocol ?? IPProtocol).toLowerCase()}:${port}`);
  });
}
