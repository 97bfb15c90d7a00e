import { GENERATION_LABEL } from "../../../../core/plan/generation.ts";
import { issue, ownCaSettings } from "../../../companyPki.ts";
import { cloudOf, outputsOf, withSubnet } from "../build.ts";
import { CLOUD, type Cloud } from "../mocks.ts";

// These stacks have their own settings and etcd versions, so that neither a fork's stack files nor a newly recommended
// release changes a snapshot.

type Settings = Record<string, string>;

/** One `pulumi up` to take a snapshot of. */
export interface Stack {
  readonly settings: Settings;
  readonly providerSettings?: Settings;
  /** The outputs of the last run, if the cluster exists. */
  readonly lastOutputs?: Record<string, unknown>;
  /** @param applied the names of the resources that this run has applied so far. */
  cloud?(applied: ReadonlySet<string>): Cloud;
}

/** A stack whose snapshot has only what differs from another stack. */
export interface Variant extends Stack {
  readonly base: Stack;
}

/** The time of every run. */
export const NOW = new Date("2026-02-01T00:00:00Z");

export const DEFAULTS: Stack = { settings: { etcdVersion: "3.5.33" } };

const UNPROTECTED: Settings = { ...DEFAULTS.settings, deletionProtection: "false" };

const SINGLE: Variant = { base: DEFAULTS, settings: { ...DEFAULTS.settings, controllerCount: "1" } };

/** With three controllers, a snapshot would show most differences three times. */
const single = (settings: Settings, rest: Omit<Stack, "settings"> = {}): Variant => ({
  base: SINGLE,
  settings: { ...SINGLE.settings, ...settings },
  ...rest,
});

const OWN_CA = issue(undefined, { validity: ["260101000000Z", "360101000000Z"] });
const OS_LOGIN_ACCOUNT = "etcd-ssh@my-project.iam.gserviceaccount.com";

const withOsLoginAccount: Cloud = (token, asked) => {
  if (token.endsWith(":getAccount")) return { ...asked, uniqueId: "123" };
  return token.endsWith(":getClientConfig") ? { project: "my-project" } : CLOUD(token, asked);
};

/** controller-1 is stopped until the run starts it, and its data disk was made from a snapshot. */
function withRepairedController(applied: ReadonlySet<string>): Cloud {
  return (token, asked) => {
    const currentStatus = applied.has("controller-1") ? "RUNNING" : "TERMINATED";
    const found = cloudOf(DEFAULTS.settings, { currentStatus })(token, asked);
    if (!token.endsWith(":getDisk")) return found;
    const snapshot = asked.name === "controller-1-etcd-data" ? "nightly" : "";
    return { ...found, snapshot, labels: { [GENERATION_LABEL]: "1" } };
  };
}

export const VARIANTS: Readonly<Record<string, Variant>> = {
  "one controller": SINGLE,

  "one controller without deletion protection, with an internal route, OS Login and tuning": single(
    {
      deletionProtection: "false",
      sshReach: "internal",
      exportSshAccess: "true",
      osLoginServiceAccount: OS_LOGIN_ACCOUNT,
      etcdVersion: "3.6.17",
      quotaBackendBytes: "4GiB",
      etcdFlags: "snapshot-count=5000",
      peerMembersOnly: "true",
      apiServerSourceRanges: "10.1.0.0/24",
      metricsSourceRanges: "10.2.0.0/24",
    },
    {
      cloud: () => withOsLoginAccount,
      providerSettings: {
        "gcp:accessToken": "token",
        "gcp:credentials": "credentials.json",
        "gcp:externalCredentials": JSON.stringify({ serviceAccountEmail: OS_LOGIN_ACCOUNT }),
        "gcp:impersonateServiceAccount": "deployer@my-project.iam.gserviceaccount.com",
        "gcp:osLoginCustomEndpoint": "https://oslogin.example.com/v1/",
        "gcp:universeDomain": "example.com",
      },
    },
  ),

  "one controller with a public address, and another network, machine and CA": single({
    sshReach: "external",
    sshSourceRanges: "203.0.113.0/24",
    region: "europe-west4",
    zones: "europe-west4-b",
    networkName: "my-network",
    subnetName: "my-subnet",
    subnetCidr: "172.20.0.0/24",
    subnetFlowLogs: "light",
    podCidr: "10.100.0.0/16",
    serviceCidr: "10.96.0.0/24",
    machineType: "c4a-standard-4",
    image: "projects/debian-cloud/global/images/family/debian-13-arm64",
    bootDiskSizeGb: "30",
    dataDiskType: "hyperdisk-balanced",
    dataDiskSizeGb: "100",
    canIpForward: "false",
    labels: "team=storage",
    networkTags: "egress",
    vmMetadata: "enable-osconfig=TRUE",
    caTrusted: "[1,2]",
    caActive: "2",
    caValidityHours: "43800",
    certKeyAlgorithm: "RSA",
    certValidityHours: "2160",
    certEarlyRenewalHours: "360",
    memberDnsNames: "etcd-%d.example.com",
    extraSans: "api.example.com,192.0.2.1",
  }),

  "one controller with a company's subnet, bastion, mirror, keys and CA": single(
    {
      subnetwork: "projects/host/regions/us-west1/subnetworks/shared",
      sshReach: "bastion",
      bastion: JSON.stringify({
        host: "bastion.example.com",
        port: 2222,
        user: "ops",
        hostKey: `ssh-ed25519 ${"A".repeat(68)}`,
      }),
      sshDialErrorLimit: "30",
      exportSshAccess: "true",
      etcdDownloadBaseUrl: "https://user:password@mirror.example.com/etcd",
      etcdSha256: "a".repeat(64),
      serviceAccountEmail: "etcd@my-project.iam.gserviceaccount.com",
      diskKmsKey: "projects/my-project/locations/us-west1/keyRings/etcd/cryptoKeys/disks",
      ...ownCaSettings({ "ca-1": OWN_CA }),
      exportCaKey: "true",
    },
    { cloud: () => withSubnet(CLOUD) },
  ),

  "one controller with a name prefix, restored from a backup": single({
    namePrefix: "dev",
    backupBucket: "backups",
    backupIntervalMinutes: "15",
    alerts: "true",
    restoreFrom: "gs://backups/20260131T120000Z-controller-0-3.5.33.db",
  }),

  "an existing cluster that gets smaller data disks": {
    base: DEFAULTS,
    settings: { ...UNPROTECTED, dataDiskSizeGb: "40", acceptDataLoss: "463ed0efd445cebf" },
    lastOutputs: outputsOf(UNPROTECTED),
    cloud: () => cloudOf(UNPROTECTED),
  },

  "an existing cluster with a stopped VM on a disk from a snapshot": {
    base: DEFAULTS,
    settings: DEFAULTS.settings,
    lastOutputs: {
      ...outputsOf(DEFAULTS.settings),
      generation: 1,
      clusterUrn: "urn:pulumi:test::etcd-on-gce::pulumi:pulumi:Stack$etcd-on-gce:index:EtcdCluster::etcd",
    },
    cloud: withRepairedController,
  },
};
