import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

/** PEM texts by the name of a CA generation. */
export type PemByCa = Readonly<Record<string, string>>;

const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
const CURVES = ["prime256v1", "secp384r1", "secp521r1"];

/** The name of a CA generation in the settings and in the output `certificateExpiry`. */
export const caName = (generation: number): string => `ca-${generation}`;

/** Returns why this certificate cannot be the cluster's CA, with the fix, or `undefined` if it can. */
export function caCertificateProblem(pem: string): string | undefined {
  if (pem.includes("PRIVATE KEY-----"))
    return "it contains a private key; set only the certificate here, and the key in caPrivateKeys with --secret";
  if ((pem.match(/-----BEGIN /g) ?? []).length > 1)
    return "it is a chain; set only the CA that signs for etcd, because every certificate issued under a trusted root would have full access to etcd";
  const certificate = parseCertificate(pem);
  if (!certificate) return "write one certificate in PEM format, starting with -----BEGIN CERTIFICATE-----";
  const name = describeCa(pem);
  if (!certificate.ca)
    return `${name} is not a CA certificate; ask for one with the basic constraint CA:TRUE and the key usage keyCertSign`;
  // Despite its name, this property lists the extended key usages. A CA's list limits the certificates that it signs.
  const usages: readonly string[] | undefined = certificate.keyUsage;
  if (usages && ![SERVER_AUTH, CLIENT_AUTH].every((usage) => usages.includes(usage)))
    return `${name} is not allowed to sign for both servers and clients, and each member is both; ask for one with the extended key usages serverAuth and clientAuth, or with none`;
  if (!isSupportedKey(certificate.publicKey))
    return `${name} has an unsupported key; use RSA with at least 2048 bits, or ECDSA with P-256, P-384 or P-521`;
  return undefined;
}

/** Returns why this key cannot sign for the certificate, with the fix, or `undefined` if it can. */
export function caKeyProblem(keyPem: string, certificatePem: string): string | undefined {
  if (keyPem.includes("ENCRYPTED"))
    return "the key is protected by a passphrase; decrypt it with `openssl pkey`, and set it with --secret";
  let key: KeyObject;
  try {
    key = createPrivateKey(keyPem);
  } catch {
    return "write a private key in PEM format";
  }
  // A certificate that does not parse is reported by its own setting.
  if (parseCertificate(certificatePem)?.checkPrivateKey(key) !== false) return undefined;
  return `the key does not match the certificate ${describeCa(certificatePem)}; set the key that belongs to it`;
}

/** The certificate without the comments and line endings of the file that it came from. Anything else is returned as is. */
export function canonicalCertificate(pem: string): string {
  return caCertificateProblem(pem) ? pem : new X509Certificate(pem).toString();
}

/** The key as a single PKCS #8 block. The tls provider reads only the first block, which may be `EC PARAMETERS`. */
export function canonicalKey(pem: string): string {
  return createPrivateKey(pem).export({ type: "pkcs8", format: "pem" }).toString();
}

/** When a certificate becomes valid and when it expires, in RFC 3339. */
export function validityOf(pem: string): { readonly from: string; readonly until: string } {
  const { validFrom, validTo } = new X509Certificate(pem);
  return { from: new Date(validFrom).toISOString(), until: new Date(validTo).toISOString() };
}

/** Identifies a certificate in a message, by its subject and the start of its SHA-256 fingerprint. */
export function describeCa(pem: string): string {
  const { subject = "", fingerprint256 } = new X509Certificate(pem);
  return `${JSON.stringify(subject.replaceAll("\n", ", "))} (SHA-256 ${fingerprint256.slice(0, 23)})`;
}

function parseCertificate(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

/** etcd 3.4.10 is built with Go 1.12, which has no Ed25519 certificates. */
function isSupportedKey({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (type === "rsa") return (details?.modulusLength ?? 0) >= 2048;
  return type === "ec" && CURVES.includes(details?.namedCurve ?? "");
}
