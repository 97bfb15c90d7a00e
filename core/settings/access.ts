import { holds, parseCidr } from "../cidr";
import { IAP_SOURCE_RANGE } from "../etcd/topology";
import type { Settings } from ".";
import { BASTION } from "./bastion";
import { choice, integer, list, type Report, text } from "./kinds";

/** Who may reach the cluster, and the address ranges. */
export const ACCESS = {
  podCidr: text({
    default: "10.200.0.0/16",
    description: "Pod address range; pods may reach kube-apiserver, port 6443, on the controllers.",
    effect: "firewall",
    check: checkRange,
  }),
  serviceCidr: text({
    default: "10.32.0.0/24",
    description:
      "The control plane's service address range; its first address is a name of the kubernetes certificate.",
    effect: "clients",
    check: checkRange,
  }),
  apiServerSourceRanges: list("string", {
    default: [],
    description: "Ranges of API servers outside the controllers that may reach etcd's client port 2379.",
    effect: "firewall",
    tidy: asRange,
    each: checkRange,
  }),
  metricsSourceRanges: list("string", {
    default: [],
    description: "Ranges of the Prometheus servers or agents that may read etcd's metrics, port 2381.",
    effect: "metrics",
    tidy: asRange,
    each: checkRange,
  }),
  sshReach: choice(["internal", "iap", "external", "bastion"], "use internal, iap, external or bastion", {
    default: "internal",
    description:
      "How Pulumi connects to the controllers, internal (inside the VPC), iap (from anywhere, by gcloud), external (public addresses) or bastion.",
    effect: "reach",
  }),
  sshSourceRanges: list("string", {
    default: [IAP_SOURCE_RANGE],
    description:
      "Ranges that may reach port 22; the default is Google's range for IAP. The subnet itself always may.",
    effect: "firewall",
    tidy: asRange,
    each: checkRange,
    check: checkSshSources,
  }),
  sshDialErrorLimit: integer({
    default: 60,
    description:
      "Failed SSH connections before a step gives up; 60 take 4.5 minutes where the port is closed, 10 where nothing answers.",
    effect: "phases",
    range: [1, 200],
  }),
  bastion: BASTION,
};

/** Each range opens a port, and none may come near to the world. */
export function checkRange(range: string, report: Report): void {
  const { prefixLength } = parseCidr(range) ?? {};
  if (prefixLength === undefined)
    report(range, "write an IPv4 range such as 10.240.0.0/24, with zero host bits");
  else if (prefixLength < 8) report(range, "name the range that needs it: /8 or smaller, never the world");
}

/** One address is a range of its own; one that ends in 0 may be a network whose length was forgotten. */
function asRange(text: string): string {
  return /^(\d+\.){3}[1-9]\d*$/.test(text) ? `${text}/32` : text;
}

function checkSshSources(ranges: readonly string[], report: Report, { sshReach }: Settings): void {
  if (ranges.length === 0) report(ranges, "write the ranges from which Pulumi or the bastion connects");
  if (sshReach === "external" && ranges.join() === IAP_SOURCE_RANGE) {
    const why = 'sshReach "external" connects to public addresses, and this is the range of IAP';
    report(ranges, `${why}; write the address of the machine that runs Pulumi`);
  }
  if (sshReach === "iap" && !ranges.some((range) => holds(range, IAP_SOURCE_RANGE)))
    report(ranges, `sshReach "iap" comes from ${IAP_SOURCE_RANGE}; add it`);
}
