import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { LastRun } from "./lastRun.ts";

/**
 * Returns the key that encrypts secrets in etcd, in base64.
 *
 * @param setting takes the place of the key that is derived from `generatedPem`.
 * @throws RunError if the last successful run used another key. A run with the wrong key for restored data fails, so the
 *   right key can still be set afterwards.
 */
export function chooseEncryptionKey(
  setting: string | undefined,
  generatedPem: string,
  last: LastRun | undefined,
): string {
  const generated = createHash("sha256").update(generatedPem).digest("base64");
  const key = setting ?? generated;
  const lastKey = last?.isUnrecorded ? generated : last?.encryptionKey;
  if (lastKey === undefined || key === lastKey) return key;
  const fix =
    lastKey === generated
      ? "remove the setting encryptionKey"
      : "set encryptionKey to this stack's output of that name";
  throw new pulumi.RunError(
    "the encryption key differs from that of the last successful run, so the secrets in etcd would become unreadable; " +
      `no API server was changed. To keep that run's key, ${fix}. If it was the wrong key for restored data, delete it: examples/control-plane/README.md#delete-the-key`,
  );
}

/**
 * Renders the configuration with which kube-apiserver encrypts secrets in etcd. Unencrypted secrets stay readable.
 *
 * @param key is part of the result, which is therefore secret too.
 * @param writes whether to encrypt on write. It is false while the key is rolled out to running API servers, so that
 *   none writes a secret that another cannot read yet.
 */
export function renderEncryption(key: string, writes: boolean): string {
  const providers = [`secretbox: { keys: [{ name: key1, secret: ${key} }] }`, "identity: {}"];
  return [
    "apiVersion: apiserver.config.k8s.io/v1",
    "kind: EncryptionConfiguration",
    "resources:",
    "  - resources: [secrets]",
    "    providers:",
    ...(writes ? providers : providers.reverse()).map((provider) => `      - ${provider}`),
    "",
  ].join("\n");
}
