// What a VPC firewall rule admits or denies. A rule is given as the inputs of Pulumi's resource.
// https://cloud.google.com/compute/docs/reference/rest/v1/firewalls

import { isDeepStrictEqual } from "node:util";
import { uncoveredRanges } from "../core/cidr.ts";
import { at, isObject } from "../core/json.ts";
import { UNKNOWN_VALUE } from "./guard/preview.ts";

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

const DEFAULT_PRIORITY = 1000;
const SECRET = "[secret]";
const EVERYWHERE = "0.0.0.0/0";

/** Whether a rule allows incoming traffic to a TCP port. Anything unreadable is assumed to include it. */
export function allowsPort({ direction, disabled, allows }: FirewallRule, port: number): boolean {
  return direction !== "EGRESS" && disabled !== true && includesPort(allows, port);
}

/** @param entries a rule's `allows` or `denies`. */
function includesPort(entries: unknown, port: number): boolean {
  return [entries ?? []].flat().some((entry) => {
    if (!isObject(entry)) return true;
    if (/^(udp|icmp|esp|ah|sctp|ipip|(?!6$)\d+)$/i.test(String(entry.protocol))) return false;
    if (!Array.isArray(entry.ports) || entry.ports.length === 0) return true;
    return entry.ports.some((ports) => {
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
    return applies(rule) && hasOthers(sourcesOf(rule), accepted.filter(applies).flatMap(sourcesOf));
  });
  return ports.length > 0 ? `opens ${describePorts(ports)} to more sources` : "";
}

/** Says on which of etcd's ports some clients lose access when a rule changes. Empty if there are none. */
export function lostAccess(before: FirewallRule, after: FirewallRule, controllers: Controllers): string {
  // A rule can be narrowed to some of the controllers, so each one is checked by itself.
  const each = controllers.addresses.map((address) => ({ ...controllers, addresses: [address] }));
  const clientsOf = (rule: FirewallRule, port: number, one: Controllers): string[] => {
    if (rule.disabled === true || !includesPort(rule.allows, port) || !leadsTo(rule, one)) return [];
    // The targets of an egress rule are the clients.
    if (isEgress(rule)) return targetsOf(rule).length > 0 ? targetsOf(rule) : sourcesOf(rule);
    return selects(rule, one) ? sourcesOf(rule) : [];
  };
  const portsLost = (left: FirewallRule) =>
    ETCD_PORTS.filter((port) =>
      (each.length > 0 ? each : [controllers]).some((one) => {
        const kept = clientsOf(left, port, one);
        return !kept.includes(EVERYWHERE) && hasOthers(clientsOf(before, port, one), kept);
      }),
    );
  const [closed, admitted] = [portsLost(isEgress(before) === isEgress(after) ? after : {}), portsLost({})];
  if (closed.length > 0) return `no longer admits some clients to ${describePorts(closed)}`;
  // A larger number is a lower priority. A preview does not show the unchanged rules that may then take precedence.
  return admitted.length > 0 && Number(priorityOf(after)) > Number(priorityOf(before))
    ? `gets a lower priority, so another rule may deny its clients access to ${describePorts(admitted)}`
    : "";
}

/** Says which traffic of the controllers a new or changed rule denies. Empty if there is none. */
export function addedDenial(before: FirewallRule, after: FirewallRule, controllers: Controllers): string {
  if (after.disabled === true || listOf(after.denies).length === 0) return "";
  if (isDeepStrictEqual(effectOf(before), effectOf(after))) return "";
  const [to, from] = ["denies traffic to the controllers", "denies traffic from the controllers"];
  if (isEgress(after)) {
    if (selects(after, controllers) && includesAny(after.sourceRanges, controllers)) return from;
    return leadsTo(after, controllers) && ETCD_PORTS.some((port) => includesPort(after.denies, port))
      ? to
      : "";
  }
  if (selects(after, controllers) && leadsTo(after, controllers)) return to;
  return namesAny(after.sourceTags, after.sourceServiceAccounts, controllers) ? from : "";
}

/** What decides which traffic a rule matches and whether it wins, without its name, description and logging. */
function effectOf(rule: FirewallRule): unknown[] {
  const { network, disabled, denies, destinationRanges } = rule;
  const lists = [sourcesOf(rule), targetsOf(rule), listOf(destinationRanges)].map((list) => new Set(list));
  return [networkName(network), disabled === true, isEgress(rule), priorityOf(rule), denies, ...lists];
}

function describePorts(ports: readonly number[]): string {
  const list = new Intl.ListFormat("en-GB").format(ports.map(String));
  return `the controllers' ${ports.length === 1 ? "port" : "ports"} ${list}`;
}

/** Whether one of these ranges, tags or accounts is not among the known ones. */
function hasOthers(sources: readonly string[], known: readonly string[]): boolean {
  const others = sources.filter((source) => !known.includes(source));
  return uncoveredRanges(others, known).length > 0;
}

/** A network's name, from its name or from any form of its link. */
export function networkName(network: unknown): string {
  return String(network).replace(/.*\//, "");
}

/** Whether a preview does not show this value. */
export function isHidden(value: unknown): boolean {
  return value === UNKNOWN_VALUE || value === SECRET;
}

/** A rule without targets applies to every VM in its network. */
function selects(rule: FirewallRule, controllers: Controllers): boolean {
  return targetsOf(rule).length === 0 || namesAny(rule.targetTags, rule.targetServiceAccounts, controllers);
}

/** Whether one of these tags or accounts is the controllers'. A hidden one is assumed to be, unless it is a new account. */
function namesAny(tags: unknown, accounts: unknown, controllers: Controllers): boolean {
  const isTheirAccount = (email: string) =>
    controllers.accounts.some((own) => `${email}@`.startsWith(`${own}@`));
  return (
    listOf(tags).some((tag) => isHidden(tag) || controllers.tags.includes(tag)) ||
    listOf(accounts).some((email) => email === SECRET || isTheirAccount(email))
  );
}

/** A rule can be limited to some destinations. */
function leadsTo({ destinationRanges }: FirewallRule, controllers: Controllers): boolean {
  return includesAny(destinationRanges, controllers);
}

/** Whether a rule's ranges include a controller. An empty list does, and anything unreadable is assumed to. */
function includesAny(list: unknown, { addresses }: Controllers): boolean {
  const ranges = listOf(list).map(asRange);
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
  return sources.length > 0 ? sources : [EVERYWHERE];
}

function targetsOf({ targetTags, targetServiceAccounts }: FirewallRule): string[] {
  return [...listOf(targetTags), ...listOf(targetServiceAccounts)];
}

function isEgress({ direction }: FirewallRule): boolean {
  return direction === "EGRESS";
}

function priorityOf({ priority }: FirewallRule): unknown {
  return priority ?? DEFAULT_PRIORITY;
}

function listOf(value: unknown): string[] {
  return [value ?? []].flat().map(String);
}
