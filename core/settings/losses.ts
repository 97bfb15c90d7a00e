// The building blocks for a setting's `takesAway`.

import { uncoveredRanges } from "../cidr.ts";
import { kubernetesSans } from "../etcd/certificates.ts";
import { controllersOf } from "../etcd/topology.ts";
import type { Settings } from "./index.ts";
import { NOT_KNOWN } from "./outputRules.ts";

/** Something that a run takes away, so that a reviewer must not approve it without reading on. */
export interface Loss {
  /** Completes "this run …" in the first line of the preview's report. It must not contain a colon. */
  readonly summary: string;
  /** Names exactly what is lost. */
  readonly detail: string;
}

/** For a setting whose changes are all either ordinary or refused. */
export const nothing = (): undefined => undefined;

/**
 * For a setting that can delete data, a data disk or a member. Its old value cannot show whether it does, so the plan
 * reports that loss from the disks that it observes.
 */
export const observedData = (): undefined => undefined;

/** For a setting that takes something away when it becomes false or empty. */
export function whenTurnedOff(
  loss: Loss,
): (was: boolean | string, now: boolean | string) => Loss | undefined {
  return (was, now) => (was && !now ? loss : undefined);
}

/** A loss whose detail ends with a list. There is no loss if the list is empty. */
export function lossOf(summary: string, lead: string, lost: readonly (string | number)[]): Loss | undefined {
  return lost.length > 0 ? { summary, detail: `${lead} ${[...new Set(lost)].join(", ")}` } : undefined;
}

/** The old ranges that have an address which the port's firewall rule no longer admits. */
export function lostRanges(
  summary: string,
  port: number,
  was: readonly string[],
  admitted: readonly string[],
): Loss | undefined {
  const lost = uncoveredRanges(was, admitted);
  return lossOf(summary, `port ${port} closes to some or all addresses in`, lost);
}

/** The old names that the `kubernetes` certificate is no longer valid for, whichever setting they came from. */
export function lostKubernetesNames(was: readonly string[], all: Settings): Loss | undefined {
  if (all.extraSans.includes(NOT_KNOWN)) return undefined;
  const { dnsNames, ipAddresses } = kubernetesSans(controllersOf(all), all.serviceCidr, all.extraSans);
  const addresses = new Set(ipAddresses);
  const lost = unmatchedNames(was, dnsNames).filter((name) => !addresses.has(name));
  return lossOf("removes a name from the API servers' certificate", "it is no longer valid for", lost);
}

/**
 * The names that a certificate with `dnsNames` is not valid for. As in a TLS client, case is ignored, and a wildcard
 * stands for exactly one label.
 */
export function unmatchedNames(names: readonly string[], dnsNames: readonly string[]): string[] {
  const valid = new Set(dnsNames.map((name) => name.toLowerCase()));
  return names.filter(
    (name) => ![name, name.replace(/^[^.]+/, "*")].some((form) => valid.has(form.toLowerCase())),
  );
}
