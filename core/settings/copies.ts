import type { SettingValues } from "./index.ts";

/**
 * What a setting's value belongs to, which decides whether `init --from` copies it to a new stack:
 *
 * - `cluster`: never, because the new cluster would share a name, an account, a key or data with the old one.
 * - `region`: only within the region.
 * - `team`: always.
 */
export type Owner = "cluster" | "region" | "team";

/** A second cluster with the same CA would issue certificates that have full access to the first one's etcd. */
export const CA_SETTINGS = {
  caTrusted: "cluster",
  caActive: "cluster",
  caCertificates: "cluster",
  caPrivateKeys: "cluster",
} as const;

/** The type requires every setting, so that a new one is not copied just because nobody thought about it. */
export const BELONGS_TO: Readonly<Record<keyof SettingValues, Owner>> = {
  zones: "region",
  namePrefix: "cluster",
  serviceAccountEmail: "cluster",
  acceptDataLoss: "cluster",
  backupBucket: "cluster",
  restoreFrom: "cluster",
  // The copy's people would get to impersonate this account, which logs in to the old controllers as root.
  osLoginServiceAccount: "cluster",
  ...CA_SETTINGS,
  controllerCount: "team",
  region: "team",
  networkName: "team",
  subnetName: "team",
  subnetwork: "team",
  subnetCidr: "team",
  subnetFlowLogs: "team",
  machineType: "team",
  image: "team",
  bootDiskSizeGb: "team",
  dataDiskType: "team",
  dataDiskSizeGb: "team",
  diskKmsKey: "team",
  canIpForward: "team",
  labels: "team",
  networkTags: "team",
  vmMetadata: "team",
  deletionProtection: "team",
  etcdVersion: "team",
  etcdDownloadBaseUrl: "team",
  etcdSha256: "team",
  quotaBackendBytes: "team",
  etcdFlags: "team",
  backupIntervalMinutes: "team",
  alerts: "team",
  certKeyAlgorithm: "team",
  certValidityHours: "team",
  certEarlyRenewalHours: "team",
  caValidityHours: "team",
  memberDnsNames: "team",
  peerMembersOnly: "team",
  exportCaKey: "team",
  exportSshAccess: "team",
  extraSans: "team",
  podCidr: "team",
  serviceCidr: "team",
  apiServerSourceRanges: "team",
  metricsSourceRanges: "team",
  sshReach: "team",
  sshSourceRanges: "team",
  sshDialErrorLimit: "team",
  bastion: "team",
};
