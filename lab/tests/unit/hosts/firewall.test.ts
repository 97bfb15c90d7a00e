import type { FirewallRule, HostSpec } from "../../../hosts/backend.ts";
import { renderFirewall } from "../../../hosts/firewall.ts";

const host = (name: string, ip: string, tags: string[]): HostSpec => ({
  name,
  ip,
  tags,
  bootDiskId: `boot-${name}`,
  attachedDisks: [],
  release: "bookworm",
  network: "vpc",
});
const C0 = host("controller-0", "10.240.0.10", ["controller"]);
const C1 = host("controller-1", "10.240.0.11", ["controller", "extra"]);
const WORKER = host("worker-0", "10.240.0.20", ["worker"]);
const HOSTS = [C0, C1, WORKER];

const RULE: FirewallRule = {
  name: "rule",
  network: "vpc",
  sourceRanges: ["10.240.0.0/24"],
  sourceTags: [],
  targetTags: [],
  protocols: [{ protocol: "tcp", ports: ["22"] }],
};

/** The lines that are about the rules. */
function rulesOf(rules: Partial<FirewallRule>[], on: HostSpec = C0, hosts = HOSTS): string[] {
  const text = renderFirewall(
    rules.map((rule) => ({ ...RULE, ...rule })),
    on,
    hosts,
  );
  return text
    .split("\n")
    .slice(7, -3)
    .map((line) => line.trim());
}

test("the script replaces the previous table in one transaction", () => {
  const rules: FirewallRule[] = [
    {
      ...RULE,
      name: "etcd",
      sourceRanges: [],
      sourceTags: ["controller"],
      targetTags: ["controller"],
      protocols: [{ protocol: "tcp", ports: ["2379", "2380-2381"] }],
    },
    { ...RULE, name: "ssh" },
  ];
  expect(renderFirewall(rules, C0, HOSTS)).toBe(`table inet gce_firewall
delete table inet gce_firewall
table inet gce_firewall {
  chain input {
    type filter hook input priority -10; policy drop;
    iif lo accept
    ct state established,related accept
    ip saddr 169.254.169.254 accept
    ip saddr { 10.240.0.10, 10.240.0.11 } tcp dport { 2379, 2380-2381 } accept comment "etcd"
    ip saddr { 10.240.0.0/24 } tcp dport { 22 } accept comment "ssh"
  }
}
`);
});

const METADATA = "ip saddr 169.254.169.254 accept";
const SSH = 'ip saddr { 10.240.0.0/24 } tcp dport { 22 } accept comment "rule"';

test("a rule applies to hosts with any of its target tags, or to all hosts if it has none", () => {
  expect(rulesOf([{ targetTags: ["controller"] }], C0)).toEqual([METADATA, SSH]);
  expect(rulesOf([{ targetTags: ["worker", "extra"] }], C1)).toEqual([METADATA, SSH]);
  expect(rulesOf([{ targetTags: ["controller"] }], WORKER)).toEqual([METADATA]);
  expect(rulesOf([{ targetTags: [] }], WORKER)).toEqual([METADATA, SSH]);
});

test("a source tag that no host has allows nobody, rather than everybody", () => {
  expect(rulesOf([{ sourceRanges: [], sourceTags: ["no one"] }])).toEqual([METADATA]);
  expect(rulesOf([{ sourceRanges: [], sourceTags: ["worker"] }], C0, [C0, C1])).toEqual([METADATA]);
});

test("rules and tags of another network open nothing", () => {
  const other = { ...WORKER, network: "other", tags: ["controller"], ip: "10.138.0.2" };
  const rule = { sourceRanges: [], sourceTags: ["controller"] };
  expect(rulesOf([{ network: "other" }])).toEqual([METADATA]);
  expect(rulesOf([rule], C1, [C1, other])).toEqual([METADATA, SSH.replace("0.0/24", "0.11")]);
});
