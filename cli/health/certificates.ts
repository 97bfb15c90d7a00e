// When the certificates and their CAs expire.

import { pulumiCommand } from "../../core/toolCommand";
import { formatRelative, formatTime } from "../format";
import { reached, serving } from "../members/survey";
import type { Evidence } from "./evidence";
import type { Finding } from "./finding";
import { DAY_MS, EXPIRY_NOTICE_DAYS } from "./limits";

export interface Expiry {
  /** As in the output `certificateExpiry`: `ca-1`, `kubernetes`, `controller-0`. */
  readonly name: string;
  readonly isCa: boolean;
  readonly time: Date;
}

/**
 * Every certificate and CA, the first to expire first. What a controller has installed takes precedence over the stack's
 * outputs, which are the only source for the API servers' certificates.
 */
export function expiries({ members, recordedExpiry }: Evidence): Expiry[] {
  const byName = new Map<string, Expiry>();
  const add = (name: string, isCa: boolean, time: Date) => byName.set(name, { name, isCa, time });
  for (const [name, end] of Object.entries(recordedExpiry)) add(name, name.startsWith("ca-"), new Date(end));
  for (const { controller, status } of reached(members)) {
    if (status.certificateExpiry) add(controller.name, false, new Date(status.certificateExpiry * 1000));
    const caEnd = new Date((status.caExpiry ?? 0) * 1000);
    const isKnown = [...byName.values()].some(({ isCa, time }) => isCa && isSameTime(time, caEnd));
    if (status.caExpiry && !isKnown) add(`that issued ${controller.name}`, true, caEnd);
  }
  return [...byName.values()].sort((a, b) => a.time.getTime() - b.time.getTime());
}

/** A certificate has whole seconds, and the outputs can have fractions. */
function isSameTime(a: Date, b: Date): boolean {
  return Math.abs(a.getTime() - b.getTime()) < 1000;
}

/** `CA ca-1`, or `certificate controller-0`. */
export function describeExpiry({ name, isCa }: Expiry): string {
  return `${isCa ? "CA" : "certificate"} ${name}`;
}

/** @param requiredDays a certificate that expires within this many days is a warning, and not just a reminder. */
export function certificateFindings(evidence: Evidence, requiredDays: number): Finding[] {
  const { members, now, target } = evidence;
  return expiries(evidence).flatMap((expiry): Finding[] => {
    const { name, isCa, time } = expiry;
    const daysLeft = (time.getTime() - now.getTime()) / DAY_MS;
    if (daysLeft > Math.max(EXPIRY_NOTICE_DAYS, requiredDays)) return [];
    const when = `${daysLeft > 0 ? "expires" : "expired"} ${formatRelative(time, now)}, at ${formatTime(time)}`;
    const isOutage = daysLeft <= 0 && serving(members).length === 0;
    const finding = {
      severity: isOutage ? "critical" : daysLeft > requiredDays ? "reminder" : "warning",
      subject: name,
      traits: isOutage ? [] : ["routine" as const],
      problem: `The ${describeExpiry(expiry)} ${when}.`,
    } as const;
    if (isCa) {
      const advice =
        "Every certificate that it has issued stops working then. Rotate it: docs/operate/certificates.md";
      return [{ ...finding, id: "ca-expiring", advice }];
    }
    const advice =
      "`pulumi up` renews a certificate within certEarlyRenewalHours of its expiry: docs/operate/certificates.md";
    return [{ ...finding, id: "certificate-expiring", advice, command: pulumiCommand("up", target) }];
  });
}
