import type { CheckReport } from "../../client/requests";
import { isRenewalPending } from "../../core/etcd/renewalDeadline";
import { type Target, toolCommand } from "../../core/toolCommand";
import type { Evidence } from "../health/evidence";
import { serving } from "../members/survey";
import type { Check, DifferenceId } from "./checkTable";
import type { DeclaredCluster, DeclaredMember } from "./declared";

/** One difference between the declared and the running cluster. */
export interface Difference {
  /** Names the kind of difference for scripts. Unlike the wording, it never changes. */
  readonly id: DifferenceId;
  /** What was checked, such as `unit ActiveState`. */
  readonly what: string;
  readonly declared: string;
  readonly found: string;
  /** The fix, if running the member's phases again would not help. */
  readonly fix?: string;
  /** It can wait for a convenient time, so it is not drift. */
  readonly isReminder?: boolean;
}

/** One difference and where it was found. */
export interface LocatedDifference extends Difference {
  /** A controller's name, or `cluster`. */
  readonly where: string;
  /** The row of the table. */
  readonly check: Check;
}

export const SEE_TROUBLESHOOTING = "see docs/operate/troubleshooting.md";

/** The differences that a controller reports for one check. A check that it leaves out does not pass. */
export function nodeDifferences(
  check: Check,
  { differences }: CheckReport,
  member: DeclaredMember,
  target: Target,
): Difference[] {
  const reported = differences[check] ?? [["check-failed", check, "an answer", "none"]];
  return reported.map(([id, what, declared, found]) => {
    const fix = fixOf(id, member, target);
    return { id, what, declared: declared || "none", found: found || "nothing", ...(fix ? { fix } : {}) };
  });
}

/** Chooses the fix here, not on the node: root on a controller could otherwise trick an operator into running a command. */
function fixOf(id: DifferenceId, { controller }: DeclaredMember, target: Target): string | undefined {
  switch (id) {
    case "unit-drop-in":
      return "on the controller, remove the drop-in and run `sudo systemctl daemon-reload`; `pulumi up` does not remove drop-ins";
    // `install` restores the rules too, but only while root can still reach the metadata server.
    case "metadata-rule-missing":
      return toolCommand(`ssh ${controller} sudo systemctl restart etcd-node-metadata`, target);
    case "marked-as-removed":
      return "before you upgrade to 3.6, see docs/operate/upgrade.md#members-marked-as-removed";
    case "exited-as-removed":
      return "if the member was removed by hand, see docs/operate/member-down.md#the-member-has-no-data; after an upgrade, see docs/operate/upgrade.md#roll-back-a-failed-upgrade";
    // No phase can fix this while the cause remains: a partition, or a frozen or starved machine.
    case "check-failed":
      return `run \`${toolCommand("status", target)}\`, and ${SEE_TROUBLESHOOTING}`;
    default:
      return undefined;
  }
}

/** Checks that the members report the same cluster ID, and that those with a quorum report the same leader. */
export function clusterDifferences(
  nodes: ReadonlyMap<string, CheckReport>,
  { members }: Evidence,
): Difference[] {
  const healthy = serving(members).map(({ controller }) => controller.name);
  return (["cluster", "leader"] as const).flatMap((name) => {
    const values = [...nodes]
      .filter(
        ([controller, node]) => node[name] !== "" && (name === "cluster" || healthy.includes(controller)),
      )
      .map(([controller, node]) => [controller, node[name]] as const);
    const distinct = new Set(values.map(([, value]) => value));
    // etcd reports the leader as 0 while there is none.
    if (distinct.size <= 1 && !distinct.has("0")) return [];
    const found = values.map(([controller, value]) => `${controller}: ${value}`).join(", ");
    const [id, what, guide] =
      name === "leader"
        ? (["leader-differs", "leader", "docs/operate/incidents.md"] as const)
        : (["cluster-id-differs", "cluster ID", "docs/operate/repairs.md#a-split-cluster"] as const);
    return [{ id, what, declared: "the same on every member", found, fix: `see ${guide}` }];
  });
}

/** Only the stack's outputs say when the API servers' certificates expire, so missing dates must not pass. */
export function missingExpiry(recordedExpiry: Readonly<Record<string, string>>): Difference[] {
  if (Object.keys(recordedExpiry).length > 0) return [];
  return [
    {
      id: "expiry-unknown",
      what: "certificate expiry",
      declared: "in the stack's outputs",
      found: "no dates to check",
      fix: "export the cluster's outputs(), and run `pulumi up` until it succeeds",
    },
  ];
}

/** Reports each replaced certificate until the old one expires, because `verify` cannot see which one the API servers use. */
export function pendingRenewals(cluster: DeclaredCluster, now: Date): Difference[] {
  return Object.entries(cluster.replacedCertificateExpiry)
    .filter(([, deadline]) => isRenewalPending(deadline, now))
    .map(([name, deadline]) => {
      const hasPassed = Date.parse(deadline) <= now.getTime();
      const install = hasPassed
        ? "install the new one and caCertPem on the API servers now"
        : "install the new one on the API servers before then";
      return {
        id: "client-certificate-replaced",
        what: `certificate ${name} was replaced`,
        declared: "the API servers use the new one",
        found: `cannot be checked from here; the old one ${hasPassed ? "stopped working" : "expires"} at ${deadline}`,
        fix: `${install}, if you have not already: docs/operate/certificates.md`,
        isReminder: true,
      };
    });
}
