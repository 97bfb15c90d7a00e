import { X509Certificate } from "node:crypto";
import { record } from "../json.ts";
import { DAY_MS, REPLACED_NOTICE_DAYS } from "../limits.ts";
import type { Settings } from "../settings/index.ts";
import { caName } from "./ownCa.ts";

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

/** When the earlier versions of one of the API servers' certificates stop working, by the CA that has signed them. */
export type Deadlines = Readonly<Record<string, string>>;

/** What a cluster's outputs say about the API servers' certificates that a run has replaced. */
export interface Replacements {
  /** By the certificate's name. */
  readonly deadlines: Readonly<Record<string, Deadlines>>;
  readonly activeCa: ActiveCa;
}

/** The CA that signs the certificates now. */
export interface ActiveCa {
  /** As in the output `certificateExpiry`, such as `ca-1`. */
  readonly name: string;
  readonly expiry: string | undefined;
}

/** What to do about a certificate that has been replaced. */
export type Reminder = {
  /** When the old certificate stops working, even if its CA stays trusted. */
  readonly deadline: string;
  readonly isNear: boolean;
} & (
  | {
      /**
       * - `overdue`: the old certificate has stopped working.
       * - `ca-ends`: the new one stops working no later than the old one, because its CA expires.
       * - `renewal`: the API servers need the new one before the deadline.
       */
      readonly kind: "overdue" | "ca-ends" | "renewal";
    }
  /** The old certificate's CA no longer signs, so the next step of a rotation, or of its rollback, removes it. */
  | { readonly kind: "rotation"; readonly beforeRemoval: string }
);

/** Reads a cluster's outputs, which any release may have written. */
export function replacementsIn(outputs: Readonly<Record<string, unknown>>): Replacements {
  const { caActive = 1, caTrusted = [] } = record(outputs.settings) as Partial<Settings>;
  // Formats up to 5644450f do not record the CAs. If an older CA is still trusted, it has signed the old certificates.
  const signer = caName(caTrusted.find((generation) => generation < caActive) ?? caActive);
  const assumed = Object.entries(record(outputs.replacedCertificateExpiry)).map(([name, time]) => [
    name,
    { [signer]: time },
  ]);
  const name = caName(caActive);
  return {
    deadlines: { ...Object.fromEntries(assumed), ...record(outputs.replacedExpiryByCa) },
    activeCa: { name, expiry: record(outputs.certificateExpiry)[name] as string | undefined },
  };
}

/**
 * The one rule for a run's warning, `status`, `verify` and the workflows' issue. A reminder lasts a day longer than its
 * deadline, because with a new CA the deadline is the run itself.
 */
export function reminderFor(deadlines: Deadlines, activeCa: ActiveCa, now: Date): Reminder | undefined {
  const pending = Object.entries(deadlines).filter(([, time]) => Date.parse(time) > now.getTime() - DAY_MS);
  const deadline = earliestOf(pending.map(([, time]) => time));
  if (deadline === undefined) return undefined;
  const leftMs = Date.parse(deadline) - now.getTime();
  const dates = { deadline, isNear: leftMs <= REPLACED_NOTICE_DAYS * DAY_MS };
  if (leftMs <= 0) return { ...dates, kind: "overdue" };
  const otherCa = pending.map(([ca]) => ca).find((ca) => ca !== activeCa.name);
  if (otherCa) {
    const beforeRemoval = `before CA ${otherCa.replace("ca-", "")} is removed from caTrusted`;
    return { ...dates, kind: "rotation", beforeRemoval };
  }
  return {
    ...dates,
    kind: Date.parse(activeCa.expiry ?? "") <= Date.parse(deadline) ? "ca-ends" : "renewal",
  };
}

/** The earliest of some times in RFC 3339. */
export function earliestOf(times: readonly string[]): string | undefined {
  return times.toSorted((a, b) => Date.parse(a) - Date.parse(b))[0];
}

export const ROTATE_INSTEAD =
  "The new certificate stops working at the same time, because its CA expires. Rotate the CA before then: docs/operate/certificates.md#rotate-the-ca";

/** Says whom the replacement of one of the API servers' certificates concerns. Most control planes use only one of them. */
export function whoUses(name: string): string {
  return name === "kubernetes"
    ? "This concerns only API servers that use the output kubernetesCertPem, which those of kubeadm do not."
    : "This concerns every API server that uses the output etcdClientCertPem, as those of kubeadm do.";
}
