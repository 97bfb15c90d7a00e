import { localSsd } from "../../api/disks.ts";
import { UNKNOWN, type WireMap } from "../conformance/harness/wire.ts";
import { type Edits, valuesByPath } from "./paths.ts";
import { ACCOUNT, LABELS, LINK, PROJECT, RESOURCES, type ResourceName } from "./resources.ts";

/** Something that happens to one resource. By default, it is planned, and an update is carried out. */
export interface ResourceCase {
  readonly resource: ResourceName;
  /** A change of its inputs. */
  readonly inputs?: Edits;
  /** A change of the API's record of it, which a refresh then finds. `deleted` removes the record. */
  readonly byHand?: Edits | "deleted";
  readonly ignoreChanges?: readonly string[];
  /** The VM's zone has no capacity. */
  readonly stockout?: true;
  /** `recreate` deletes it and creates it with the changed inputs. `get` reads it by its ID alone. */
  readonly operation?: "create" | "recreate" | "delete" | "get";
}

export interface LookUpCase {
  readonly lookUp: string;
  readonly args: WireMap;
}

export type Case = ResourceCase | LookUpCase;

const KMS_KEY = `${PROJECT}/locations/us-west1/keyRings/etcd/cryptoKeys/disks`;
const IMAGES = "projects/debian-cloud/global/images";
const NIC = "networkInterfaces.0";
const ZONE = "us-west1-a";

const LABEL_CHANGES: Edits[] = [
  { "labels.env": "dev" },
  { "labels.env": "" },
  { "labels.env": "", "labels.team": "infra" },
  { "labels.team": "infra" },
  { "labels.team": "" },
  { labels: {} },
  { labels: undefined },
];

/** A change of each property. */
const CHANGES: Readonly<Record<ResourceName, readonly Edits[]>> = {
  network: [
    { name: "other" },
    { project: "other" },
    { description: "other" },
    { autoCreateSubnetworks: true },
  ],
  subnet: [
    { name: "other" },
    { project: "other" },
    { region: "us-central1" },
    { network: `${LINK}/global/networks/other` },
    { ipCidrRange: "10.240.0.0/23" },
    { ipCidrRange: "10.240.0.0/25" },
    { ipCidrRange: "10.241.0.0/24" },
    { privateIpGoogleAccess: false },
    { "logConfig.flowSampling": 1 },
    { "logConfig.aggregationInterval": "INTERVAL_1_MIN" },
    { "logConfig.filterExpr": "false" },
    { "logConfig.metadata": "EXCLUDE_ALL_METADATA" },
    { logConfig: undefined },
  ],
  peerRule: [
    { sourceTags: ["other"] },
    { targetTags: ["other"] },
    { "allows.0.ports": ["2379"] },
    { "allows.0.protocol": "udp" },
  ],
  sshRule: [
    { name: "other" },
    { project: "other" },
    { network: `${LINK}/global/networks/other` },
    { description: "other" },
    { direction: "EGRESS" },
    { sourceRanges: ["10.240.0.0/24", "35.235.240.0/20"] },
    { sourceRanges: ["192.0.2.0/24"] },
  ],
  router: [
    { name: "other" },
    { project: "other" },
    { region: "us-central1" },
    { network: `${LINK}/global/networks/other` },
  ],
  nat: [
    { name: "other" },
    { project: "other" },
    { region: "us-central1" },
    { router: "other" },
    { natIpAllocateOption: "MANUAL_ONLY" },
    { sourceSubnetworkIpRangesToNat: "ALL_SUBNETWORKS_ALL_IP_RANGES", subnetworks: undefined },
    { "subnetworks.0.name": `${LINK}/regions/us-west1/subnetworks/other` },
    { "subnetworks.0.sourceIpRangesToNats": ["PRIMARY_IP_RANGE"] },
  ],
  account: [{ accountId: "other-account" }, { project: "other" }, { displayName: "other" }],
  accountUser: [
    { serviceAccountId: `${PROJECT}/serviceAccounts/other-${ACCOUNT}` },
    { role: "roles/viewer" },
    { member: "user:other@example.com" },
  ],
  loginKey: [{ user: `other-${ACCOUNT}` }, { key: "ssh-ed25519 BBBB" }, { project: "other" }],
  address: [
    { name: "other" },
    { project: "other" },
    { region: "us-central1" },
    { address: "10.240.0.11" },
    { subnetwork: `${LINK}/regions/us-west1/subnetworks/other` },
    ...LABEL_CHANGES,
  ],
  externalAddress: [{ addressType: "INTERNAL" }, { labels: LABELS }],
  disk: [
    { name: "other" },
    { project: "other" },
    { zone: "us-west1-b" },
    { type: "pd-balanced" },
    { size: 60 },
    { size: 40 },
    { description: "other" },
    { snapshot: `${LINK}/global/snapshots/nightly` },
    { "diskEncryptionKey.kmsKeySelfLink": KMS_KEY },
    ...LABEL_CHANGES,
  ],
  vm: [
    { name: "other" },
    { project: "other" },
    { zone: "us-west1-b" },
    { machineType: "e2-standard-4" },
    { machineType: "e2-standard-4", allowStoppingForUpdate: false },
    { machineType: "e2-standard-3" },
    { machineType: "n2-standard-2", minCpuPlatform: "Intel Ice Lake" },
    { enableDisplay: true },
    { canIpForward: false },
    { deletionProtection: true },
    { desiredStatus: "RUNNING" },
    { tags: ["controller"] },
    { "metadata.ssh-keys": "other" },
    { "metadata.ssh-keys": undefined },
    { "metadata.added": "" },
    { "bootDisk.initializeParams.image": `${IMAGES}/family/debian-13` },
    { "bootDisk.initializeParams.image": `https://www.googleapis.com/compute/v1/${IMAGES}/family/debian-12` },
    { "bootDisk.initializeParams.size": 30 },
    { "bootDisk.initializeParams.size": 15 },
    { "bootDisk.initializeParams.type": "pd-ssd" },
    { "bootDisk.initializeParams.labels.env": "dev" },
    { "bootDisk.initializeParams.labels.env": "" },
    { "bootDisk.initializeParams.labels": { env: "", team: "infra" } },
    { "bootDisk.initializeParams.labels": {} },
    { "bootDisk.initializeParams.labels": undefined },
    { "bootDisk.kmsKeySelfLink": KMS_KEY },
    { "attachedDisks.0.source": `${LINK}/zones/${ZONE}/disks/other` },
    { "bootDisk.autoDelete": false },
    { "bootDisk.mode": "READ_ONLY" },
    { "attachedDisks.0.kmsKeySelfLink": KMS_KEY },
    { "attachedDisks.0.deviceName": "other" },
    { "attachedDisks.0.mode": "READ_ONLY" },
    { [`${NIC}.subnetwork`]: `${LINK}/regions/us-west1/subnetworks/other` },
    { [`${NIC}.networkIp`]: "10.240.0.11" },
    { [`${NIC}.accessConfigs`]: undefined },
    { [`${NIC}.accessConfigs.0.natIp`]: "203.0.113.250" },
    { [`${NIC}.accessConfigs.0.networkTier`]: "STANDARD" },
    { "serviceAccount.email": "default" },
    { "serviceAccount.scopes.2": "https://www.googleapis.com/auth/devstorage.read_write" },
    { "shieldedInstanceConfig.enableSecureBoot": false },
    { "shieldedInstanceConfig.enableVtpm": false },
    { "shieldedInstanceConfig.enableIntegrityMonitoring": false },
    ...LABEL_CHANGES,
  ],
  caKey: [{ algorithm: "RSA", ecdsaCurve: undefined }, { ecdsaCurve: "P384" }],
  rsaKey: [{ rsaBits: 4096 }, { rsaBits: undefined }],
  sshKey: [],
  ca: [
    { privateKeyPem: "other" },
    { "subject.commonName": "other" },
    { allowedUses: ["cert_signing"] },
    { validityPeriodHours: 100 },
    { isCaCertificate: false },
    { setSubjectKeyId: false },
    { setAuthorityKeyId: false },
    { earlyRenewalHours: 1 },
  ],
  request: [
    { privateKeyPem: "other" },
    { "subject.commonName": "other" },
    { dnsNames: ["localhost", "controller-0"] },
    { ipAddresses: [] },
  ],
  certificate: [
    { certRequestPem: "other" },
    { caCertPem: "other" },
    { caPrivateKeyPem: "other" },
    { allowedUses: ["client_auth"] },
    { validityPeriodHours: 9000 },
    { earlyRenewalHours: 100 },
    { earlyRenewalHours: 9000 },
    { isCaCertificate: true },
    { setSubjectKeyId: false },
  ],
};

/** Changes in the console or with gcloud, by the API's field names. */
const BY_HAND: Readonly<Partial<Record<ResourceName, readonly Edits[]>>> = {
  network: [{ enableUlaInternalIpv6: true }, { "routingConfig.routingMode": "GLOBAL" }, { mtu: 1500 }],
  subnet: [
    { description: "by hand" },
    { privateIpGoogleAccess: false },
    { ipCidrRange: "10.240.0.0/23" },
    { logConfig: { enable: false } },
  ],
  peerRule: [
    { sourceRanges: ["0.0.0.0/0"] },
    { sourceRanges: ["0.0.0.0/1", "128.0.0.0/1"] },
    { sourceRanges: ["192.0.2.0/24"] },
  ],
  sshRule: [
    { sourceRanges: ["0.0.0.0/0"] },
    { logConfig: { enable: true, metadata: "INCLUDE_ALL_METADATA" } },
    { disabled: true },
    { priority: 900 },
    { sourceTags: ["other"] },
    { "allowed.0.ports": ["22", "23"] },
    { "allowed.1": { IPProtocol: "udp" } },
  ],
  router: [
    { description: "by hand" },
    { bgp: { asn: 64512, advertiseMode: "DEFAULT", keepaliveInterval: 20 } },
  ],
  address: [{ description: "by hand" }, { "labels.env": "dev" }, { "labels.added": "yes" }],
  disk: [
    { sizeGb: "60" },
    { description: "by hand" },
    { sourceSnapshot: `${LINK}/global/snapshots/nightly` },
    { labels: {} },
  ],
  vm: [
    { keyRevocationActionType: "NONE" },
    { [`${NIC}.nicType`]: "GVNIC" },
    { description: "by hand" },
    { resourcePolicies: [`${LINK}/regions/us-west1/resourcePolicies/office-hours`] },
    { advancedMachineFeatures: { enableNestedVirtualization: true } },
    { [`${NIC}.aliasIpRanges`]: [{ ipCidrRange: "10.240.0.128/28" }] },
    { [`${NIC}.accessConfigs`]: undefined },
    { "disks.0.autoDelete": false },
    { "disks.2": localSsd(2) as WireMap },
    { status: "TERMINATED" },
    { machineType: `${LINK}/zones/${ZONE}/machineTypes/e2-standard-4` },
    { minCpuPlatform: "Automatic" },
    { displayDevice: { enableDisplay: true } },
    { deletionProtection: true },
    { canIpForward: false },
    { serviceAccounts: undefined },
    { "shieldedInstanceConfig.enableSecureBoot": false },
    { "tags.items": ["controller"] },
    { "metadata.items.4": { key: "added", value: "by hand" } },
    { "labels.env": "dev" },
    { "labels.added": "yes" },
  ],
};

const lookUp = (name: string, ...calls: WireMap[]): LookUpCase[] =>
  calls.map((args) => ({ lookUp: `gcp:${name}:${name.split("/")[1]}`, args }));

const LOOK_UPS = [
  lookUp("compute/getInstance", { name: "controller-0", zone: ZONE }, { name: "missing", zone: ZONE }),
  lookUp(
    "compute/getInstanceSerialPort",
    { instance: "controller-0", zone: ZONE, port: 1 },
    { instance: "missing", zone: ZONE, port: 1 },
  ),
  lookUp("compute/getDisk", { name: "controller-0-etcd-data", zone: ZONE }, { name: "missing", zone: ZONE }),
  lookUp("compute/getNetwork", { name: "kubernetes-the-hard-way" }, { name: "missing" }),
  lookUp(
    "compute/getSubnetwork",
    { selfLink: `${LINK}/regions/us-west1/subnetworks/kubernetes` },
    { selfLink: `${LINK}/regions/us-west1/subnetworks/missing` },
    { selfLink: `${PROJECT}/regions/us-west1/subnetworks/kubernetes` },
    { project: "etcd-lab", region: "us-west1", name: "kubernetes" },
  ),
  lookUp(
    "compute/getImage",
    { project: "debian-cloud", family: "debian-12" },
    { project: "debian-cloud", family: "missing" },
    { project: "debian-cloud", name: "missing" },
  ),
  lookUp(
    "compute/getMachineTypes",
    { zone: ZONE, filter: 'name = "e2-standard-2"' },
    { zone: ZONE, filter: 'name = "e2-standard-3"' },
    { zone: "us-west1-z", filter: 'name = "e2-standard-2"' },
  ),
  lookUp("compute/getZones", { region: "us-central1" }, { region: "us-west9" }),
  lookUp("organizations/getClientConfig", {}),
  lookUp(
    "serviceaccount/getAccount",
    { accountId: ACCOUNT },
    { accountId: `missing-${ACCOUNT}` },
    { accountId: `${PROJECT}/serviceAccounts/missing-${ACCOUNT}` },
  ),
].flat();

const NAMES = Object.keys(RESOURCES) as ResourceName[];

/** Each property, object and list of a resource in turn, as a preview sees it while a dependency is being replaced. */
function unknowns(resource: ResourceName): ResourceCase[] {
  const paths = valuesByPath(RESOURCES[resource].inputs(() => ({}))).map(([path]) => path);
  return paths.map((path) => ({ resource, inputs: { [path]: UNKNOWN } }));
}

export const CASES: readonly Case[] = [
  ...NAMES.flatMap((resource): ResourceCase[] => [
    { resource, operation: "create" },
    { resource },
    { resource, byHand: {} },
    ...CHANGES[resource].map((inputs) => ({ resource, inputs })),
    ...unknowns(resource),
    ...(BY_HAND[resource] ?? []).map((byHand) => ({ resource, byHand })),
    { resource, operation: "delete" },
  ]),
  ...(["network", "subnet", "disk", "vm"] as const).flatMap((resource): ResourceCase[] => [
    { resource, operation: "get" },
    { resource, byHand: "deleted" },
  ]),
  ...[["0.0.0.0/0"], ["0.0.0.0/0", "192.0.2.0/24"], ["0.0.0.0/1", "128.0.0.0/1"]].map(
    (sourceRanges): ResourceCase => ({
      resource: "sshRule",
      byHand: { sourceRanges },
      inputs: { sourceRanges: ["192.0.2.0/24"] },
    }),
  ),
  { resource: "disk", byHand: { description: "by hand" }, ignoreChanges: ["description"] },
  { resource: "vm", byHand: { keyRevocationActionType: "NONE" }, ignoreChanges: ["keyRevocationActionType"] },
  {
    resource: "vm",
    byHand: { [`${NIC}.nicType`]: "GVNIC" },
    inputs: { machineType: "e2-standard-4" },
    ignoreChanges: ["networkInterfaces[0].nicType"],
  },
  { resource: "vm", byHand: { status: "TERMINATED" }, inputs: { desiredStatus: "RUNNING" } },
  { resource: "vm", byHand: { status: "TERMINATED" }, inputs: { machineType: "e2-standard-4" } },
  { resource: "vm", byHand: { deletionProtection: true }, operation: "delete" },
  { resource: "vm", inputs: { machineType: "e2-standard-4" }, stockout: true },
  { resource: "vm", operation: "recreate", stockout: true },
  { resource: "vm", operation: "recreate", inputs: { machineType: "c3-standard-4-lssd" } },
  {
    resource: "vm",
    operation: "recreate",
    inputs: { "bootDisk.kmsKeySelfLink": KMS_KEY, "labels.team": "" },
  },
  ...LOOK_UPS,
];

export function titleOf(one: Case): string {
  if ("lookUp" in one) return `${one.lookUp.split(":").pop()} ${JSON.stringify(one.args)}`;
  const { resource, ...what } = one;
  const shown = (_key: string, value: unknown) => (value === UNKNOWN ? "(unknown)" : (value ?? "(removed)"));
  return `${resource} ${JSON.stringify(what, shown)}`;
}
