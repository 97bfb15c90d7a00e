import { createPrivateKey, createPublicKey, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";

x509.cryptoProvider.set(webcrypto as Crypto);

/** What the provider calls a key's algorithm, and how Go signs with such a key. ECDSA keys are listed by curve. */
const ALGORITHMS: Readonly<
  Record<string, { name: string; signs: EcdsaParams & Partial<EcKeyImportParams> }>
> = {
  rsa: { name: "RSA", signs: { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" } },
  prime256v1: { name: "ECDSA", signs: { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } },
  secp384r1: { name: "ECDSA", signs: { name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" } },
  secp521r1: { name: "ECDSA", signs: { name: "ECDSA", namedCurve: "P-521", hash: "SHA-512" } },
};

/** A private key in the form that the X.509 library needs for signing. */
export interface SigningKey {
  readonly algorithm: string;
  readonly signs: EcdsaParams;
  readonly keys: CryptoKeyPair;
}

export async function signingKey(pem: string): Promise<SigningKey> {
  const key = createPrivateKey(pem);
  const algorithm = ALGORITHMS[key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType ?? ""];
  if (!algorithm) throw new Error(`the lab cannot sign with a key of type ${key.asymmetricKeyType}`);
  const { name, signs } = algorithm;
  const importKey = (form: "pkcs8" | "spki", der: Buffer<ArrayBuffer>, use: "sign" | "verify") =>
    webcrypto.subtle.importKey(form, der, signs as EcKeyImportParams, true, [use]);
  const keys = {
    privateKey: await importKey("pkcs8", key.export({ type: "pkcs8", format: "der" }), "sign"),
    publicKey: await importKey(
      "spki",
      createPublicKey(key).export({ type: "spki", format: "der" }),
      "verify",
    ),
  };
  return { algorithm: name, signs, keys: keys as CryptoKeyPair };
}

/** In the order in which Go encodes them. */
const SUBJECT: Readonly<Record<string, string>> = {
  country: "C",
  organization: "O",
  organizationalUnit: "OU",
  locality: "L",
  province: "ST",
  commonName: "CN",
};

/** The provider's `subject` as a distinguished name. */
export function nameOf(subject: Readonly<Record<string, string>>): x509.JsonName {
  known(Object.keys(subject), SUBJECT);
  return Object.entries(SUBJECT).flatMap(([property, attribute]) => {
    const value = subject[property];
    return value ? [{ [attribute]: [value] }] : [];
  });
}

const { KeyUsageFlags } = x509;
const USES: Readonly<Record<string, number | string>> = {
  digital_signature: KeyUsageFlags.digitalSignature,
  key_encipherment: KeyUsageFlags.keyEncipherment,
  cert_signing: KeyUsageFlags.keyCertSign,
  crl_signing: KeyUsageFlags.cRLSign,
  server_auth: "1.3.6.1.5.5.7.3.1",
  client_auth: "1.3.6.1.5.5.7.3.2",
};

/** The provider's `allowedUses`. */
export function usesOf(allowed: readonly string[]): x509.Extension[] {
  known(allowed, USES);
  const uses = allowed.map((use) => USES[use]);
  const extended = uses.filter((use) => typeof use === "string");
  const flags = uses.reduce<number>((sum, use) => (typeof use === "number" ? sum | use : sum), 0);
  return [
    new x509.KeyUsagesExtension(flags, true),
    ...(extended.length > 0 ? [new x509.ExtendedKeyUsageExtension(extended)] : []),
  ];
}

function known(given: readonly string[], table: Readonly<Record<string, unknown>>): void {
  const unknown = given.find((name) => !(name in table));
  if (unknown)
    throw new Error(`the lab does not support ${unknown} in certificates; add it to lab/plugins/tls/x509.ts`);
}
