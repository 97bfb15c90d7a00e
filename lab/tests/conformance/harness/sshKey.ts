import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A key pair in OpenSSH's formats. */
export interface SshKey {
  readonly privateKey: string;
  /** As a line of authorized_keys, without comment. */
  readonly publicKey: string;
}

/** Generates a key pair with ssh-keygen. */
export function makeSshKey(type = "ed25519"): SshKey {
  using folder = mkdtempDisposableSync(join(tmpdir(), "conformance-key-"));
  const file = join(folder.path, "key");
  execFileSync("ssh-keygen", ["-q", "-t", type, "-N", "", "-C", "", "-f", file]);
  return {
    privateKey: readFileSync(file, "utf8"),
    publicKey: readFileSync(`${file}.pub`, "utf8").trim(),
  };
}
