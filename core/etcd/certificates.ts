import { addressAt, parseCidr, parseIpv4 } from "../cidr.ts";
import type { Controller } from "./topology.ts";

/** Subject alternative names of a certificate. */
export interface Sans {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
}

/** Subject fields as Kubernetes The Hard Way writes them. */
const PLACE = { country: "US", locality: "Portland", province: "Oregon" } as const;

/** Subject of every CA generation. etcd matches issuers by key identifier, so generations may share it. */
export const CA_SUBJECT = {
  commonName: "Kubernetes",
  organization: "Kubernetes",
  organizationalUnit: "CA",
  ...PLACE,
} as const;

/** The common name in members' certificates. With `peerMembersOnly`, peers accept no other. */
export const MEMBER_NAME = "etcd-member";

/** A leaf certificate's common name and allowed uses, as the tls provider names them. */
export interface LeafRole {
  readonly commonName: string;
  readonly uses: readonly string[];
}

/** etcd's client listener needs both uses: its gRPC gateway dials itself with the same certificate. */
const SERVER_USES = ["digital_signature", "key_encipherment", "server_auth", "client_auth"];

export const LEAF_ROLES = {
  member: { commonName: MEMBER_NAME, uses: SERVER_USES },
  /** The API servers' serving certificate. */
  kubernetes: { commonName: "kubernetes", uses: SERVER_USES },
  /** The API servers' client certificate for etcd. */
  client: { commonName: "kube-apiserver-etcd-client", uses: ["digital_signature", "client_auth"] },
} as const satisfies Record<string, LeafRole>;

/** Subject of a leaf certificate. */
export function leafSubject(commonName: string) {
  return {
    commonName,
    organization: "Kubernetes",
    organizationalUnit: "Kubernetes The Hard Way",
    ...PLACE,
  };
}

/** The allowed uses of a CA, as the tls provider names them. */
export const CA_USES = [
  "cert_signing",
  "crl_signing",
  "key_encipherment",
  "server_auth",
  "client_auth",
] as const;

/** Names of the in-cluster API service, as Kubernetes The Hard Way lists them. */
const KUBERNETES_NAMES = [
  "kubernetes",
  "kubernetes.default",
  "kubernetes.default.svc",
  "kubernetes.default.svc.cluster",
  "kubernetes.svc.cluster.local",
] as const;

/**
 * The names in one member's certificate. etcd checks a peer's source address against them.
 *
 * @param memberDnsNames the setting of that name.
 */
export function memberSans(
  { name, ip, index }: Pick<Controller, "name" | "ip" | "index">,
  memberDnsNames: readonly string[] = [],
): Sans {
  const extra = memberDnsNames.map((pattern) => memberDnsName(pattern, index));
  return { dnsNames: unique([name, "localhost", ...extra]), ipAddresses: [ip, "127.0.0.1"] };
}

/** An entry of `memberDnsNames` as it applies to the controller with this index. */
export function memberDnsName(pattern: string, index: number): string {
  return pattern.replaceAll("%d", String(index));
}

/**
 * A name that never resolves, so that the client certificate cannot be used as a peer certificate. etcd accepts a peer
 * certificate without SANs from any address, but one with SANs only from the addresses that they match.
 */
export const CLIENT_SANS: Sans = {
  dnsNames: [`${LEAF_ROLES.client.commonName}.invalid`],
  ipAddresses: [],
};

/** Names of the `kubernetes` certificate that the API servers serve and authenticate to etcd with. */
export function kubernetesSans(
  controllers: readonly Pick<Controller, "ip">[],
  serviceCidr: string,
  extraSans: readonly string[],
): Sans {
  const service = parseCidr(serviceCidr);
  if (!service) throw new Error(`serviceCidr: got ${JSON.stringify(serviceCidr)}; write an IPv4 range`);
  const isAddress = (san: string) => parseIpv4(san) !== undefined;
  return {
    dnsNames: unique([...KUBERNETES_NAMES, ...extraSans.filter((san) => !isAddress(san))]),
    ipAddresses: unique([
      addressAt(service, 1),
      ...controllers.map((c) => c.ip),
      "127.0.0.1",
      ...extraSans.filter(isAddress),
    ]),
  };
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)];
}
