import type * as pulumi from "@pulumi/pulumi";
import { PrivateKey, type PrivateKeyArgs } from "@pulumi/tls";
import type { Settings } from "../../core/settings/index.ts";
import { requireCreated } from "../engine/requireCreated.ts";

type Algorithm = Settings["certKeyAlgorithm"];

/** The curves that the provider accepts, except for its default. */
const OTHER_CURVES = ["P256", "P384", "P521"] as const;

/** The curve is explicit because Go's TLS rejects the provider's default, P224. */
function argsFor(algorithm: Algorithm): PrivateKeyArgs {
  return algorithm === "RSA" ? { algorithm, rsaBits: 2048 } : { algorithm, ecdsaCurve: "P256" };
}

/** Creates a CA's key. */
export function createCaKey(
  name: string,
  algorithm: Algorithm,
  options: pulumi.CustomResourceOptions,
): PrivateKey {
  return new PrivateKey(name, argsFor(algorithm), options);
}

/**
 * Creates a leaf certificate's key, which is replaced whenever another CA starts to sign. Certificates are public, so a
 * leaked key that outlived a rotation would work with the new certificate.
 *
 * The trigger is compared with the state, so it also covers the rerun or the rollback of a run that has failed. But
 * Pulumi ignores a trigger that has no earlier value, as in the formats up to 35132126, and `--refresh --run-program`
 * records a new value without replacing anything. So the run that changes the CA also changes the input that belongs to
 * the other algorithm. The provider does not use that input, but replaces the key for it. Later runs leave it as it is.
 *
 * @param isNewCa whether another CA signed in the last successful run.
 */
export function createLeafKey(
  name: string,
  { certKeyAlgorithm, caActive }: Pick<Settings, "certKeyAlgorithm" | "caActive">,
  isNewCa: boolean,
  parent: pulumi.Resource,
): PrivateKey {
  const unusedInput =
    certKeyAlgorithm === "RSA"
      ? { ecdsaCurve: OTHER_CURVES[caActive % OTHER_CURVES.length] as string }
      : { rsaBits: 2048 + caActive };
  return new PrivateKey(
    name,
    { ...argsFor(certKeyAlgorithm), ...(isNewCa ? unusedInput : {}) },
    { parent, replacementTrigger: String(caActive), ignoreChanges: isNewCa ? [] : Object.keys(unusedInput) },
  );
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
