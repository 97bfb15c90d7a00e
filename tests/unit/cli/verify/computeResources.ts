// One resource of each type, as the state records it and as Google describes it. The inputs have the defaults that the
// official provider adds. The answers have the fields that Google adds, and its spelling of links, numbers and keys.
import type { ReadResource } from "../../../../cli/verify/computeApi.ts";
import type { StateResource } from "../../../../core/stackExport.ts";

const API = "https://www.googleapis.com/compute/v1/";
const ZONE = "projects/p/zones/us-west1-b";
const REGION = "projects/p/regions/us-west1";
const NETWORK = "projects/p/global/networks/vpc";
const SUBNET = `${REGION}/subnetworks/kubernetes`;
const IMAGE = `${API}projects/debian-cloud/global/images/debian-12-bookworm-v20261111`;
const KEY = "projects/p/locations/us-west1/keyRings/etcd/cryptoKeys/disks";
const SCOPES = ["logging.write", "monitoring.write"].map((name) => `https://www.googleapis.com/auth/${name}`);

const PATHS = {
  network: NETWORK,
  subnet: SUBNET,
  rule: "projects/p/global/firewalls/vpc-etcd",
  router: `${REGION}/routers/vpc-router`,
  address: `${REGION}/addresses/controller-1`,
  disk: `${ZONE}/disks/controller-1-etcd-data`,
  bootDisk: `${ZONE}/disks/controller-1`,
  vm: `${ZONE}/instances/controller-1`,
};

export function resource(type: string, name: string, inputs: object, outputs: object = {}): StateResource {
  const parent = name.startsWith("controller") ? "ControllerVm" : "Network";
  return {
    urn: `urn:pulumi:dev::p::etcd-on-gce:index:EtcdCluster$etcd-on-gce:index:${parent}$${type}::${name}`,
    type,
    name,
    inputs: { __defaults: [], ...inputs },
    outputs: { ...outputs },
  };
}

const link = (of: keyof typeof PATHS) => ({ selfLink: API + PATHS[of] });

export const STATE = [
  resource(
    "gcp:compute:Network",
    "etcd-network",
    {
      __defaults: ["networkFirewallPolicyEnforcementOrder", "deletionPolicy"],
      name: "vpc",
      autoCreateSubnetworks: false,
      networkFirewallPolicyEnforcementOrder: "AFTER_CLASSIC_FIREWALL",
      deletionPolicy: "DELETE",
    },
    link("network"),
  ),
  resource(
    "gcp:compute:Subnetwork",
    "etcd-network-subnet",
    {
      name: "kubernetes",
      network: API + NETWORK,
      region: "us-west1",
      ipCidrRange: "10.240.0.0/24",
      privateIpGoogleAccess: true,
    },
    link("subnet"),
  ),
  resource(
    "gcp:compute:Firewall",
    "etcd-network-etcd",
    {
      __defaults: ["priority"],
      name: "vpc-etcd",
      project: "p",
      network: API + NETWORK,
      direction: "INGRESS",
      priority: 1000,
      allows: [{ __defaults: [], protocol: "tcp", ports: ["2379", "2380"] }],
      sourceTags: ["controller"],
      targetTags: ["controller"],
    },
    link("rule"),
  ),
  resource(
    "gcp:compute:Router",
    "etcd-network-router",
    { name: "vpc-router", network: API + NETWORK, region: "us-west1" },
    link("router"),
  ),
  resource(
    "gcp:compute:RouterNat",
    "etcd-network-nat",
    {
      __defaults: ["icmpIdleTimeoutSec", "type"],
      name: "vpc-nat",
      router: "vpc-router",
      region: "us-west1",
      natIpAllocateOption: "AUTO_ONLY",
      sourceSubnetworkIpRangesToNat: "LIST_OF_SUBNETWORKS",
      subnetworks: [{ name: API + SUBNET, sourceIpRangesToNats: ["ALL_IP_RANGES"] }],
      icmpIdleTimeoutSec: 30,
      type: "PUBLIC",
    },
    { project: "p", region: "us-west1", router: "vpc-router" },
  ),
  resource(
    "gcp:compute:Address",
    "controller-1-address",
    {
      name: "controller-1",
      region: "us-west1",
      addressType: "INTERNAL",
      address: "10.240.0.11",
      subnetwork: API + SUBNET,
    },
    link("address"),
  ),
  resource(
    "gcp:compute:Disk",
    "controller-1-data",
    {
      __defaults: ["eraseWindowsVssSignature"],
      name: "controller-1-etcd-data",
      zone: "us-west1-b",
      type: "pd-ssd",
      size: 50,
      diskEncryptionKey: { kmsKeySelfLink: KEY },
      labels: { team: "infra" },
      eraseWindowsVssSignature: false,
    },
    link("disk"),
  ),
  resource(
    "gcp:compute:Instance",
    "controller-1",
    {
      name: "controller-1",
      zone: "us-west1-b",
      machineType: "e2-standard-2",
      canIpForward: true,
      deletionProtection: true,
      allowStoppingForUpdate: true,
      tags: ["kubernetes-the-hard-way", "controller"],
      labels: { team: "infra" },
      bootDisk: {
        __defaults: ["autoDelete", "mode"],
        autoDelete: true,
        mode: "READ_WRITE",
        kmsKeySelfLink: KEY,
        initializeParams: { image: "debian-cloud/debian-12", size: 20, type: "pd-balanced" },
      },
      attachedDisks: [{ source: API + PATHS.disk, deviceName: "etcd-data", mode: "READ_WRITE" }],
      networkInterfaces: [{ subnetwork: API + SUBNET, subnetworkProject: "p", networkIp: "10.240.0.11" }],
      serviceAccount: { email: "etcd@p.iam.gserviceaccount.com", scopes: SCOPES },
      shieldedInstanceConfig: { enableSecureBoot: true, enableVtpm: true, enableIntegrityMonitoring: true },
      metadata: { "ssh-keys": "deploy:ssh-ed25519 A", "startup-script": "PRIVATE HOST KEY" },
    },
    { ...link("vm"), bootDisk: { initializeParams: { image: IMAGE } } },
  ),
];

const encrypted = { diskEncryptionKey: { kmsKeyName: `${KEY}/cryptoKeyVersions/3` } };

export const ANSWERS = {
  network: {
    name: "vpc",
    autoCreateSubnetworks: false,
    networkFirewallPolicyEnforcementOrder: "AFTER_CLASSIC_FIREWALL",
    routingConfig: { bgpBestPathSelectionMode: "LEGACY", routingMode: "REGIONAL" },
    subnetworks: [API + SUBNET],
  },
  subnet: {
    name: "kubernetes",
    network: API + NETWORK,
    region: API + REGION,
    ipCidrRange: "10.240.0.0/24",
    gatewayAddress: "10.240.0.1",
    privateIpGoogleAccess: true,
    logConfig: { enable: false },
    purpose: "PRIVATE",
    state: "READY",
  },
  rule: {
    name: "vpc-etcd",
    description: "",
    network: NETWORK,
    direction: "INGRESS",
    priority: 1000,
    disabled: false,
    allowed: [
      { IPProtocol: "tcp", ports: ["2380"] },
      { IPProtocol: "tcp", ports: ["2379"] },
    ],
    sourceTags: ["controller"],
    targetTags: ["controller"],
    logConfig: { enable: false },
  },
  router: {
    name: "vpc-router",
    network: API + NETWORK,
    region: API + REGION,
    encryptedInterconnectRouter: false,
    nats: [
      {
        name: "vpc-nat",
        natIpAllocateOption: "AUTO_ONLY",
        sourceSubnetworkIpRangesToNat: "LIST_OF_SUBNETWORKS",
        subnetworks: [{ name: API + SUBNET, sourceIpRangesToNat: ["ALL_IP_RANGES"] }],
        autoNetworkTier: "PREMIUM",
        effectiveTcpTimeWaitTimeoutSec: 120,
        endpointTypes: ["ENDPOINT_TYPE_VM"],
        type: "PUBLIC",
      },
    ],
  },
  address: {
    name: "controller-1",
    description: "",
    region: API + REGION,
    addressType: "INTERNAL",
    address: "10.240.0.11",
    subnetwork: SUBNET,
    labels: { "goog-pulumi-provisioned": "true" },
    networkTier: "PREMIUM",
    purpose: "GCE_ENDPOINT",
    status: "IN_USE",
  },
  disk: {
    name: "controller-1-etcd-data",
    zone: API + ZONE,
    type: `${ZONE}/diskTypes/pd-ssd`,
    sizeGb: "50",
    physicalBlockSizeBytes: "4096",
    labels: { team: "infra", "goog-pulumi-provisioned": "true" },
    ...encrypted,
  },
  bootDisk: { sourceImage: IMAGE, sizeGb: "20", type: `${API}${ZONE}/diskTypes/pd-balanced`, ...encrypted },
  vm: {
    name: "controller-1",
    zone: API + ZONE,
    status: "RUNNING",
    machineType: "zones/us-west1-b/machineTypes/e2-standard-2",
    canIpForward: true,
    deletionProtection: true,
    tags: { items: ["controller", "kubernetes-the-hard-way"], fingerprint: "x" },
    labels: { team: "infra", "goog-pulumi-provisioned": "true" },
    disks: [
      { boot: true, autoDelete: true, mode: "READ_WRITE", source: API + PATHS.bootDisk, ...encrypted },
      { boot: false, deviceName: "etcd-data", mode: "READ_WRITE", source: PATHS.disk, ...encrypted },
    ],
    networkInterfaces: [
      { name: "nic0", network: API + NETWORK, subnetwork: API + SUBNET, networkIP: "10.240.0.11" },
    ],
    scheduling: { automaticRestart: true, onHostMaintenance: "MIGRATE", preemptible: false },
    serviceAccounts: [{ email: "etcd@p.iam.gserviceaccount.com", scopes: SCOPES.toReversed() }],
    shieldedInstanceConfig: { enableSecureBoot: true, enableVtpm: true, enableIntegrityMonitoring: true },
    metadata: {
      items: [
        { key: "ssh-keys", value: "deploy:ssh-ed25519 A" },
        { key: "startup-script", value: "PRIVATE HOST KEY" },
      ],
    },
  },
};

/** The fields of each answer that were changed by hand. `null` means that the resource was deleted. */
export type Changes = { [Name in keyof typeof PATHS]?: object | null };

export function readerOf(changes: Changes = {}): ReadResource {
  return async (path) => {
    if (path === `${PATHS.vm}/serialPort`) return { kind: "compute#serialPortOutput", contents: "" };
    const name = (Object.keys(PATHS) as (keyof typeof PATHS)[]).find((each) => PATHS[each] === path);
    if (name === undefined || changes[name] === null) return undefined;
    // Google leaves out a field that is not set.
    return JSON.parse(JSON.stringify({ ...ANSWERS[name], ...changes[name] }));
  };
}
