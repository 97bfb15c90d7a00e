import { contentHash } from "../controller/contentHash.ts";
import { isInBucket } from "../etcd/releases.ts";
import { type Controller, prefixed } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import { seriesOf } from "../settings/machineSeries.ts";
import type { DataDisk } from "./dataDisks.ts";

/** The settings whose change stops or replaces a controller's VM or its data disk. `Text` may be an output. */
export type VmSettings<Text = string> = Pick<
  Settings,
  | "machineType"
  | "bootDiskSizeGb"
  | "dataDiskType"
  | "dataDiskSizeGb"
  | "canIpForward"
  | "sshReach"
  | "restoreFrom"
  | "etcdDownloadBaseUrl"
> &
  Readonly<Record<"image" | "backupBucket" | "diskKmsKey" | "serviceAccountEmail", Text>>;

/**
 * The metadata key for a VM's fingerprint. A label would not work: the provider sets labels before it stops a VM, and
 * if the start then fails, its next attempt is rejected with error 412.
 */
export const FINGERPRINT_KEY = "etcd-vm-fingerprint";

/** A VM's label with a hash of its stack's name. */
export const STACK_LABEL = "etcd-stack";

/** The name of a controller's data disk. */
export const dataDiskName = (controller: string) => `${controller}-etcd-data`;

/** The ID of the service account that the program creates if the settings do not name one. */
export const ownAccountId = (namePrefix: string) => prefixed(namePrefix, "etcd-controller");

/** The data disk that the settings call for. */
export function declaredDisk(settings: VmSettings, { zone }: Controller): DataDisk {
  const { dataDiskType: type, dataDiskSizeGb: sizeGb, diskKmsKey: kmsKey } = settings;
  return { zone, type, sizeGb, kmsKey };
}

/** The fingerprint of every property whose change stops or replaces a controller's VM or its data disk. */
export function vmFingerprint(settings: VmSettings, controller: Controller): string {
  return contentHash([JSON.stringify([vmShape(settings, controller), diskShape(settings, controller)])]);
}

/**
 * Whether a VM's fingerprint is that of these settings. Formats before 8b7490b2 hash the image as it was written, which
 * may have been a URL.
 */
export function isFingerprintOf(
  fingerprint: string | undefined,
  settings: VmSettings,
  controller: Controller,
): boolean {
  const spellings = [settings.image, `https://www.googleapis.com/compute/v1/${settings.image}`];
  return spellings.some((image) => fingerprint === vmFingerprint({ ...settings, image }, controller));
}

/** The data disk's properties. Unset settings are left out, so that a new setting changes no old fingerprint. */
export function diskShape<Text>(
  { dataDiskType, dataDiskSizeGb, diskKmsKey }: VmSettings<Text>,
  { name, zone }: Controller,
) {
  return {
    name: dataDiskName(name),
    zone,
    type: dataDiskType,
    size: dataDiskSizeGb,
    ...(diskKmsKey ? { diskEncryptionKey: { kmsKeySelfLink: diskKmsKey } } : {}),
  };
}

/** The VM's properties, except those that Compute Engine can change while the VM is running. */
export function vmShape<Text>(settings: VmSettings<Text>, { name, zone }: Controller) {
  const { machineType, image, bootDiskSizeGb, canIpForward, diskKmsKey, serviceAccountEmail } = settings;
  const type = seriesOf(machineType)?.bootDiskType ?? "pd-balanced";
  return {
    name,
    zone,
    machineType,
    canIpForward,
    bootDisk: {
      initializeParams: { image, size: bootDiskSizeGb, type },
      ...(diskKmsKey ? { kmsKeySelfLink: diskKmsKey } : {}),
    },
    shieldedInstanceConfig: { enableSecureBoot: true, enableVtpm: true, enableIntegrityMonitoring: true },
    accessConfigs: settings.sshReach === "external" ? [{ networkTier: "PREMIUM" }] : [],
    // The account is granted no roles. The first two scopes are what a VM needs to send its own logs and metrics.
    scopes: [
      "https://www.googleapis.com/auth/logging.write",
      "https://www.googleapis.com/auth/monitoring.write",
      ...storageScopes(settings),
    ],
    ...(serviceAccountEmail ? { serviceAccountEmail } : {}),
  };
}

/** The narrowest Cloud Storage scope that the settings need. Changing a VM's scopes requires stopping it. */
function storageScopes({ backupBucket, restoreFrom, etcdDownloadBaseUrl }: VmSettings<unknown>): string[] {
  if (backupBucket || restoreFrom) return ["https://www.googleapis.com/auth/devstorage.read_write"];
  return isInBucket(etcdDownloadBaseUrl) ? ["https://www.googleapis.com/auth/devstorage.read_only"] : [];
}
