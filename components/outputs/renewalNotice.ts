import * as pulumi from "@pulumi/pulumi";
import { caName } from "../../core/etcd/ownCa";
import { isSignedByAny } from "../../core/etcd/renewalDeadline";
import { record } from "../../core/json";
import type { Plan } from "../../core/plan/plan";
import { settled } from "../engine/settled";
import type { Pki } from "../resources/pki";

/**
 * Warns when a run replaces a certificate of the API servers. Nothing here can deliver the new one, and API servers that
 * keep the old one are locked out when it or its CA expires, or as soon as the members no longer trust that CA.
 *
 * @returns the output `replacedCertificateExpiry`, from which `verify` and the workflows repeat the deadline.
 */
export async function noteRenewals(pki: Pki, plan: Promise<Plan>): Promise<Record<string, string>> {
  const { lastOutputs } = await plan;
  const deadlines = { ...record(lastOutputs?.replacedCertificateExpiry) } as Record<string, string>;
  const oldExpiries = record(lastOutputs?.certificateExpiry);
  const oldCaExpiry = oldExpiries[caName(Number(record(lastOutputs?.settings).caActive))];
  for (const [name, leaf, oldPem] of [
    ["kubernetes", pki.kubernetes, lastOutputs?.kubernetesCertPem],
    ["etcd-client", pki.etcdClient, lastOutputs?.etcdClientCertPem],
  ] as const) {
    const oldExpiry = oldExpiries[name];
    // A preview cannot know the expiry of a certificate that it would replace. In an `up`, unknown means that it failed.
    const { isKnown, value: expiry } = await settled(leaf.validityEndTime);
    if (typeof oldExpiry !== "string" || expiry === oldExpiry) continue;
    if (!isKnown && !pulumi.runtime.isDryRun()) continue;
    const replaced = `the API servers' certificate ${name} ${isKnown ? "was" : "will be"} replaced`;
    if (await hasLostItsCa(oldPem, pki)) {
      deadlines[name] = new Date().toISOString().replace(/\.\d+/, "");
      void pulumi.log.warn(
        `${replaced}, and has a new CA. Once this run has succeeded, the old one no longer works: give the API servers ` +
          "the new certificate and caCertPem right away: docs/operate/certificates.md#if-the-ca-is-lost",
        pki,
      );
      continue;
    }
    // After two replacements in a row, the API servers may still have the first certificate.
    const pending = [deadlines[name] ?? ""].filter((time) => Date.parse(time) > Date.now());
    const ends = [oldExpiry, ...pending, ...(typeof oldCaExpiry === "string" ? [oldCaExpiry] : [])];
    deadlines[name] = ends.sort((a, b) => Date.parse(a) - Date.parse(b))[0] ?? oldExpiry;
    void pulumi.log.warn(
      `${replaced}. Give them the new one before the old one expires at ${deadlines[name]}: docs/operate/certificates.md`,
      pki,
    );
  }
  return deadlines;
}

/** Whether none of the CAs that this run trusts has signed a certificate of the last run. False if that is unknown. */
async function hasLostItsCa(certificatePem: unknown, pki: Pki): Promise<boolean> {
  const { value: bundlePem } = await settled(pki.caBundlePem);
  if (typeof certificatePem !== "string" || !certificatePem.startsWith("-----BEGIN") || !bundlePem)
    return false;
  return !isSignedByAny(certificatePem, bundlePem);
}
