import { createHash, createPrivateKey, randomBytes, X509Certificate } from "node:crypto";
import * as x509 from "@peculiar/x509";
import type { PropertyMap } from "../framework/index.ts";
import type { Kind } from "./kind.ts";
import { nameOf, type SigningKey, signingKey, usesOf } from "./x509.ts";

const HOUR_MS = 3_600_000;

/** The inputs that both kinds of certificate share. */
interface CertificateInputs {
  readonly allowedUses: readonly string[];
  readonly validityPeriodHours: number;
  readonly earlyRenewalHours?: number;
  readonly isCaCertificate?: boolean;
  readonly setSubjectKeyId?: boolean;
}
const PROPERTIES = [
  "allowedUses",
  "validityPeriodHours",
  "earlyRenewalHours",
  "isCaCertificate",
  "setSubjectKeyId",
];
const DEFAULTS = { earlyRenewalHours: 0, isCaCertificate: false, setSubjectKeyId: false };

/** A self-signed certificate, used for the CA. */
export const selfSignedCert: Kind = {
  type: "tls:index/selfSignedCert:SelfSignedCert",
  properties: [...PROPERTIES, "privateKeyPem", "subject", "setAuthorityKeyId"],
  defaults: { ...DEFAULTS, setAuthorityKeyId: false },
  async make(
    inputs: CertificateInputs & {
      readonly privateKeyPem: string;
      readonly subject: Record<string, string>;
      readonly setAuthorityKeyId?: boolean;
    },
  ) {
    const key = await signingKey(inputs.privateKeyPem);
    const { publicKey } = key.keys;
    const name = nameOf(inputs.subject);
    const authority = inputs.setAuthorityKeyId
      ? [await x509.AuthorityKeyIdentifierExtension.create(publicKey)]
      : [];
    const { id, outputs } = await issue(key, inputs, {
      subject: name,
      issuer: name,
      publicKey,
      extensions: authority,
    });
    return { id, outputs: { ...outputs, keyAlgorithm: key.algorithm } };
  },
};

/** A certificate signing request. */
export const certRequest: Kind = {
  type: "tls:index/certRequest:CertRequest",
  properties: ["privateKeyPem", "subject", "dnsNames", "ipAddresses"],
  async make({
    privateKeyPem,
    subject,
    dnsNames = [],
    ipAddresses = [],
  }: {
    readonly privateKeyPem: string;
    readonly subject: Record<string, string>;
    readonly dnsNames?: readonly string[];
    readonly ipAddresses?: readonly string[];
  }) {
    const { algorithm, signs, keys } = await signingKey(privateKeyPem);
    const names: x509.JsonGeneralName[] = [
      ...dnsNames.map((value) => ({ type: "dns" as const, value })),
      ...ipAddresses.map((value) => ({ type: "ip" as const, value })),
    ];
    const request = await x509.Pkcs10CertificateRequestGenerator.create({
      name: nameOf(subject),
      keys,
      signingAlgorithm: signs,
      extensions: names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : [],
    });
    const id = createHash("sha1").update(Buffer.from(request.rawData)).digest("hex");
    return { id, outputs: { keyAlgorithm: algorithm, certRequestPem: pemOf(request) } };
  },
};

/** A certificate signed by a CA. */
export const locallySignedCert: Kind = {
  type: "tls:index/locallySignedCert:LocallySignedCert",
  properties: [...PROPERTIES, "certRequestPem", "caCertPem", "caPrivateKeyPem"],
  defaults: DEFAULTS,
  async make(
    inputs: CertificateInputs & {
      readonly certRequestPem: string;
      readonly caCertPem: string;
      readonly caPrivateKeyPem: string;
    },
  ) {
    if (!new X509Certificate(inputs.caCertPem).checkPrivateKey(createPrivateKey(inputs.caPrivateKeyPem))) {
      throw new Error(
        "Failed to create certificate: x509: provided PrivateKey doesn't match parent's PublicKey",
      );
    }
    const key = await signingKey(inputs.caPrivateKeyPem);
    const request = new x509.Pkcs10CertificateRequest(inputs.certRequestPem);
    const issuer = new x509.X509Certificate(inputs.caCertPem);
    const issuerKey = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
    const names = request.extensions.filter(
      (extension) => extension instanceof x509.SubjectAlternativeNameExtension,
    );
    const { id, outputs } = await issue(key, inputs, {
      subject: request.subjectName.toJSON(),
      // Go compares names byte for byte, so the string types of a CA that another tool has made must be kept.
      issuer: issuer.subjectName,
      publicKey: await request.publicKey.export(),
      extensions: [...(issuerKey ? [new x509.AuthorityKeyIdentifierExtension(issuerKey)] : []), ...names],
    });
    return { id, outputs: { ...outputs, caKeyAlgorithm: key.algorithm } };
  },
};

/** Issues a certificate; as in the official plugin, its ID is the serial number in decimal. */
async function issue(
  { signs, keys }: SigningKey,
  {
    allowedUses,
    validityPeriodHours,
    earlyRenewalHours = 0,
    isCaCertificate = false,
    setSubjectKeyId = false,
  }: CertificateInputs,
  from: {
    readonly subject: x509.JsonName;
    readonly issuer: x509.JsonName | x509.Name;
    readonly publicKey: CryptoKey;
    readonly extensions: readonly x509.Extension[];
  },
): Promise<{ id: string; outputs: PropertyMap }> {
  const serialNumber = `4${randomBytes(16).toString("hex").slice(1)}`;
  const notBefore = new Date();
  const notAfter = new Date(notBefore.getTime() + validityPeriodHours * HOUR_MS);
  const certificate = await x509.X509CertificateGenerator.create({
    ...from,
    serialNumber,
    notBefore,
    notAfter,
    signingKey: keys.privateKey,
    signingAlgorithm: signs,
    extensions: [
      ...usesOf(allowedUses),
      new x509.BasicConstraintsExtension(isCaCertificate, undefined, true),
      // A CA certificate always has a subject key ID.
      ...(isCaCertificate || setSubjectKeyId
        ? [await x509.SubjectKeyIdentifierExtension.create(from.publicKey)]
        : []),
      ...from.extensions,
    ],
  });
  return {
    id: BigInt(`0x${serialNumber}`).toString(),
    outputs: {
      certPem: pemOf(certificate),
      validityStartTime: notBefore.toISOString(),
      validityEndTime: notAfter.toISOString(),
      readyForRenewal: earlyRenewalHours >= validityPeriodHours,
    },
  };
}

function pemOf(data: x509.X509Certificate | x509.Pkcs10CertificateRequest): string {
  return `${data.toString("pem").trim()}\n`;
}
