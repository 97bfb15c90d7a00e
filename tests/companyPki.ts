import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

// A company's PKI, made with openssl: a root, and the intermediates and leaves below it.

/** A certificate and its private key, both in PEM format. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** How a certificate differs from a P-256 intermediate CA that is valid for ten years. */
export interface IssueOptions {
  readonly name?: string;
  /** If set, the certificate expired yesterday. */
  readonly expired?: boolean;
  /** Fixed dates, in openssl's format: YYMMDDHHMMSSZ. */
  readonly validity?: readonly [from: string, until: string];
  readonly keyType?: keyof typeof KEY_TYPES;
  /** Lines of openssl's configuration. */
  readonly extensions?: readonly string[];
}

// LibreSSL, which is macOS's openssl, writes explicit parameters unless it is told otherwise.
const ecKey = (curve: string, encoding = "named_curve") =>
  `ec -pkeyopt ec_paramgen_curve:${curve} -pkeyopt ec_param_enc:${encoding}`.split(" ");

const KEY_TYPES = {
  "P-224": ecKey("P-224"),
  "P-256": ecKey("P-256"),
  "P-256 with explicit parameters": ecKey("P-256", "explicit"),
  "P-384": ecKey("P-384"),
  "RSA-1024": ["rsa:1024"],
  "RSA-2048": ["rsa:2048"],
  Ed25519: ["ed25519"],
};

export const CA_EXTENSIONS = ["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign,cRLSign"];

/** For a certificate that works as a client, and as a server on the loopback address. */
export const LEAF_EXTENSIONS = ["extendedKeyUsage=serverAuth,clientAuth", "subjectAltName=IP:127.0.0.1"];

const DAY_MS = 86_400_000;

// Certificates are signed with `openssl ca`, because `openssl x509` cannot backdate them in OpenSSL 3.0, and refuses
// a negative `-days` in later versions. The options are those that LibreSSL has too.
const CA_CONFIG = `
[ca]
default_ca = company
[company]
database = index
new_certs_dir = .
serial = serial
default_md = sha256
policy = subject
[subject]
organizationName = supplied
commonName = supplied
`;

export function makeRoot(): KeyPair {
  return issue(undefined, { name: "Example Root" });
}

/** Makes a key and a certificate for it. Without an issuer, the certificate is self-signed. */
export function issue(issuer: KeyPair | undefined, options: IssueOptions = {}): KeyPair {
  const {
    name = "Example etcd CA",
    expired = false,
    keyType = "P-256",
    extensions = CA_EXTENSIONS,
  } = options;
  const dir = mkdtempSync(join(tmpdir(), "company-pki-"));
  const openssl = (...args: string[]) =>
    execFileSync("openssl", args, { cwd: dir, stdio: "pipe" }).toString();
  try {
    writeFileSync(join(dir, "config"), CA_CONFIG);
    writeFileSync(join(dir, "index"), "");
    writeFileSync(join(dir, "extensions"), extensions.join("\n"));
    if (issuer) writeFileSync(join(dir, "issuer"), issuer.cert + issuer.key);
    const subject = ["-subj", `/O=Example/CN=${name}`];
    openssl("req", "-newkey", ...KEY_TYPES[keyType], "-nodes", "-keyout", "key", "-out", "csr", ...subject);
    const files = ["-config", "config", "-in", "csr", "-extfile", "extensions"];
    const signer = issuer ? ["-cert", "issuer", "-keyfile", "issuer"] : ["-selfsign", "-keyfile", "key"];
    const dates = expired ? ([daysAgo(2), daysAgo(1)] as const) : options.validity;
    const validity = dates ? ["-startdate", dates[0], "-enddate", dates[1]] : ["-days", "3650"];
    const cert = openssl("ca", "-batch", "-create_serial", "-notext", ...files, ...signer, ...validity);
    return { cert, key: readFileSync(join(dir, "key"), "utf8") };
  } finally {
    rmSync(dir, { recursive: true });
  }
}

/** A time in the past, in openssl's format: YYMMDDHHMMSSZ. */
function daysAgo(days: number): string {
  return new Date(Date.now() - days * DAY_MS)
    .toISOString()
    .slice(2)
    .replace(/[-:T]|\.\d+/g, "");
}

/** The settings that supply these CAs, as Pulumi passes them to a program. */
export function ownCaSettings(cas: Readonly<Record<string, KeyPair>>) {
  const of = (part: keyof KeyPair) =>
    JSON.stringify(Object.fromEntries(Object.entries(cas).map(([name, ca]) => [name, ca[part]])));
  return { caCertificates: of("cert"), caPrivateKeys: of("key") };
}
