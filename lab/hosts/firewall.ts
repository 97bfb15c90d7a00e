import type { FirewallRule, HostSpec } from "./backend.ts";
import { METADATA_IP } from "./names.ts";

/** The nftables table in each host's namespace that simulates the VPC's firewall. */
export const TABLE = "gce_firewall";

/**
 * Renders the rules for one host as an nft script, which replaces the previous rules in one transaction. Incoming
 * traffic is dropped unless a rule allows it, and all outgoing traffic is allowed.
 * https://cloud.google.com/firewall/docs/firewalls
 */
export function renderFirewall(
  rules: readonly FirewallRule[],
  host: HostSpec,
  hosts: readonly HostSpec[],
): string {
  const peers = hosts.filter((other) => other.network === host.network);
  const own = rules
    .filter((rule) => rule.network === host.network)
    .filter(({ targetTags }) => targetTags.length === 0 || targetTags.some((tag) => host.tags.includes(tag)));
  return [
    `table inet ${TABLE}`,
    `delete table inet ${TABLE}`,
    `table inet ${TABLE} {`,
    "  chain input {",
    "    type filter hook input priority -10; policy drop;",
    "    iif lo accept",
    "    ct state established,related accept",
    `    ip saddr ${METADATA_IP} accept`,
    ...own.flatMap((rule) => renderRule(rule, peers)).map((line) => `    ${line}`),
    "  }",
    "}",
    "",
  ].join("\n");
}

function renderRule(rule: FirewallRule, hosts: readonly HostSpec[]): string[] {
  const tagged = hosts.filter((h) => h.tags.some((tag) => rule.sourceTags.includes(tag))).map((h) => h.ip);
  const sources = [...rule.sourceRanges, ...tagged];
  if (sources.length === 0) return [];
  const from = sources.includes("0.0.0.0/0") ? "" : `ip saddr { ${[...new Set(sources)].join(", ")} } `;
  return rule.protocols.map(
    ({ protocol, ports }) => `${from}${match(protocol, ports)}accept comment "${rule.name}"`,
  );
}

function match(protocol: string, ports: readonly string[]): string {
  if (protocol === "all") return "";
  if (ports.length === 0) return `meta l4proto ${protocol} `;
  return `${protocol} dport { ${ports.join(", ")} } `;
}
