import { X509Certificate } from "node:crypto";
import { createRequire } from "node:module";
import type { GeneralName } from "@peculiar/asn1-x509";
import { containsRange } from "../cidr.ts";
import type { Sans } from "./certificates.ts";

/** The DER tag of an object identifier. */
const OID_TAG = 0x06;

/** The extensions that Go accepts as critical, such as the key usage (15) and the basic constraints (19). */
const MAY_BE_CRITICAL = [15, 17, 19, 30, 31, 32, 33, 36, 37, 54].map((number) => `2.5.29.${number}`);

/**
 * Returns why etcd would reject this CA or the members' certificates below it, with the fix, or `undefined`. These are
 * rules of Go's crypto/x509 that Node.js neither applies nor exposes.
 *
 * @param members the names in each member's certificate.
 */
export function whyEtcdRejects(caPem: string, members: readonly Sans[]): string | undefined {
  // Loaded here, so that runs without a supplied CA do not pay for it.
  const require = createRequire(import.meta.url);
  const { AsnConvert } = require("@peculiar/asn1-schema") as typeof import("@peculiar/asn1-schema");
  const x509 = require("@peculiar/asn1-x509") as typeof import("@peculiar/asn1-x509");
  const ca = new X509Certificate(caPem);
  const { subjectPublicKeyInfo, extensions } = AsnConvert.parse(ca.raw, x509.Certificate).tbsCertificate;

  if (ca.serialNumber.startsWith("-"))
    return "its serial number is negative, which current etcd releases reject; ask for a CA with a positive one";

  const critical = extensions?.find(({ extnID, critical }) => critical && !MAY_BE_CRITICAL.includes(extnID));
  if (critical)
    return `it marks the extension ${critical.extnID} as critical, which etcd rejects; ask for a CA in which that extension is not critical`;

  const [curveTag] = new Uint8Array(subjectPublicKeyInfo.algorithm.parameters ?? new ArrayBuffer(0));
  if (ca.publicKey.asymmetricKeyType === "ec" && curveTag !== OID_TAG)
    return "its key spells out the curve's parameters, which etcd cannot read; ask for a CA whose key names its curve, as with openssl's `-pkeyopt ec_param_enc:named_curve`";

  const extension = extensions?.find(({ extnID }) => extnID === x509.id_ce_nameConstraints);
  if (!extension) return undefined;
  const { permittedSubtrees, excludedSubtrees } = AsnConvert.parse(extension.extnValue, x509.NameConstraints);
  const [permitted = [], excluded = []] = [permittedSubtrees, excludedSubtrees].map((subtrees) =>
    Array.from(subtrees ?? [], ({ base }) => base),
  );
  const forbidden = new Set(members.flatMap((sans) => forbiddenNames(sans, permitted, excluded)));
  if (forbidden.size === 0) return undefined;
  return `its name constraints do not allow these names in the members' certificates: ${[...forbidden].join(", ")}; ask for a CA without name constraints`;
}

/** A list of permitted names restricts only the kinds of name that it has entries for. */
function forbiddenNames(sans: Sans, permitted: GeneralName[], excluded: GeneralName[]): string[] {
  const kinds = [
    [sans.dnsNames, "dNSName", isInDomain],
    [
      sans.ipAddresses,
      "iPAddress",
      (address: string, range: string) => containsRange(range, `${address}/32`),
    ],
  ] as const;
  return kinds.flatMap(([names, kind, matches]) => {
    const allowed = permitted.flatMap((constraint) => constraint[kind] ?? []);
    const denied = excluded.flatMap((constraint) => constraint[kind] ?? []);
    return names.filter(
      (name) =>
        denied.some((constraint) => matches(name, constraint)) ||
        (allowed.length > 0 && !allowed.some((constraint) => matches(name, constraint))),
    );
  });
}

/** A domain with a leading dot matches only its subdomains, and an empty one matches every name. */
function isInDomain(name: string, domain: string): boolean {
  const suffix = domain === "" || domain.startsWith(".") ? domain : `.${domain}`;
  return (domain.startsWith(".") ? name : `.${name}`).toLowerCase().endsWith(suffix.toLowerCase());
}
