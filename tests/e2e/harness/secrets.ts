import { readdirSync, readFileSync } from "node:fs";
import { constants, gunzipSync } from "node:zlib";

/** How each format of private key begins, in hexadecimal. Certificates and public keys contain none of these. */
const KEY_FORMATS: Readonly<Record<string, RegExp>> = {
  OpenSSH: new RegExp(Buffer.from("openssh-key-v1\0").toString("hex")),
  // Version 0, followed by the identifier of ECDSA, RSA or Ed25519.
  "PKCS#8": /02010030..06(072a8648ce3d0201|092a864886f70d010101|032b6570)/,
  // Version 1, followed by the private number for P-224, P-256, P-384 or P-521, and the curve's identifier.
  SEC1: /02010104(1c.{56}|20.{64}|30.{96}|42.{132})a0..06/,
  // Version 0, followed by a modulus of 2048, 3072 or 4096 bits.
  "PKCS#1": /0201000282(0101|0181|0201)00/,
};
/** Base64 that may be wrapped over several lines, and is long enough to hold a password. */
const BASE64 = /[A-Za-z0-9+/]{12,}(?:\s*\n\s*[A-Za-z0-9+/]+)*/g;
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b, 0x08]);

/** The text that would reveal a private key. */
export interface KeyLines {
  /** The secret lines of every private key. Any one of them counts as a leak. */
  readonly lines: readonly string[];
  /** The number of keys, counting each format separately. */
  readonly keys: number;
}

/**
 * Returns the secret lines of every private key in a text. A private key file also contains the public key. Lines with
 * only that part are skipped, because they appear in the certificate or public key too.
 *
 * @throws Error if a key has no line left to search for.
 */
export function keyLines(plainState: string): KeyLines {
  const text = plainState.replace(/\\+n/g, "\n");
  const blocks = text.match(/-----BEGIN ([A-Z ]+)-----\n[\s\S]+?-----END \1-----/g) ?? [];
  const isPrivate = (block: string) => /^-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(block);
  const published = [
    ...blocks.filter((block) => !isPrivate(block)).map((block) => bodyOf(block).join("")),
    ...(text.match(/(ssh-ed25519|ecdsa-sha2-\S+|ssh-rsa) [A-Za-z0-9+/=]+/g) ?? []),
  ].join("\n");
  const secret = blocks.filter(isPrivate).map((block) => {
    // The first line of an OpenSSH key is the same for all keys without a passphrase.
    const lines = bodyOf(block).filter(
      (line) => line.length >= 24 && !line.startsWith("b3BlbnNzaC1rZXktdjE") && !published.includes(line),
    );
    if (lines.length === 0) throw new Error("a private key has no line to search for");
    return lines;
  });
  return { lines: [...new Set(secret.flat())], keys: new Set(secret.map((lines) => lines.join())).size };
}

function bodyOf(block: string): string[] {
  return block.split("\n").filter((line) => /^[A-Za-z0-9+/=]+$/.test(line));
}

/** Returns the secrets that appear in the text, verbatim or encoded. */
export function leaks(secrets: readonly string[], text: string): string[] {
  if (secrets.length === 0) return [];
  const layers = decodings(Buffer.from(text));
  return secrets.filter((secret) => layers.some((layer) => layer.includes(secret)));
}

/** Returns the format of a private key in the text. It needs neither the key's PEM header nor a list of known keys. */
export function privateKeyIn(text: string): string | undefined {
  const layers = decodings(Buffer.from(text)).map((layer) => layer.toString("hex"));
  return Object.entries(KEY_FORMATS).find(([, start]) => layers.some((hex) => start.test(hex)))?.[0];
}

/** Decompresses the gzip stream that starts within the bytes, even if it is cut off. */
export function gunzipped(bytes: Buffer): Buffer | undefined {
  const start = bytes.indexOf(GZIP_MAGIC);
  try {
    return start < 0 ? undefined : gunzipSync(bytes.subarray(start), { finishFlush: constants.Z_SYNC_FLUSH });
  } catch {
    // Random bytes sometimes look like the start of a stream.
    return undefined;
  }
}

/** Returns the bytes, and everything that base64 and gzip hide in them, however deeply they are nested. */
function decodings(bytes: Buffer): Buffer[] {
  const runs = bytes.toString("latin1").replace(/\\+n/g, "\n").match(BASE64) ?? [];
  const decoded = runs.flatMap((run) => {
    const letters = run.replace(/\s/g, "");
    // A word before the encoded text can be part of the same run, so try each position in a group of four letters.
    return [0, 1, 2, 3].map((skipped) => Buffer.from(letters.slice(skipped), "base64"));
  });
  return [bytes, ...decoded.flatMap((inner) => decodings(gunzipped(inner) ?? inner))];
}

/** Records the arguments and environment of every process on this machine, including the lab's hosts, until stopped. */
export class ProcessWatch {
  private readonly seen = new Set<string>();
  private readonly timer: NodeJS.Timeout;

  constructor() {
    this.timer = setInterval(() => this.look(), 20);
  }

  /** Stops recording, and returns everything that was seen. */
  stop(): string {
    clearInterval(this.timer);
    return [...this.seen].join("\n");
  }

  private look(): void {
    for (const entry of readdirSync("/proc")) {
      if (!/^\d+$/.test(entry)) continue;
      for (const file of ["cmdline", "environ"]) {
        try {
          this.seen.add(readFileSync(`/proc/${entry}/${file}`, "utf8"));
        } catch {
          // The process has ended.
        }
      }
    }
  }
}
