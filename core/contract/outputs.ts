import { parseMemberList } from "./memberList.ts";

/** The version of the outputs contract. Increase it when an output is removed or changes its meaning. */
export const CONTRACT_VERSION = 1;

/** One member, as the control-plane stack sees it. */
export interface MemberOutput {
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** The stack's outputs: everything that a control-plane stack needs, and nothing else. */
export interface ClusterOutputs {
  readonly contractVersion: number;
  /** As `etcdctl member list` prints it. */
  readonly memberList: string;
  readonly members: readonly MemberOutput[];
  /** Client URLs, in order of the controllers. */
  readonly endpoints: readonly string[];
  readonly clusterToken: string;
  readonly etcdVersion: string;
  /** Every trusted CA certificate, PEM, concatenated. */
  readonly caCertPem: string;
  /** The API servers' serving certificate. etcd also accepts it as a client certificate. */
  readonly kubernetesCertPem: string;
  /** Secret. */
  readonly kubernetesKeyPem: string;
  /** The API servers' client certificate for etcd. It cannot be used as a server or peer certificate. */
  readonly etcdClientCertPem: string;
  /** Secret. */
  readonly etcdClientKeyPem: string;
  /** RFC 3339 times, by certificate: `ca-1`, `kubernetes`, `controller-0`… */
  readonly certificateExpiry: Readonly<Record<string, string>>;
  readonly networkSelfLink: string;
  readonly subnetSelfLink: string;
}

/** The contract's outputs that hold no private key. */
export type PublicOutputs = Omit<ClusterOutputs, "kubernetesKeyPem" | "etcdClientKeyPem">;

/** SSH access to one controller, in the shape of a remote Command's `connection`. */
export interface SshAccess {
  /** `controller-0`… */
  readonly name: string;
  readonly connection: SshEndpoint & { readonly proxy?: SshEndpoint };
  /** With `sshReach` iap: the VM, for `gcloud compute start-iap-tunnel` where the address cannot be reached. */
  readonly iap?: { readonly name: string; readonly zone: string; readonly project: string };
}

/** How to connect to a controller by SSH. */
export interface SshEndpoint {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly privateKey: string;
  /** In OpenSSH's form, `ssh-ed25519 AAAA…`. */
  readonly hostKey: string;
}

/** Outputs that are not part of the contract. */
export interface OtherOutputs {
  /** For the stack's own next `up`: the declared settings, without secrets. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** For the stack's own next `up`: a hash of the properties of each controller's VM and data disk. */
  readonly vmFingerprints: Readonly<Record<string, string>>;
  /** For the stack's own next `up`, which refuses to replace a data disk without `acceptDataLoss`. */
  readonly dataDisks: Readonly<
    Record<string, { zone: string; type: string; sizeGb: number; kmsKey: string }>
  >;
  /** For the stack's own next `up`: each VM as Pulumi left it, to tell a manual change from a transform. */
  readonly appliedVms: Readonly<Record<string, { instanceId: string; project: string; hardware: string }>>;
  /** For the stack's own next `up`: the VM that each member was healthy on, its host key, and its last `bootstrap`. */
  readonly convergedMembers?: Readonly<Record<string, { bootstrapRun: string }>> | undefined;
  /** For the stack's own next `up`, which refuses a component that was renamed without an alias. */
  readonly clusterUrn: string;
  /** For the stack's own next `up`: how many times the cluster was recreated after losing every disk. */
  readonly generation: number;
  /** For the stack's own next `up`: the backups that were restored onto these disks, oldest first. */
  readonly restoredBackups?: readonly string[] | undefined;
  /** For the stack's own next `up` and for the tool, which warn if they are older: the release of this program. */
  readonly programRelease?: string | undefined;
  /** When the API servers' previous certificates expire, by name. Empty until an `up` has replaced one. */
  readonly replacedCertificateExpiry?: Readonly<Record<string, string>> | undefined;
  /** For the stack's own next `up` and for the tool: the same times for each CA that has signed a previous certificate. */
  readonly replacedExpiryByCa?: Readonly<Record<string, Readonly<Record<string, string>>>> | undefined;
  /** Reserved public addresses in order of the controllers; none unless `sshReach` is external. */
  readonly externalAddresses: readonly string[];
  /** Prometheus targets (`ADDRESS:2381`) in order of the controllers. Only with `metricsSourceRanges`. */
  readonly metricsTargets?: readonly string[];
  /** The active CA's key, only with `exportCaKey`. Secret. */
  readonly caKeyPem?: string;
  /** In order of the controllers, only with `exportSshAccess`. Secret. */
  readonly sshAccess?: readonly SshAccess[];
}

/** Converts a member list to the `members` output. The status is left out, because a listed member can restart. */
export function memberOutputs(memberList: string): MemberOutput[] {
  return parseMemberList(memberList).map(({ status: _status, ...member }) => member);
}

const SHAPES: Readonly<Record<keyof ClusterOutputs, (value: unknown) => boolean>> = {
  contractVersion: (v) => v === CONTRACT_VERSION,
  memberList: isText,
  members: (v) => Array.isArray(v) && v.length > 0 && v.every(isMember),
  endpoints: (v) => isUrlList(v) && v.length > 0,
  clusterToken: isText,
  etcdVersion: isText,
  caCertPem: (v) => isPem(v, /^CERTIFICATE$/),
  kubernetesCertPem: (v) => isPem(v, /^CERTIFICATE$/),
  kubernetesKeyPem: (v) => isPem(v, /^((EC|RSA) )?PRIVATE KEY$/),
  etcdClientCertPem: (v) => isPem(v, /^CERTIFICATE$/),
  etcdClientKeyPem: (v) => isPem(v, /^((EC|RSA) )?PRIVATE KEY$/),
  certificateExpiry: (v) => isObject(v) && Object.keys(v).length > 0 && Object.values(v).every(isTime),
  networkSelfLink: isText,
  subnetSelfLink: isText,
};

/** The names of the contract's outputs. */
export const CONTRACT_OUTPUTS: readonly string[] = Object.keys(SHAPES);

const ALLOW_DECRYPTION =
  "use the etcd stack's passphrase, or get permission to decrypt with its KMS key: docs/operate/control-plane.md";

/** @throws Error unless the stack's `contractVersion` is the one that this release reads. */
export function requireContractVersion(version: unknown): void {
  if (version === CONTRACT_VERSION) return;
  // Outputs that are exported under a name are a single secret, so Pulumi leaves out all of them or none.
  if (version === undefined)
    throw new Error(
      "contractVersion: got undefined; no outputs of an etcd cluster were found. Check the names of the stack and the " +
        `cluster, and that \`pulumi up\` has succeeded there. If Pulumi could not decrypt them, ${ALLOW_DECRYPTION}`,
    );
  throw new Error(
    `contractVersion: got ${JSON.stringify(version)}; this reader supports only ${CONTRACT_VERSION}. ` +
      "Use the reader from the same release as the etcd stack, or run `pulumi up` on the etcd stack.",
  );
}

/**
 * Validates outputs that were read from another stack.
 *
 * @throws Error naming every output that is missing or malformed. It shows no output's value, because some are private
 *   keys.
 */
export function validateOutputs(raw: Readonly<Record<string, unknown>>): ClusterOutputs {
  requireContractVersion(raw.contractVersion);
  requireDecrypted(raw, ["kubernetesKeyPem", "etcdClientKeyPem"]);
  const bad = Object.entries(SHAPES).filter(([name, isGood]) => !isGood(raw[name]));
  if (bad.length > 0) {
    const names = bad.map(([name]) => `${name} (${raw[name] === undefined ? "missing" : "wrong shape"})`);
    throw notUsable(names.join(", "));
  }
  return raw as unknown as ClusterOutputs;
}

/** Copies each output by name, because a stack exports more than the contract, and a later output may hold a key. */
export function publicOutputsOf(outputs: ClusterOutputs): PublicOutputs {
  return {
    contractVersion: outputs.contractVersion,
    memberList: outputs.memberList,
    members: outputs.members,
    endpoints: outputs.endpoints,
    clusterToken: outputs.clusterToken,
    etcdVersion: outputs.etcdVersion,
    caCertPem: outputs.caCertPem,
    kubernetesCertPem: outputs.kubernetesCertPem,
    etcdClientCertPem: outputs.etcdClientCertPem,
    certificateExpiry: outputs.certificateExpiry,
    networkSelfLink: outputs.networkSelfLink,
    subnetSelfLink: outputs.subnetSelfLink,
  };
}

/**
 * Returns the controllers' SSH access from outputs that were read from another stack.
 *
 * @throws Error if the etcd stack does not export it. The message never shows the value, which contains a private key.
 */
export function validateSshAccess(raw: Readonly<Record<string, unknown>>): SshAccess[] {
  requireDecrypted(raw, ["sshAccess"]);
  const { sshAccess } = raw;
  if (sshAccess === undefined) {
    throw new Error(
      "etcd stack outputs have no sshAccess; set exportSshAccess to true on the etcd stack and run `pulumi up` there",
    );
  }
  if (!Array.isArray(sshAccess) || sshAccess.length === 0 || !sshAccess.every(isSshAccess)) {
    throw notUsable("sshAccess (wrong shape)");
  }
  return sshAccess;
}

/** Pulumi does not fail on another stack's secret that it cannot decrypt, but puts an empty object in its place. */
function requireDecrypted(raw: Readonly<Record<string, unknown>>, secrets: readonly string[]): void {
  const isLeftOut = (value: unknown) => isObject(value) && Object.keys(value).length === 0;
  const names = secrets.filter((name) => isLeftOut(raw[name]));
  if (names.length === 0) return;
  throw new Error(
    `etcd stack outputs not usable: Pulumi could not decrypt ${names.join(", ")}; ${ALLOW_DECRYPTION}`,
  );
}

function notUsable(what: string): Error {
  return new Error(
    `etcd stack outputs not usable: ${what}; run \`pulumi up\` on the etcd stack and read it again`,
  );
}

function isSshAccess(value: unknown): value is SshAccess {
  if (!isObject(value) || !isText(value.name) || !isSshEndpoint(value.connection)) return false;
  const { proxy } = value.connection;
  return (proxy === undefined || isSshEndpoint(proxy)) && (value.iap === undefined || isIapTarget(value.iap));
}

function isIapTarget(value: unknown): boolean {
  return isObject(value) && ["name", "zone", "project"].every((field) => isText(value[field]));
}

function isSshEndpoint(value: unknown): value is Record<string, unknown> {
  if (!isObject(value) || typeof value.port !== "number") return false;
  return ["host", "user", "privateKey", "hostKey"].every((field) => isText(value[field]));
}

function isText(value: unknown): boolean {
  return typeof value === "string" && value !== "";
}

function isPem(value: unknown, label: RegExp): boolean {
  return typeof value === "string" && label.test(/^-----BEGIN ([A-Z ]+)-----\n/.exec(value)?.[1] ?? "");
}

/** RFC 3339, as the tls provider writes it. */
function isTime(value: unknown): boolean {
  return typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value));
}

function isUrlList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((url) => typeof url === "string" && /^https:\/\/\S+$/.test(url));
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isMember(value: unknown): boolean {
  return (
    isObject(value) &&
    isText(value.id) &&
    typeof value.name === "string" &&
    isUrlList(value.peerUrls) &&
    isUrlList(value.clientUrls) &&
    typeof value.isLearner === "boolean"
  );
}
