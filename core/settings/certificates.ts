import { parseIpv4 } from "../cidr.ts";
import { memberDnsName, memberSans } from "../etcd/certificates.ts";
import { controllersOf } from "../etcd/topology.ts";
import type { Settings } from "./index.ts";
import { choice, flag, integer, list } from "./kinds.ts";
import { type Loss, lossOf, lostKubernetesNames, nothing, unmatchedNames, whenTurnedOff } from "./losses.ts";
import { OWN_CA } from "./ownCa.ts";
import { HOURS } from "./units.ts";

const DNS_NAME = /^(\*\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$/i;

/** Certificate lifetimes, CA generations and names. etcd 3.4.10 (Go 1.12) does not support Ed25519 certificates. */
export const CERTIFICATES = {
  certKeyAlgorithm: choice(["ECDSA", "RSA"], "use ECDSA (P-256) or RSA (2048 bits)", {
    default: "ECDSA",
    description:
      "Key algorithm for leaf certificates and for CAs created from now on: ECDSA (P-256) or RSA (2048 bits).",
    effect: "leaves",
    takesAway: nothing,
  }),
  certValidityHours: integer({
    unit: HOURS,
    // Only `pulumi up` renews a certificate, and only a person can deliver it to the API servers.
    default: 87600,
    description:
      "Lifetime of each leaf certificate, in hours. A certificate also stops working when its CA expires.",
    effect: "leaves",
    takesAway: nothing,
    range: [1, 87600],
  }),
  certEarlyRenewalHours: integer({
    unit: HOURS,
    default: 720,
    description: "`pulumi up` renews a leaf certificate that expires within this many hours.",
    effect: "leaves",
    takesAway: nothing,
    check: (hours, report, all) => {
      const last = Math.max(all.certValidityHours - 1, 0);
      if (hours < 0 || hours > last)
        report(
          hours,
          `use 0 to ${last}, less than certValidityHours, or every up would renew the certificates`,
        );
    },
  }),
  caValidityHours: integer({
    unit: HOURS,
    default: 87600,
    description: "Lifetime of CAs created from now on, in hours.",
    effect: "nextCa",
    takesAway: nothing,
    range: [1, 262800],
  }),
  caTrusted: list("number", {
    default: [1],
    description:
      "The numbers (generations) of the CAs that members and clients trust: one, or two during a rotation.",
    effect: "trust",
    takesAway: (was, now) =>
      lossOf(
        "stops trusting a CA",
        "the members reject clients whose certificate is from CA",
        was.filter((generation) => !now.includes(generation)),
      ),
    check: (trusted, report) => {
      if (trusted.length === 0 || trusted.length > 2)
        report(trusted, "trust one CA generation, or two while rotating");
      if (!trusted.every((n) => Number.isInteger(n) && n >= 1) || new Set(trusted).size !== trusted.length)
        report(trusted, "write distinct whole numbers, 1 or higher");
    },
  }),
  caActive: integer({
    default: 1,
    description: "The generation of the CA that signs the leaf certificates.",
    effect: "signer",
    takesAway: lostSigner,
    check: (active, report, all) => {
      if (!all.caTrusted.includes(active))
        report(active, `use one of the trusted generations (caTrusted: ${JSON.stringify(all.caTrusted)})`);
    },
  }),
  ...OWN_CA,
  memberDnsNames: list("string", {
    default: [],
    description:
      "Extra DNS names for the members' certificates. `%d` stands for the controller's number, as in `etcd-%d.example.com`. You create the DNS records.",
    effect: "memberNames",
    takesAway: lostMemberNames,
    each: (name, report) => {
      if (!isDnsName(memberDnsName(name, 0)))
        report(name, "write DNS names such as etcd.example.com or etcd-%d.example.com");
    },
  }),
  peerMembersOnly: flag({
    default: false,
    description:
      "Accept only member certificates on the peer port, instead of any certificate that the CA has signed.",
    effect: "restart",
    takesAway: whenTurnedOff({
      summary: "turns off peerMembersOnly",
      detail: "the peer port no longer requires a member's certificate",
    }),
  }),
  exportCaKey: flag({
    default: false,
    description:
      "Export the active CA's private key as a secret output. Anyone with this key can issue certificates with full access to etcd.",
    effect: "output",
    takesAway: whenTurnedOff({
      summary: "removes the output caKeyPem",
      detail: "a stack that reads it can no longer issue certificates",
    }),
  }),
  exportSshAccess: flag({
    default: false,
    description:
      "Export each controller's SSH connection details, including the deploy key, as a secret output. Needed to run a control plane on the controllers.",
    effect: "output",
    takesAway: whenTurnedOff({
      summary: "removes the output sshAccess",
      detail: "a stack that reads it can no longer connect to the controllers",
    }),
  }),
  extraSans: list("string", {
    default: [],
    description:
      "Extra DNS names and IPv4 addresses for the `kubernetes` certificate, which the API servers serve.",
    effect: "clients",
    takesAway: (was, _now, all): Loss | undefined => lostKubernetesNames(was, all),
    output: "late",
    each: (san, report) => {
      if (parseIpv4(san) === undefined && !isDnsName(san)) report(san, "write DNS names and IPv4 addresses");
    },
  }),
};

function isDnsName(name: string): boolean {
  return DNS_NAME.test(name) && !/^[\d.]+$/.test(name);
}

function lostSigner(was: number, now: number): Loss | undefined {
  if (was === now) return undefined;
  return {
    summary: "changes the signing CA",
    detail: `clients that do not trust CA ${now} yet can no longer connect to etcd`,
  };
}

function lostMemberNames(was: readonly string[], now: readonly string[], all: Settings): Loss | undefined {
  const lost = controllersOf(all).flatMap((controller) => {
    const kept = memberSans(controller, now).dnsNames;
    return unmatchedNames(memberSans(controller, was).dnsNames, kept);
  });
  return lossOf("removes a name from the members' certificates", "they are no longer valid for", lost);
}
