import { allowsPort, type FirewallRule } from "../../firewallRules.ts";
import { isOutsideCluster, TYPES } from "../changes.ts";
import { type RuleInput, subjectOf, type Violation } from "../violation.ts";

/** The ports that must never be open to the world: SSH, etcd, kube-apiserver. */
const GUARDED_PORTS = [22, 2379, 2380, 6443];

/** Shorter prefixes are refused, or two /1 ranges would get around a rule against /0. */
const SHORTEST_PREFIX = { ipv4: 8, ipv6: 32 };

/** Finds rules that open SSH, etcd or the API servers to the Internet, or to a range almost as wide. */
export function exposureRules({ changes }: RuleInput): Violation[] {
  const rules = changes.filter(({ type, op }) => type === TYPES.firewall && op !== "same" && op !== "delete");
  return rules.flatMap(({ urn, name, new: now }) =>
    exposuresOf(now?.inputs ?? {}, urn).map(({ ports, range, ...violation }) => ({
      rule: "open-to-world",
      subject: subjectOf(`${name}:${ports.join("-")}@${range.replace(/[()]/g, "")}`),
      ...violation,
    })),
  );
}

/** Lists the source ranges of a firewall rule that are too wide for a guarded port. */
export function exposuresOf(inputs: FirewallRule, urn: string) {
  const ports = GUARDED_PORTS.filter((port) => allowsPort(inputs, port));
  if (ports.length === 0) return [];
  return wideRanges(inputs).map((range) => ({
    ports,
    range,
    reason: `port ${ports.join(", ")} is open to ${range}`,
    safeWay: `list only the ranges that need access, each /8 or smaller, in ${whereRangesAre(ports, urn)}`,
  }));
}

function whereRangesAre(ports: readonly number[], urn: string): string {
  if (isOutsideCluster(urn)) return "this rule's sourceRanges, unless the port is meant to be public";
  return ports.includes(22) ? "sshSourceRanges" : ports.includes(2379) ? "apiServerSourceRanges" : "podCidr";
}

function wideRanges({ sourceRanges, sourceTags, sourceServiceAccounts }: FirewallRule): string[] {
  const isEmpty = (list: unknown) => list === undefined || (Array.isArray(list) && list.length === 0);
  // Compute Engine treats a rule without a source as open to everyone.
  if (isEmpty(sourceRanges))
    return isEmpty(sourceTags) && isEmpty(sourceServiceAccounts) ? ["0.0.0.0/0"] : [];
  if (!Array.isArray(sourceRanges)) return ["(hidden in the preview)"];
  return sourceRanges.flatMap((range) => {
    const [, address, prefix] = /^([0-9a-f.:]+)(?:\/(\d{1,3}))?$/i.exec(String(range)) ?? [];
    // A value that is not a range could be a secret, so it is not printed.
    if (address === undefined) return ["(not a range)"];
    const shortest = address.includes(":") ? SHORTEST_PREFIX.ipv6 : SHORTEST_PREFIX.ipv4;
    return Number(prefix ?? 128) < shortest ? [String(range)] : [];
  });
}
