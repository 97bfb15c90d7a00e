import {
  byHand,
  type Field,
  type Fields,
  fromRest,
  inSetOrder,
  type JsonObject,
  kmsKey,
  link,
  named,
  type Props,
  texts,
  toRest,
} from "./fields.ts";
import { type Place, relativeLink } from "./links.ts";
import { sameImage } from "./sameImage.ts";

/** For a disk attached to a VM, the key is in a nested object. */
const diskKey: Field = {
  rest: "diskEncryptionKey",
  to: (value) => ({ kmsKeyName: String(value) }),
  from: (value) => fromRest({ key: kmsKey }, value as JsonObject).key,
  computed: true,
};
const mode: Field = { default: "READ_WRITE" };

const BOOT_DISK: Fields = {
  autoDelete: { default: true },
  mode,
  kmsKeySelfLink: diskKey,
  initializeParams: {
    fields: {
      image: { rest: "sourceImage", to: relativeLink, same: sameImage, computed: true },
      size: { rest: "diskSizeGb", to: String, computed: true },
      type: { ...named("zones/{zone}/diskTypes"), rest: "diskType", computed: true },
      labels: { computed: true },
    },
  },
};
const ATTACHED_DISK: Fields = {
  source: link("zones/{zone}/disks"),
  deviceName: { computed: true },
  mode,
  kmsKeySelfLink: diskKey,
};

const ACCESS_CONFIG: Fields = { natIp: { rest: "natIP", computed: true }, networkTier: { computed: true } };
const NIC: Fields = {
  subnetwork: link("regions/{region}/subnetworks"),
  networkIp: { rest: "networkIP", computed: true },
  nicType: byHand(),
  aliasIpRanges: byHand(),
  accessConfigs: {
    fields: ACCESS_CONFIG,
    to: (value, place) =>
      (value as Props[]).map((config) => ({
        type: "ONE_TO_ONE_NAT",
        ...toRest(ACCESS_CONFIG, config, place),
      })),
  },
};

const ACCOUNT: Fields = { email: {}, scopes: texts };

/** The properties of a VM. Its disks are one list in the API, see {@link disksToRest}. */
export const FIELDS: Fields = {
  name: {},
  project: { rest: false, computed: true },
  zone: { rest: false, computed: true },
  machineType: named("zones/{zone}/machineTypes"),
  minCpuPlatform: { computed: true },
  enableDisplay: {
    rest: "displayDevice",
    to: (value) => ({ enableDisplay: value === true }),
    from: (value) => (value as JsonObject).enableDisplay === true,
  },
  canIpForward: { default: false },
  deletionProtection: { default: false },
  tags: {
    set: true,
    to: (value) => ({ items: inSetOrder(value as string[]) }),
    from: (value) => ((value as JsonObject).items ?? []) as string[],
  },
  metadata: { to: (value) => metadataToRest(value as Record<string, string>), from: metadataFromRest },
  bootDisk: { rest: false, fields: BOOT_DISK },
  attachedDisks: { rest: false, fields: ATTACHED_DISK },
  networkInterfaces: { fields: NIC },
  serviceAccount: {
    rest: "serviceAccounts",
    fields: ACCOUNT,
    to: (value, place) => [toRest(ACCOUNT, value as Props, place)],
    from: (value) => fromRest(ACCOUNT, (value as JsonObject[])[0] ?? {}),
  },
  shieldedInstanceConfig: {
    fields: {
      enableSecureBoot: {},
      enableVtpm: { default: true },
      enableIntegrityMonitoring: { default: true },
    },
  },
  keyRevocationActionType: byHand(),
  description: byHand(),
  resourcePolicies: { ...byHand(), from: (value) => (value as string[])[0] },
  advancedMachineFeatures: byHand(),
  scratchDisks: { ...byHand(), rest: false },
  labels: { rest: false },
  allowStoppingForUpdate: { rest: false },
  desiredStatus: { rest: false },
};

/** The disks in the API's format. The boot disk is created with the VM, and the others already exist. */
export function disksToRest({ bootDisk, attachedDisks }: Props, place: Place): JsonObject[] {
  const others = ((attachedDisks ?? []) as Props[]).map((disk) => toRest(ATTACHED_DISK, disk, place));
  return [{ boot: true, ...toRest(BOOT_DISK, bootDisk as Props, place) }, ...others];
}

/** @param disk the boot disk's own resource, which is the only place that records its source image */
export function disksFromRest(entries: readonly JsonObject[], disk: JsonObject = {}): Props {
  const { sourceImage: image, sizeGb, type, labels } = disk;
  const boot = entries.find((entry) => entry.boot === true) ?? {};
  return {
    bootDisk: {
      ...fromRest(BOOT_DISK, boot),
      source: boot.source as string,
      initializeParams: {
        image,
        size: Number(sizeGb),
        type: String(type).split("/").pop(),
        labels: labels ?? {},
      } as Props,
    },
    attachedDisks: entries
      .filter((entry) => entry.boot !== true && entry.type !== "SCRATCH")
      .map((entry) => fromRest(ATTACHED_DISK, entry)),
    scratchDisks: entries
      .filter(({ type }) => type === "SCRATCH")
      .map((entry) => ({ interface: String(entry.interface) })),
  };
}

function metadataToRest(metadata: Record<string, string>): JsonObject {
  const keys = Object.keys(metadata).sort();
  return { items: keys.map((key) => ({ key, value: metadata[key] })) };
}

function metadataFromRest(value: unknown): Props {
  const { items = [] } = value as { items?: { key: string; value: string }[] };
  return Object.fromEntries(items.map(({ key, value: text }) => [key, text]));
}
