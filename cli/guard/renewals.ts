import { isDeepStrictEqual } from "node:util";
import type { Change } from "./changes.ts";

const SIGNED_CERTIFICATE = "tls:index/locallySignedCert:LocallySignedCert";

/**
 * Returns the URNs of the certificates that a run issues again, for the same key, from the same CA and with the same
 * settings. A CA is never among them, because whatever trusts it would have to change too.
 */
export function renewedCertificatesIn(changes: readonly Change[]): string[] {
  return changes
    .filter(
      ({ type, op, old }) => type === SIGNED_CERTIFICATE && op === "replace" && !old?.inputs?.isCaCertificate,
    )
    .filter(({ old, new: now }) => isDeepStrictEqual(old?.inputs, now?.inputs))
    .map(({ urn }) => urn);
}
