import * as pulumi from "@pulumi/pulumi";
import { caName } from "../../core/etcd/ownCa.ts";
import {
  BEFORE_STEP_3,
  type CaGenerations,
  endsWithCa,
  isOldCaStillTrusted,
  isSignedByAny,
  ROTATE_INSTEAD,
  whoUses,
} from "../../core/etcd/renewalDeadline.ts";
import { record } from "../../core/json.ts";
import { DAY_MS, REPLACED_NOTICE_DAYS } from "../../core/limits.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { settled } from "../engine/settled.ts";
import type { Pki } from "../resources/pki.ts";

/**
 * Warns when a run replaces a certificate of the API servers. Nothing here can deliver the new one, and API servers that
 * keep the old one are locked out when it or its CA expires, or as soon as the members no longer trust that CA.
 *
 * @returns the output `replacedCertificateExpiry`, from which the tool and the workflows repeat the deadline.
 */
export async function noteRenewals(
  pki: Pki,
  plan: Promise<Plan>,
  cas: CaGenerations,
): Promise<Record<string, string>> {
  const { lastOutputs } = await plan;
  const { caActive: lastActive, caTrusted: lastTrusted } = record(lastOutputs?.settings);
  // Once a CA that has been active is removed, the certificates that it had signed are no longer worth a reminder.
  const dropsCa =
    Array.isArray(lastTrusted) &&
    lastTrusted.some((each) => each <= Number(lastActive) && !cas.caTrusted.includes(each));
  const earlier = dropsCa ? {} : record(lastOutputs?.replacedCertificateExpiry);
  const deadlines = { ...earlier } as Record<string, string>;
  const oldExpiries = record(lastOutputs?.certificateExpiry);
  const oldCaExpiry = oldExpiries[caName(Number(lastActive))] as string | undefined;
  const now = new Date().toISOString().replace(/\.\d+/, "");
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
      deadlines[name] = now;
      void pulumi.log.warn(
        `${replaced}, and has a new CA. Once this run has succeeded, the old one no longer works: give the API servers ` +
          "the new certificate, its key and caCertPem right away: docs/operate/certificates.md#if-the-ca-is-lost",
        pki,
      );
      continue;
    }
    // After two replacements in a row, the API servers may still have the first certificate.
    const pending = [deadlines[name] ?? ""].filter((time) => Date.parse(time) > Date.now());
    const ends = [oldExpiry, ...pending, ...(oldCaExpiry ? [oldCaExpiry] : [])];
    const end = ends.sort((a, b) => Date.parse(a) - Date.parse(b))[0] ?? oldExpiry;
    const hasPassed = Date.parse(end) <= Date.now();
    // The reminders end a day after the deadline, so one that is long past would never be shown.
    deadlines[name] = hasPassed ? now : end;
    const give = (when: string) =>
      `${whoUses(name)} Give them the new one and its key ${when}: docs/operate/certificates.md`;
    // A preview that replaces a certificate knows none of the dates.
    const caExpiry = (await settled(pki.expiry)).value?.[caName(cas.caActive)] ?? oldCaExpiry;
    const isNear = Date.parse(end) - Date.now() <= REPLACED_NOTICE_DAYS * DAY_MS;
    let advice = give(`before the old one expires at ${end}`);
    if (hasPassed) advice = give(`right away, because the old one expired at ${end}`);
    else if (isOldCaStillTrusted(cas))
      advice = give(`${BEFORE_STEP_3}${isNear ? `, and in any case before ${end}` : ""}`);
    else if (endsWithCa(end, caExpiry)) advice = `The old one works until ${end}. ${ROTATE_INSTEAD}`;
    void pulumi.log.warn(`${replaced}. ${advice}`, pki);
  }
  return deadlines;
}

/** Warns when a run adds members. An API server only ever connects to the endpoints that it was given. */
export async function noteNewEndpoints(
  endpoints: readonly string[],
  plan: Promise<Plan>,
  cluster: pulumi.Resource,
): Promise<void> {
  const known = (await plan).lastOutputs?.endpoints;
  const added = Array.isArray(known) ? endpoints.filter((endpoint) => !known.includes(endpoint)) : [];
  if (added.length === 0) return;
  void pulumi.log.warn(
    `the cluster gets new endpoints. Once this run has succeeded, add ${added.join(",")} to --etcd-servers on every API server: docs/operate/control-plane.md#when-to-update-the-control-plane`,
    cluster,
  );
}

/** Whether none of the CAs that this run trusts has signed a certificate of the last run. False if that is unknown. */
async function hasLostItsCa(certificatePem: unknown, pki: Pki): Promise<boolean> {
  const { value: bundlePem } = await settled(pki.caBundlePem);
  if (typeof certificatePem !== "string" || !certificatePem.startsWith("-----BEGIN") || !bundlePem)
    return false;
  return !isSignedByAny(certificatePem, bundlePem);
}
