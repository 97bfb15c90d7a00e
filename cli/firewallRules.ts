// What a VPC firewall rule admits. A rule is given as the inputs of Pulumi's resource.
// https://cloud.google.com/compute/docs/reference/rest/v1/firewalls

import { uncoveredRanges } from "../core/cidr";
import { at, isObject } from "../core/json";
import { UNKNOWN_VALUE } from "./guard/preview";

export type FirewallRule = Readonly<Record<string, unknown>>;

/** What a rule can select the controllers by. */
export interface Controllers {
  readonly tags: readonly string[];
  /** Each is an email address, or only the part before the `@`. */
  readonly accounts: readonly string[];
  readonly addresses: readonly string[];
}

/** @param vms the inputs of the controllers' VMs. */
export function controllersAmong(vms: readonly Readonly<Record<string, unknown>>[]): Controllers {
  return {
    tags: vms.flatMap(({ tags }) => listOf(tags)),
    accounts: vms.flatMap((vm) => listOf(at(vm, "serviceAccount", "email"))),
    addresses: vms.flatMap((vm) => listOf(at(vm, "networkInterfaces", "0", "networkIp"))),
  };
}

/** The ports for clients, peers and metrics. */
const ETCD_PORTS = [2379, 2380, 2381];

/** Whether a rule allows incoming traffic to a TCP port. Anything unreadable is assumed to include it. */
export function allowsPort({ direction, disabled, allows }: FirewallRule, port: number): boolean {
  if (direction === "EGRESS" || disabled === true || allows === undefined) return false;
  if (!Array.isArray(allows)) return true;
  return allows.some((allowed) => {
    if (!isObject(allowed)) return true;
    if (/^(udp|icmp|esp|ah|sctp|ipip|(?!6$)\d+)$/i.test(String(allowed.protocol))) return false;
    if (!Array.isArray(allowed.ports) || allowed.ports.length === 0) return true;
    return allowed.ports.some((ports) => {
      const [from = 0, to = from] = String(ports).split("-").map(Number);
      return !(port < from || port > to);
    });
  });
}

/**
 * Says which of etcd's ports a rule opens on the controllers to a source that none of the accepted rules admits. Empty
 * if there are none. Priorities, rules that deny and firewall policies are ignored.
 */
export function extraAccess(
  rule: FirewallRule,
  accepted: readonly FirewallRule[],
  controllers: Controllers,
): string {
  const ports = ETCD_PORTS.filter((port) => {
    const applies = (one: FirewallRule) =>
      allowsPort(one, port) && selects(one, controllers) && leadsTo(one, controllers);
    const admitted = accepted.filter(applies).flatMap(sourcesOf);
    const others = sourcesOf(rule).filter((source) => !admitted.includes(source));
    return applies(rule) && uncoveredRanges(others, admitted).length > 0;
  });
  if (ports.length === 0) return "";
  const list = new Intl.ListFormat("en-GB").format(ports.map(String));
  return `opens the controllers' ${ports.length === 1 ? "port" : "ports"} ${list} to more sources`;
}

/** A network's name, from its name or from any form of its link. */
export function networkName(network: unknown): string {
  return String(network).replace(/.*\//, "");
}

/** Whether a preview does not show this value. */
export function isHidden(value: unknown): boolean {
  return value === UNKNOWN_VALUE || value === "[secret]";
}

/** A rule without targets applies to every VM in its network. */
function selects({ targetTags, targetServiceAccounts }: FirewallRule, controllers: Controllers): boolean {
  const [tags, accounts] = [listOf(targetTags), listOf(targetServiceAccounts)];
  return (
    tags.length + accounts.length === 0 ||
    tags.some((tag) => isHidden(tag) || controllers.tags.includes(tag)) ||
    accounts.some((email) => controllers.accounts.some((own) => `${email}@`.startsWith(`${own}@`)))
  );
}

/** A rule can be limited to some destinations. Anything unreadable is assumed to include a controller. */
function leadsTo({ destinationRanges }: FirewallRule, { addresses }: Controllers): boolean {
  const ranges = listOf(destinationRanges).map(asRange);
  if (ranges.length === 0 || addresses.length === 0 || [...ranges, ...addresses].some(isHidden)) return true;
  return addresses.some((address) => uncoveredRanges([asRange(address)], ranges).length === 0);
}

function asRange(range: string): string {
  return /^[\d.]+$/.test(range) ? `${range}/32` : range;
}

/** Compute Engine treats a rule without a source as open to everyone. */
function sourcesOf({ sourceRanges, sourceTags, sourceServiceAccounts }: FirewallRule): string[] {
  const ranges = listOf(sourceRanges).map(asRange);
  const sources = [...ranges, ...listOf(sourceTags), ...listOf(sourceServiceAccounts)];
  return sources.length > 0 ? sources : ["0.0.0.0/0"];
}

function listOf(value: unknown): string[] {
  return [value ?? []].flat().map(String);
}
