import type { SettingValues } from "../../../../core/settings/index.ts";
import { issue, makeRoot, ownCaSettings } from "../../../companyPki.ts";
import type { Raw } from "./cases.ts";

interface Case {
  /** The cluster's current settings, apart from the defaults. */
  readonly from?: Raw;
  /** The new value, with any other settings that it requires. */
  readonly to: Raw;
  /** The expected line in the plan, or the refusal if an existing cluster cannot make this change. */
  readonly says?: string;
  readonly refuses?: string;
  /** The loss that the report's first line names, once `acceptDataLoss` is set if the change needs it. */
  readonly loses?: string;
}

const restart = "rolling restart";
const vms = "VMs are stopped or replaced one at a time";
const certificates = "every certificate is replaced, without a restart";
const SUBNET = "projects/p/regions/us-west1/subnetworks/s";
const CA = issue(makeRoot());
const replacesDisks = { refuses: "this change replaces data disks", loses: "replaces data disks" };

/** One change for every setting. */
export const CHANGES: Readonly<Record<keyof SettingValues, Case>> = {
  controllerCount: { to: { controllerCount: "5" }, says: "members join or leave one at a time" },
  region: {
    to: { region: "us-east1", zones: '["us-east1-b","us-east1-c","us-east1-d"]' },
    refuses: 'region: got "us-east1"; set it back to us-west1',
  },
  zones: { to: { zones: '["us-west1-b","us-west1-c","us-west1-a"]' }, ...replacesDisks },
  namePrefix: { to: { namePrefix: "dev" }, refuses: 'namePrefix: got "dev"; remove it' },
  networkName: {
    to: { networkName: "n" },
    refuses: 'networkName: got "n"; set it back to kubernetes-the-hard-way',
  },
  subnetName: { to: { subnetName: "s" }, refuses: 'subnetName: got "s"; set it back to kubernetes' },
  subnetwork: { to: { subnetwork: SUBNET }, refuses: `subnetwork: got "${SUBNET}"; remove it` },
  subnetCidr: {
    to: { subnetCidr: "10.9.0.0/24" },
    refuses: 'subnetCidr: got "10.9.0.0/24"; set it back to 10.240.0.0/24',
  },
  subnetFlowLogs: { to: { subnetFlowLogs: "light" }, says: "updated in place" },
  machineType: { to: { machineType: "n2-standard-4" }, says: vms },
  image: { to: { image: "projects/debian-cloud/global/images/family/debian-13" }, says: vms },
  bootDiskSizeGb: { to: { bootDiskSizeGb: "30" }, says: vms },
  dataDiskType: { to: { dataDiskType: "pd-balanced" }, ...replacesDisks },
  dataDiskSizeGb: { to: { dataDiskSizeGb: "60" }, says: "a larger size grows the disks in place" },
  diskKmsKey: {
    to: { diskKmsKey: "projects/p/locations/l/keyRings/r/cryptoKeys/k" },
    ...replacesDisks,
  },
  canIpForward: { to: { canIpForward: "false" }, says: vms, loses: "turns off IP forwarding" },
  serviceAccountEmail: { to: { serviceAccountEmail: "a@p.iam.gserviceaccount.com" }, says: vms },
  acceptDataLoss: { to: { acceptDataLoss: "0123456789abcdef" } },
  labels: { to: { labels: '{"team":"x"}' }, says: "updated in place" },
  networkTags: { to: { networkTags: "egress" }, says: "updated in place" },
  vmMetadata: { to: { vmMetadata: "enable-osconfig=TRUE" }, says: "updated in place" },
  deletionProtection: { to: { deletionProtection: "true" }, says: "updated in place" },
  etcdVersion: { to: { etcdVersion: "3.5.33" }, says: restart, loses: "upgrades etcd irreversibly" },
  etcdDownloadBaseUrl: {
    to: { etcdDownloadBaseUrl: "https://mirror/etcd" },
    says: "no restart, except that switching to or from `gs://`",
  },
  etcdSha256: { to: { etcdSha256: "0".repeat(64) }, says: restart },
  quotaBackendBytes: { to: { quotaBackendBytes: "4294967296" }, says: restart },
  etcdFlags: { to: { etcdFlags: "log-level=warn" }, says: restart },
  backupIntervalMinutes: { to: { backupIntervalMinutes: "15" }, says: "the backup schedule changes" },
  backupBucket: { to: { backupBucket: "my-backups" }, says: "turning backups on or off" },
  alerts: { to: { alerts: "true" }, says: "the reports start or stop, without a restart" },
  restoreFrom: {
    to: { restoreFrom: "gs://b/20260131T120000Z-controller-0-3.4.10.db" },
    says: "a new backup replaces all data",
  },
  certKeyAlgorithm: { to: { certKeyAlgorithm: "RSA" }, says: certificates },
  certValidityHours: { to: { certValidityHours: "1000" }, says: certificates },
  certEarlyRenewalHours: { to: { certEarlyRenewalHours: "100" }, says: certificates },
  caValidityHours: { to: { caValidityHours: "100000" }, says: "no effect until the next CA is created" },
  caTrusted: { to: { caTrusted: "[1,2]" }, says: restart },
  caActive: {
    from: { caTrusted: "[1,2]" },
    to: { caTrusted: "[1,2]", caActive: "2" },
    says: "this CA reissues every certificate with a new key",
    loses: "changes the signing CA",
  },
  caCertificates: {
    to: { caTrusted: "[1,2]", caCertificates: JSON.stringify({ "ca-2": CA.cert }) },
    says: "a new generation is added through a CA rotation",
  },
  caPrivateKeys: {
    to: { caTrusted: "[1,2]", ...ownCaSettings({ "ca-2": CA }) },
  },
  memberDnsNames: { to: { memberDnsNames: "etcd.example" }, says: "the members' certificates are replaced" },
  peerMembersOnly: { to: { peerMembersOnly: "true" }, says: restart },
  exportCaKey: { to: { exportCaKey: "true" }, says: "only the outputs change" },
  exportSshAccess: { to: { exportSshAccess: "true" }, says: "only the outputs change" },
  extraSans: {
    to: { extraSans: '["api.example"]' },
    says: "only the `kubernetes` certificate in the outputs",
  },
  podCidr: {
    to: { podCidr: "10.201.0.0/16" },
    says: "the firewall rules change immediately",
    loses: "takes away pods' access",
  },
  serviceCidr: {
    to: { serviceCidr: "10.33.0.0/24" },
    says: "only the `kubernetes` certificate in the outputs",
    loses: "removes a name from the API servers' certificate",
  },
  apiServerSourceRanges: {
    to: { apiServerSourceRanges: '["10.250.0.0/24"]' },
    says: "the firewall rules change immediately",
  },
  metricsSourceRanges: {
    to: { metricsSourceRanges: '["10.250.0.0/24"]' },
    says: "turning metrics on or off",
  },
  sshReach: {
    from: { sshReach: "internal", sshSourceRanges: '["203.0.113.7/32"]' },
    to: { sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' },
    says: "no restart; switching to or from `external` adds or removes public addresses",
    loses: "changes how SSH reaches the controllers",
  },
  sshSourceRanges: {
    from: { sshSourceRanges: "35.235.240.0/20,10.1.0.0/24" },
    to: { sshSourceRanges: "35.235.240.0/20" },
    says: "the firewall rules change immediately",
    loses: "takes away SSH access",
  },
  sshDialErrorLimit: { to: { sshDialErrorLimit: "30" }, says: "every member is checked" },
  bastion: {
    from: { sshReach: "bastion", bastion: bastionAt("a.example") },
    to: { sshReach: "bastion", bastion: bastionAt("b.example") },
    says: "every member is checked",
  },
  osLoginServiceAccount: {
    to: { osLoginServiceAccount: "ssh@p.iam.gserviceaccount.com" },
    says: "the VMs switch to the new SSH user one at a time, without a restart",
  },
};

function bastionAt(host: string): string {
  return JSON.stringify({ host, user: "ops", hostKey: `ssh-ed25519 ${"A".repeat(68)}` });
}

/** The changes above that replace VMs or data disks. */
export const REPLACING = ["zones", "image", "bootDiskSizeGb", "dataDiskType", "diskKmsKey"];
