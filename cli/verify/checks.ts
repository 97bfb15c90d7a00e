import { extname } from "node:path";
import type { CheckReport } from "../../client/requests";
import { isRenewalPending } from "../../core/etcd/renewalDeadline";
import { pulumiCommand, type Target, toolCommand } from "../../core/toolCommand";
import type { Evidence } from "../health/evidence";
import { type FindingId, fixOf as fixOfFinding } from "../health/finding";
import { unfinishedUpFindings } from "../health/health";
import { isPending } from "../health/pendingPhases";
import { hasQuorum } from "../health/service";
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
  /** The findings of `status` that explain it, the most direct first. */
  readonly followsFrom?: readonly FindingId[];
  /** The findings of `status` whose cause it may be. */
  readonly mayCause?: readonly FindingId[];
}

/** One difference and where it was found. */
export interface LocatedDifference extends Difference {
  /** A controller's name, or `cluster`. */
  readonly where: string;
  /** The row of the table. */
  readonly check: Check;
}

export const SEE_TROUBLESHOOTING = "see docs/operate/troubleshooting.md";

/** The findings that say why etcd is not running on a controller, or is not ready. */
const ETCD_IS_DOWN: readonly FindingId[] = [
  "member-restarting",
  "member-stopped",
  "member-unhealthy",
  "member-isolated",
  "member-no-data",
  "data-rolled-back",
  "data-unreadable",
  "data-disk-unmounted",
  "restore-unfinished",
  "majority-data-lost",
  "no-quorum",
];

/** The differences that a controller reports for one check. A check that it leaves out does not pass. */
export function nodeDifferences(
  check: Check,
  { differences }: CheckReport,
  member: DeclaredMember,
  evidence: Evidence,
): Difference[] {
  const reported = differences[check] ?? [["check-failed", check, "an answer", "none"]];
  return reported.map(([id, what, declared, found]): Difference => {
    const fix = fixOf(id, member, evidence.target) ?? fixAfterUnfinishedRun(check, id, member, evidence);
    const difference = { id, what, declared: declared || "none", found: found || "nothing" };
    const { followsFrom = [], mayCause = [] } = relationsOf(difference, check);
    // An unfinished run explains whatever its remaining phases set up. What needs a fix by hand may have stopped it.
    const needsFixByHand = fix !== undefined && id !== "check-failed";
    const isLeftByRun = !needsFixByHand && isPending(member.controller, evidence.pendingPhases);
    return {
      ...difference,
      ...(fix ? { fix } : {}),
      followsFrom: isLeftByRun ? ["up-unfinished"] : followsFrom,
      // The phases fail without a quorum, so the steps that bring it back stay first.
      mayCause: hasQuorum(evidence)
        ? [...mayCause, ...(needsFixByHand ? ["up-unfinished" as const] : [])]
        : [],
    };
  });
}

function relationsOf(
  { id, what, declared }: Difference,
  check: Check,
): Pick<Difference, "followsFrom" | "mayCause"> {
  switch (id) {
    case "unit-state":
      // These are systemd's values for a running unit. A restore also disables the unit.
      return {
        followsFrom: ["active", "running"].includes(declared) ? ETCD_IS_DOWN : ["restore-unfinished"],
      };
    case "wal-missing":
      return { followsFrom: ["member-no-data", "restore-unfinished"] };
    case "file-changed":
      // Here `what` is a path. etcd starts without sshd's settings, and without the program's modules.
      return check === "hardening" || extname(what) === ".py" ? {} : { mayCause: ["member-stopped"] };
    case "unit-drop-in":
    case "wrong-release":
    case "exited-as-removed":
      return { mayCause: ["member-stopped"] };
    case "certificate-invalid":
      return { mayCause: ["member-stopped", "member-unhealthy", "member-isolated"] };
    case "metadata-rule-missing":
      return { mayCause: ["backup-failed"] };
    default:
      return {};
  }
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

/** Only `install` sets up the hardening and the data disk, and a run that has got past it does not repeat it. */
function fixAfterUnfinishedRun(
  check: Check,
  id: DifferenceId,
  { install }: DeclaredMember,
  { pendingPhases, target }: Evidence,
): string | undefined {
  const needsInstall = check === "hardening" || (check === "data disk" && id === "file-changed");
  const isPastInstall = pendingPhases.length > 0 && !pendingPhases.some((phase) => install.endsWith(phase));
  if (!needsInstall || !isPastInstall) return undefined;
  return `once no other run is going: ${pulumiCommand(`up --replace '**::${install}'`, target)}`;
}

/** The usual fix: replacing a phase's Command runs that phase again, and every phase after it. */
export function runPhases(command: string, evidence: Evidence): string {
  // An `up` that stopped halfway leaves differences on every member, and has to finish before anything is replaced.
  const [unfinished] = unfinishedUpFindings(evidence);
  if (unfinished) return fixOfFinding(unfinished);
  const replace = pulumiCommand(`up --replace '**::${command}'`, evidence.target);
  return hasQuorum(evidence) === false ? `once the cluster has a quorum: ${replace}` : replace;
}

/** Checks that the members report the same cluster ID, and that those with a quorum report the same leader. */
export function clusterDifferences(
  nodes: ReadonlyMap<string, CheckReport>,
  { members }: Evidence,
): Difference[] {
  const healthy = serving(members).map(({ controller }) => controller.name);
  return (["cluster", "leader"] as const).flatMap((name): Difference[] => {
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
    return [
      {
        id,
        what,
        declared: "the same on every member",
        found,
        fix: `see ${guide}`,
        followsFrom: ["cluster-split"],
      },
    ];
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
