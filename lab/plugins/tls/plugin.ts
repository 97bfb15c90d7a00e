import "reflect-metadata";
import type { PluginDefinition } from "../framework/index.ts";
import { certRequest, locallySignedCert, selfSignedCert } from "./certificates.ts";
import { handlerOf, type Kind } from "./kind.ts";
import { privateKey } from "./privateKey.ts";

/** Every kind of resource that this program creates. */
export const KINDS: readonly Kind[] = [privateKey, selfSignedCert, certRequest, locallySignedCert];

/** The stand-in for the official tls plugin. The default version is the one that was recorded. */
export function tlsPlugin(version = "5.5.1"): PluginDefinition {
  return { name: "tls", version, acceptsSecrets: false, resources: KINDS.map(handlerOf) };
}
