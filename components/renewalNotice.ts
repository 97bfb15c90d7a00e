import * as pulumi from "@pulumi/pulumi";
import { record } from "../core/json";
import type { Plan } from "../core/plan/plan";
import type { Pki } from "./pki";
import { settled } from "./turn";

/**
 * Warns when a run replaces a certificate of the API servers. Nothing here can deliver the new one, and API servers that
 * keep the old one are locked out when it expires.
 *
 * @returns the output `replacedCertificateExpiry`, from which `verify` and the workflows repeat the deadline.
 */
export async function noteRenewals(pki: Pki, plan: Promise<Plan>): Promise<Record<string, string>> {
  const { lastOutputs } = await plan;
  const deadlines = { ...record(lastOutputs?.replacedCertificateExpiry) } as Record<string, string>;
  for (const [name, leaf] of Object.entries({ kubernetes: pki.kubernetes, "etcd-client": pki.etcdClient })) {
    const oldExpiry = record(lastOutputs?.certificateExpiry)[name];
    // A preview cannot know the expiry of a certificate that it would replace. In an `up`, unknown means that it failed.
    const { isKnown, value: expiry } = await settled(leaf.validityEndTime);
    if (typeof oldExpiry !== "string" || expiry === oldExpiry) continue;
    if (!isKnown && !pulumi.runtime.isDryRun()) continue;
    // After two replacements in a row, the API servers may still have the first certificate.
    const pending = [deadlines[name] ?? ""].filter((time) => Date.parse(time) > Date.now());
    deadlines[name] = [oldExpiry, ...pending].sort((a, b) => Date.parse(a) - Date.parse(b))[0] ?? oldExpiry;
    void pulumi.log.warn(
      `the API servers' certificate ${name} ${isKnown ? "was" : "will be"} replaced. Give them the new one before ` +
        `the old one expires at ${deadlines[name]}: docs/operate/renew-certificates.md`,
    );
  }
  return deadlines;
}
