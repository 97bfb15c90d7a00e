import { X509Certificate } from "node:crypto";
import { DAY_MS } from "../limits.ts";

/** Whether one of the CAs in a PEM bundle has signed the certificate. Validity periods are not checked. */
export function isSignedByAny(certificatePem: string, bundlePem: string): boolean {
  return signerIndex(certificatePem, bundlePem) >= 0;
}

/** The position in a PEM bundle of the CA that has signed the certificate, or -1. */
export function signerIndex(certificatePem: string, bundlePem: string): number {
  const certificate = new X509Certificate(certificatePem);
  const cas = bundlePem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  return cas.findIndex((pem) => certificate.verify(new X509Certificate(pem).publicKey));
}

/**
 * Whether to remind the operator of the time at which a replaced certificate stops working. The reminder lasts a day
 * longer, because with a new CA that time is the run itself. .github/scripts/renewal-issue.sh has the same rule.
 */
export function isRenewalPending(deadline: string, now: Date): boolean {
  return Date.parse(deadline) > now.getTime() - DAY_MS;
}

/** The generations of the CAs, as the settings of the same names have them. */
export interface CaGenerations {
  readonly caActive: number;
  readonly caTrusted: readonly number[];
}

/**
 * Whether a rotation is between its steps 2 and 3. The next step then locks out the old certificates, however long they
 * would last. .github/scripts/renewal-issue.sh has the same rule.
 */
export function isOldCaStillTrusted({ caActive, caTrusted }: CaGenerations): boolean {
  return caTrusted.some((generation) => generation < caActive);
}

export const BEFORE_STEP_3 = "before step 3 of the CA rotation, which locks out the old certificate";

/** Whether the CA that has signed a new certificate expires no later than the old certificate stops working. */
export function endsWithCa(deadline: string, activeCaExpiry: string | undefined): boolean {
  return activeCaExpiry !== undefined && Date.parse(activeCaExpiry) <= Date.parse(deadline);
}

export const ROTATE_INSTEAD =
  "The new certificate stops working at the same time, because its CA expires. Rotate the CA before then: docs/operate/certificates.md#rotate-the-ca";

/** Says whom the replacement of one of the API servers' certificates concerns. Most control planes use only one of them. */
export function whoUses(name: string): string {
  return name === "kubernetes"
    ? "This concerns only API servers that use the output kubernetesCertPem, which those of kubeadm do not."
    : "This concerns every API server that uses the output etcdClientCertPem, as those of kubeadm do.";
}
