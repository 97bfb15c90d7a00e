// When the certificates and their CAs expire.

import type { MemberStatus } from "../../client/requests.ts";
import { type Reminder, ROTATE_INSTEAD, reminderFor, whoUses } from "../../core/etcd/renewalDeadline.ts";
import { DAY_MS, EXPIRY_DRIFT_DAYS, EXPIRY_NOTICE_DAYS } from "../../core/limits.ts";
import { pulumiCommand } from "../../core/toolCommand.ts";
import { formatRelative, formatTime } from "../format.ts";
import { reached, serving } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Trait } from "./finding.ts";
import { installAgain } from "./pendingPhases.ts";

const LIST = new Intl.ListFormat("en-GB");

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

/** What has expired on this controller. Its member then accepts no new connection, not even the controller's own. */
export function expiredOn({ certificateExpiry, caExpiry }: MemberStatus, now: Date): Trait[] {
  const hasPassed = (seconds: number | null) => seconds !== null && seconds * 1000 <= now.getTime();
  return [
    ...(hasPassed(caExpiry) ? ["ca-expired" as const] : []),
    ...(hasPassed(certificateExpiry) ? ["leaf-expired" as const] : []),
  ];
}

const DOCS = "docs/operate/certificates.md";
const IF_EXPIRED = `${DOCS}#if-a-certificate-or-the-ca-has-expired`;

/**
 * A certificate that expires within this many days is a warning, and not just a reminder. The default spares one that
 * `pulumi up` would not renew yet, because it may be meant to be short-lived.
 */
export type ExpiryDays = number | "default";

export function certificateFindings(evidence: Evidence, expiryDays: ExpiryDays): Finding[] {
  const { members, now, renewalHours, target } = evidence;
  const requiredDays = ({ isCa }: Expiry) => {
    if (expiryDays !== "default") return expiryDays;
    return isCa ? EXPIRY_DRIFT_DAYS : Math.min(EXPIRY_DRIFT_DAYS, renewalHours / 24);
  };
  const daysLeft = ({ time }: Expiry) => (time.getTime() - now.getTime()) / DAY_MS;
  const due = expiries(evidence).filter(
    (expiry) => daysLeft(expiry) <= Math.max(EXPIRY_NOTICE_DAYS, requiredDays(expiry)),
  );
  const onMembers = reached(members).flatMap(({ status }) => expiredOn(status, now));
  // Certificates that were issued together expire together. Once that has hit a member, they are one fault.
  const expired = onMembers.includes("leaf-expired")
    ? due.filter((expiry) => !expiry.isCa && daysLeft(expiry) <= 0)
    : [];
  const others = due
    .filter((expiry) => !expired.includes(expiry))
    .map((expiry): Finding => {
      const hasExpired = daysLeft(expiry) <= 0;
      const isOutage = hasExpired && onMembers.length > 0 && serving(members).length === 0;
      const finding = {
        severity: isOutage ? "critical" : daysLeft(expiry) > requiredDays(expiry) ? "reminder" : "warning",
        subject: expiry.name,
        problem: `The ${describeExpiry(expiry)} ${hasExpired ? "expired" : "expires"} ${describeTime(expiry.time, now)}.`,
      } as const;
      const renew = { command: pulumiCommand("up", target), deploys: true };
      if (!expiry.isCa) {
        const advice = `\`pulumi up\` renews a certificate within certEarlyRenewalHours of its expiry: ${DOCS}`;
        return { ...finding, id: "certificate-expiring", traits: ["routine"], advice, ...renew };
      }
      if (hasExpired && onMembers.includes("ca-expired")) {
        const advice = `This reissues the CA and every certificate. If it is your own CA, first set a valid one: ${IF_EXPIRED}`;
        return { ...finding, id: "ca-expiring", advice, ...renew };
      }
      const advice = `Every certificate that it has issued stops working then. Rotate it: ${DOCS}`;
      return { ...finding, id: "ca-expiring", traits: ["routine"], advice };
    });
  return [...expiredFindings(expired, onMembers, evidence), ...others];
}

function expiredFindings(
  expired: readonly Expiry[],
  onMembers: readonly Trait[],
  evidence: Evidence,
): Finding[] {
  const { members, now, recordedExpiry, target } = evidence;
  const [first] = expired;
  if (!first) return [];
  const names = expired.map(({ name }) => name).sort();
  const what =
    names.length === 1
      ? `certificate ${first.name} expired`
      : `certificates ${LIST.format(names)} have expired, the first`;
  // Pulumi would not renew a certificate that it holds to be valid, so that one has to be installed again.
  const replacedByHand = names.filter((name) => Date.parse(recordedExpiry[name] ?? "") > now.getTime());
  return [
    {
      id: "certificate-expiring",
      severity: serving(members).length === 0 ? "critical" : "warning",
      subject: names.join(", "),
      problem: `The ${what} ${describeTime(first.time, now)}.`,
      traits: onMembers.filter((trait) => trait === "ca-expired"),
      advice: `A member with an expired certificate accepts no new connections, so it only looks hung. Do not restart it. This run installs valid certificates: ${IF_EXPIRED}`,
      command: installAgain(replacedByHand, target),
      deploys: true,
    },
  ];
}

function describeTime(time: Date, now: Date): string {
  return `${formatRelative(time, now)}, at ${formatTime(time)}`;
}

/**
 * Reports each replaced certificate in the old one's last year, and during a CA rotation, because the tool cannot see which
 * one the API servers use.
 */
export function renewalFindings({ replacements, now }: Evidence): Finding[] {
  return Object.entries(replacements.deadlines).flatMap(([name, deadlines]): Finding[] => {
    const reminder = reminderFor(deadlines, replacements.activeCa, now);
    if (!reminder || !(reminder.isNear || reminder.kind === "rotation")) return [];
    const [end, advice] = describeReminder(name, reminder, now);
    return [
      {
        id: "client-certificate-replaced",
        severity: "reminder",
        subject: name,
        row: ["API servers", `certificate ${name} was replaced`, "the API servers use the new one"],
        problem: `The API servers' certificate ${name} was replaced, and the old one ${end}.`,
        advice,
      },
    ];
  });
}

function describeReminder(name: string, reminder: Reminder, now: Date): [end: string, advice: string] {
  const time = new Date(reminder.deadline);
  const expires = `expires ${describeTime(time, now)}`;
  const give = (what: string) =>
    `${whoUses(name)} Give them ${what}, if you have not already. That cannot be checked from here: ${DOCS}#renew-certificates`;
  switch (reminder.kind) {
    case "overdue":
      return [
        `stopped working at ${formatTime(time)} or earlier`,
        give("the new one, its key and caCertPem now"),
      ];
    case "rotation":
      return [
        reminder.isNear ? expires : "works only while its CA is trusted",
        give(`the new one and its key ${reminder.beforeRemoval}`),
      ];
    case "ca-ends":
      return [expires, ROTATE_INSTEAD];
    case "renewal":
      return [expires, give("the new one and its key before then")];
  }
}
