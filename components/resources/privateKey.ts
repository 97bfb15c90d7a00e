import type * as pulumi from "@pulumi/pulumi";
import { PrivateKey } from "@pulumi/tls";
import type { Settings } from "../../core/settings";
import { requireCreated } from "../engine/requireCreated";

/** Creates a certificate's key. The curve is explicit because Go's TLS rejects the provider's default, P224. */
export function createKey(
  name: string,
  algorithm: Settings["certKeyAlgorithm"],
  options: pulumi.CustomResourceOptions,
): PrivateKey {
  const args = algorithm === "RSA" ? { algorithm, rsaBits: 2048 } : { algorithm, ecdsaCurve: "P256" };
  return new PrivateKey(name, args, options);
}

/** Creates an ED25519 SSH key, for the deploy user or for a host. */
export function createSshKey(
  name: string,
  parent: pulumi.Resource,
  dependsOn: NonNullable<pulumi.ResourceOptions["dependsOn"]> = [],
): PrivateKey {
  return new PrivateKey(name, { algorithm: "ED25519" }, { parent, dependsOn });
}

/** Returns the public half of an SSH key, as a line of authorized_keys. */
export function publicSshKey(key: PrivateKey): pulumi.Output<string> {
  return requireCreated(key, key.publicKeyOpenssh).apply((line) => line.trim());
}
