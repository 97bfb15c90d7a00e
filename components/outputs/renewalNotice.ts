import * as pulumi from "@pulumi/pulumi";
import { caName } from "../../core/etcd/ownCa.ts";
import {
  type Deadlines,
  earliestOf,
  isSignedByAny,
  type Reminder,
  type Replacements,
  ROTATE_INSTEAD,
  reminderFor,
  replacementsIn,
  whoUses,
} from "../../core/etcd/renewalDeadline.ts";
import { record } from "../../core/json.ts";
import type { Plan } from "../../core/plan/plan.ts";
import type { Settings } from "../../core/settings/index.ts";
import { settled } from "../engine/settled.ts";
import type { Pki } from "../resources/pki.ts";

/**
 * Warns when a run replaces a certificate of the API servers. Nothing here can deliver the new one, and API servers that
 * keep the old one are locked out when it or its CA expires, or as soon as the members no longer trust that CA.
 *
 * @returns the output `replacedExpiryByCa`, from which the tool and the workflows repeat the warning.
 */
export async function noteRenewals(
  pki: Pki,
  plan: Promise<Plan>,
  { caActive, caTrusted }: Pick<Settings, "caActive" | "caTrusted">,
): Promise<Replacements["deadlines"]> {
  const { lastOutputs = {} } = await plan;
  const { deadlines: earlier, activeCa: oldCa } = replacementsIn(lastOutputs);
  const activeCa = caName(caActive);
  const trusted = caTrusted.map(caName);
  // Format f9972ad does not record which CA was active.
  const signer = trusted.includes(oldCa.name) ? oldCa.name : activeCa;
  const deadlines = withTrustedCas(earlier, trusted);
  const oldExpiries = record(lastOutputs.certificateExpiry);
  for (const [name, leaf, oldPem] of [
    ["kubernetes", pki.kubernetes, lastOutputs.kubernetesCertPem],
    ["etcd-client", pki.etcdClient, lastOutputs.etcdClientCertPem],
  ] as const) {
    const oldExpiry = oldExpiries[name];
    // A preview cannot know the expiry of a certificate that it would replace. In an `up`, unknown means that it failed.
    const { isKnown, value: expiry } = await settled(leaf.validityEndTime);
    if (typeof oldExpiry !== "string" || expiry === oldExpiry) continue;
    if (!isKnown && !pulumi.runtime.isDryRun()) continue;
    const replaced = `the API servers' certificate ${name} ${isKnown ? "was" : "will be"} replaced`;
    const now = new Date();
    const nowText = now.toISOString().replace(/\.\d+/, "");
    if (await hasLostItsCa(oldPem, pki)) {
      deadlines[name] = { [activeCa]: nowText };
      void pulumi.log.warn(
        `${replaced}, and has a new CA. Once this run has succeeded, the old one no longer works: give the API servers ` +
          "the new certificate, its key and caCertPem right away: docs/operate/certificates.md#if-the-ca-is-lost",
        pki,
      );
      continue;
    }
    // After two replacements in a row, the API servers may still have the first certificate.
    const isAhead = (time: string) => Date.parse(time) > now.getTime();
    const pending = Object.fromEntries(
      Object.entries(deadlines[name] ?? {}).filter(([, time]) => isAhead(time)),
    );
    const end = earliestOf([oldExpiry, pending[signer] ?? [], oldCa.expiry ?? []].flat()) ?? oldExpiry;
    // The reminders end a day after the deadline, so one that is long past would never be shown.
    deadlines[name] = { ...pending, [signer]: isAhead(end) ? end : nowText };
    // A preview that replaces a certificate knows none of the dates.
    const caExpiry = (await settled(pki.expiry)).value?.[activeCa] ?? oldCa.expiry;
    const reminder = reminderFor(deadlines[name], { name: activeCa, expiry: caExpiry }, now);
    if (reminder) void pulumi.log.warn(`${replaced}. ${adviceOn(name, reminder, end)}`, pki);
  }
  return deadlines;
}

/** The output `replacedCertificateExpiry`. */
export function earliestDeadlines(deadlines: Replacements["deadlines"]): Record<string, string> {
  return Object.fromEntries(
    Object.entries(deadlines).map(([name, byCa]) => [name, earliestOf(Object.values(byCa)) as string]),
  );
}

/** Once a CA is removed, the certificates that it has signed are no longer worth a reminder. */
function withTrustedCas(
  all: Replacements["deadlines"],
  trusted: readonly string[],
): Record<string, Deadlines> {
  return Object.fromEntries(
    Object.entries(all).flatMap(([name, byCa]) => {
      const kept = Object.entries(byCa).filter(([ca]) => trusted.includes(ca));
      return kept.length > 0 ? [[name, Object.fromEntries(kept)]] : [];
    }),
  );
}

/** @param end when the certificate that this run replaces stops working, or has stopped. */
function adviceOn(name: string, reminder: Reminder, end: string): string {
  const { deadline, isNear } = reminder;
  const give = (when: string) =>
    `${whoUses(name)} Give them the new one and its key ${when}: docs/operate/certificates.md`;
  switch (reminder.kind) {
    case "overdue":
      return give(`right away, because the old one expired at ${end}`);
    case "rotation":
      return give(
        `${reminder.beforeRemoval}, which locks out the old one${isNear ? `, and in any case before ${deadline}` : ""}`,
      );
    case "ca-ends":
      return `The old one works until ${deadline}. ${ROTATE_INSTEAD}`;
    case "renewal":
      return give(`before the old one expires at ${deadline}`);
  }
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
