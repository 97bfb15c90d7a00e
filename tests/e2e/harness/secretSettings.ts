import { createDecipheriv, pbkdf2Sync } from "node:crypto";
import { privateKeyIn } from "./secrets.ts";

/** A shorter secret could appear in the state by chance. */
const MIN_SECRET_CHARS = 8;
const KEY_ITERATIONS = 1_000_000;
const TAG_BYTES = 16;

/** Deriving a key is slow on purpose, so it is done once for each stack, and only if the stack has a secret setting. */
const keys = new Map<string, Buffer>();

/**
 * Decrypts the secret settings in a stack's file, and returns every text that would reveal one. Reading them from the
 * file means that no test can forget to declare its secrets.
 *
 * @throws Error if a secret cannot be decrypted, or is too short to search for.
 */
export function secretSettingsIn(stackFile: string, passphrase: string): string[] {
  const salt = /^encryptionsalt: v1:([^:]+):/m.exec(stackFile)?.[1] ?? "";
  return [...stackFile.matchAll(/\bsecure:\s+["']?v1:([\w+/=]+):([\w+/=]+)/g)]
    .map(([, nonce = "", sealed = ""]) => decrypt(keyFor(passphrase, salt), nonce, sealed))
    .flatMap(revealingParts)
    .map((part) => {
      if (part.length >= MIN_SECRET_CHARS) return part;
      throw new Error(`a secret needs at least ${MIN_SECRET_CHARS} characters to be searched for`);
    });
}

function keyFor(passphrase: string, salt: string): Buffer {
  const id = `${salt}:${passphrase}`;
  const key =
    keys.get(id) ?? pbkdf2Sync(passphrase, Buffer.from(salt, "base64"), KEY_ITERATIONS, 32, "sha256");
  keys.set(id, key);
  return key;
}

function decrypt(key: Buffer, nonce: string, sealed: string): string {
  const bytes = Buffer.from(sealed, "base64");
  const decipher = createDecipheriv("aes-256-gcm", key, Buffer.from(nonce, "base64"));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()]).toString();
}

/** The program takes URLs apart, so a leak need not contain the whole value. */
function revealingParts(value: string): readonly string[] {
  // A key is found by its structure. Some of its lines hold only the public key, which its certificate has too.
  if (privateKeyIn(value)) return [];
  const password = URL.canParse(value) ? new URL(value).password : "";
  return password ? [password, decodeURIComponent(password)] : [value];
}
