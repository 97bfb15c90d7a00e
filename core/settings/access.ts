import { containsRange, parseCidr } from "../cidr.ts";
import { kubernetesSans } from "../etcd/certificates.ts";
import { IAP_SOURCE_RANGE } from "../etcd/topology.ts";
import { BASTION } from "./bastion.ts";
import type { Settings } from "./index.ts";
import { choice, integer, list, type ReportProblem, text } from "./kinds.ts";
import { type Loss, lostKubernetesNames, lostRanges, nothing, whenTurnedOff } from "./losses.ts";

/** Who may reach the cluster, and the address ranges. */
export const ACCESS = {
  podCidr: text({
    default: "10.200.0.0/16",
    description: "Pod address range. Pods may reach kube-apiserver on the controllers, port 6443.",
    effect: "firewall",
    takesAway: (was, now, all): Loss | undefined =>
      lostRanges("takes away pods' access", 6443, [was], [now, all.subnetCidr]),
    check: checkRange,
  }),
  serviceCidr: text({
    default: "10.32.0.0/24",
    description:
      "Kubernetes service address range. Its first address is added to the `kubernetes` certificate.",
    effect: "clients",
    takesAway: (was, _now, all): Loss | undefined =>
      lostKubernetesNames(kubernetesSans([], was, []).ipAddresses, all),
    check: checkRange,
  }),
  apiServerSourceRanges: list("string", {
    default: [],
    description:
      "Address ranges that may reach etcd's client port 2379, for API servers that do not run on the controllers.",
    effect: "firewall",
    takesAway: (was, now) =>
      lostRanges(
        now.length === 0 ? "locks out the API servers" : "takes away API servers' access",
        2379,
        was,
        now,
      ),
    output: "elements",
    normalize: asRange,
    each: checkRange,
  }),
  metricsSourceRanges: list("string", {
    default: [],
    description: "Address ranges that may scrape etcd's metrics on port 2381.",
    effect: "metrics",
    takesAway: (was, now) => lostRanges("takes away access to the metrics", 2381, was, now),
    output: "elements",
    normalize: asRange,
    each: checkRange,
  }),
  sshReach: choice(["internal", "iap", "external", "bastion"], "use internal, iap, external or bastion", {
    default: "iap",
    description:
      "How Pulumi connects to the controllers: iap (from anywhere, through gcloud), internal (from inside the VPC), external (public addresses) or bastion.",
    effect: "reach",
    takesAway: lostReach,
  }),
  sshSourceRanges: list("string", {
    default: [IAP_SOURCE_RANGE],
    description:
      "Address ranges that may reach port 22, in addition to subnetCidr. The default is Google's range for IAP.",
    effect: "firewall",
    takesAway: (was, now, all): Loss | undefined =>
      lostRanges("takes away SSH access", 22, was, [...now, all.subnetCidr]),
    output: "elements",
    normalize: asRange,
    each: checkRange,
    check: checkSshSources,
  }),
  sshDialErrorLimit: integer({
    default: 60,
    description:
      "Number of failed SSH connection attempts before a step fails. 60 attempts take 4.5 minutes if the port is closed, and 10 minutes if nothing answers.",
    effect: "phases",
    takesAway: nothing,
    range: [1, 200],
  }),
  bastion: BASTION,
  osLoginServiceAccount: text({
    default: "",
    description:
      "Turns on OS Login. Pulumi and the command-line tool then log in as this existing service account, and the VMs have no SSH key in their metadata.",
    effect: "login",
    takesAway: whenTurnedOff({
      summary: "turns off OS Login",
      detail: "the VMs accept the SSH key in their metadata, and IAM no longer decides who can log in",
    }),
    // IAM policies put this prefix before an account.
    normalize: (email) => email.replace(/^serviceAccount:/i, "").toLowerCase(),
    pattern: [
      /^([-a-z0-9]+@[-.a-z0-9]+\.gserviceaccount\.com)?$/,
      "write the email of a service account, NAME@PROJECT.iam.gserviceaccount.com; a person's account cannot be used",
    ],
  }),
};

/** Validates a firewall range. Each one opens a port, so anything wider than /8 is refused. */
export function checkRange(range: string, report: ReportProblem): void {
  const { prefixLength } = parseCidr(range) ?? {};
  if (prefixLength === undefined)
    report(range, "write an IPv4 range such as 10.240.0.0/24, with zero host bits");
  else if (prefixLength < 8) report(range, "use only the range that needs access, /8 or narrower");
}

/**
 * Turns a single address into a /32. One that ends in 0 is left as it is, because it may be a network without its
 * prefix length.
 */
function asRange(text: string): string {
  return /^(\d+\.){3}[1-9]\d*$/.test(text) ? `${text}/32` : text;
}

function checkSshSources(ranges: readonly string[], report: ReportProblem, { sshReach }: Settings): void {
  if (ranges.length === 0) report(ranges, "write the ranges from which Pulumi or the bastion connects");
  else if (sshReach === "external" && ranges.join() === IAP_SOURCE_RANGE) {
    const why = 'sshReach "external" connects to public addresses, but this is the IAP range';
    report(ranges, `${why}; write the address of the machine that runs Pulumi`);
  } else if (sshReach === "iap" && !ranges.some((range) => containsRange(range, IAP_SOURCE_RANGE)))
    report(
      ranges,
      `sshReach "iap", which is the default, connects from ${IAP_SOURCE_RANGE}; add it, or set sshReach to the route that you use`,
    );
}

function lostReach(was: string, now: string): Loss | undefined {
  if (was === now) return undefined;
  return {
    summary: "changes how SSH reaches the controllers",
    detail: `a machine that relies on sshReach "${was}" may no longer be able to run Pulumi or the command-line tool`,
  };
}
