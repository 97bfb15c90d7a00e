import type { CheckReport } from "../../client/requests";
import { releaseAdvice } from "../../core/etcd/defects";
import { checkOf, type Evidence } from "../health/evidence";
import { assess } from "../health/health";
import { PATHS, probedMembers } from "../health/paths";
import { reached, serving } from "../members/survey";
import { causeOf, suspectsFor } from "./causes";
import {
  clusterDifferences,
  type Difference,
  type LocatedDifference,
  missingExpiry,
  nodeDifferences,
  pendingRenewals,
  runPhases,
  SEE_TROUBLESHOOTING,
} from "./checks";
import { CHECKS, type Check, checksWhere, NO_ANSWER } from "./checkTable";
import type { CloudResult } from "./cloud";
import type { DeclaredCluster } from "./declared";
import { asDifference, CLUSTER } from "./healthRows";
import { memberDifferences } from "./memberList";
import { canRun, wasCompared } from "./needs";
import type { Answer } from "./runChecks";

/** What was found out about the running cluster. */
export interface LiveState {
  readonly evidence: Evidence;
  /** In the order of the declared members. */
  readonly answers: readonly Answer[];
  readonly cloud: CloudResult;
}

export interface ReportedFinding extends Required<Omit<LocatedDifference, "followsFrom" | "mayCause">> {
  /** It follows from another finding, and has that one's fix. Only the JSON lists it. */
  readonly isConsequence: boolean;
}

/** The outcome of a verification. */
export interface VerifyReport {
  readonly controllers: readonly string[];
  /** Rows of the table: a check and its result on each controller. */
  readonly rows: readonly { readonly check: string; readonly cells: readonly Cell[] }[];
  readonly findings: readonly ReportedFinding[];
  /** The checks that could not run, each with the reason. */
  readonly unchecked: CloudResult["unchecked"];
  /** Advice about what is declared. It is kept out of the findings, which scripts expect to be empty for a sound cluster. */
  readonly notes: readonly string[];
  readonly hasDrift: boolean;
}

/** `due` is a reminder, not drift. `-` means that the check could not run, or got no answer. */
export type Cell = "ok" | "DRIFT" | "due" | "-";

/**
 * Compares the running cluster with what is declared.
 *
 * @param expiryDays certificates that expire within this many days count as drift.
 */
export function compare(cluster: DeclaredCluster, live: LiveState, expiryDays = 0): VerifyReport {
  const { evidence, cloud } = live;
  const { nodes, failures } = reportsIn(cluster, live);
  const health = assess(evidence, expiryDays);
  const shared = [...new Set([...health.actionable, ...health.findings])].flatMap(asDifference);
  const ofCluster = (check: Check, differences: readonly Difference[]): LocatedDifference[] =>
    differences.map((difference) => ({ where: CLUSTER, check, ...difference }));
  const own = [
    ...cloud.differences,
    ...failures,
    ...reportedDifferences(cluster, nodes, evidence).filter(
      ({ id, where }) => !shared.some((finding) => finding.id === id && finding.where === where),
    ),
    ...ofCluster("one cluster", clusterDifferences(nodes, evidence)),
    ...ofCluster("expiry", missingExpiry(evidence.recordedExpiry)),
    ...ofCluster("API servers", pendingRenewals(cluster, evidence.now)),
  ];
  const suspects = own.filter((difference) => !causeOf(difference, shared));
  // The operator starts with the first command, so that is the one that `status` gives, unless `verify` has found a cause.
  const inOrder = new Set([
    ...shared.flatMap((finding) => [...suspectsFor(finding, suspects), finding]),
    ...own,
  ]);
  const findings = [...inOrder]
    .map((finding): ReportedFinding => {
      const cause = causeOf(finding, shared);
      const fix = fixFor(cause ?? finding, suspects, cluster, evidence);
      const { followsFrom, mayCause, ...reported } = finding;
      return { isReminder: false, ...reported, fix, isConsequence: cause !== undefined };
    })
    .sort((a, b) => rankOf(a) - rankOf(b));
  return {
    controllers: cluster.members.map(({ controller }) => controller),
    rows: rowsOf(cluster, nodes, findings, live),
    findings,
    unchecked: { ...cloud.unchecked, ...evidence.unchecked },
    notes: notesAbout(cluster),
    hasDrift: findings.some(({ isReminder }) => !isReminder),
  };
}

function rankOf({ id, isConsequence, isReminder }: ReportedFinding): number {
  // Most other fixes run `pulumi up`, which would re-encrypt the state.
  if (id === "state-key-differs") return 0;
  return isConsequence ? 3 : isReminder ? 2 : 1;
}

/** The members have different releases after an upgrade that stopped halfway. */
function notesAbout({ members }: DeclaredCluster): string[] {
  const releases = new Set(members.map(({ version }) => version));
  return [...releases].flatMap((release) => releaseAdvice(release, members.length) ?? []);
}

/** A controller that gave no status is left out, because the health model has already said why. */
function reportsIn({ members }: DeclaredCluster, { evidence, answers }: LiveState) {
  const withStatus = reached(evidence.members).map(({ controller }) => controller.name);
  const nodes = new Map<string, CheckReport>();
  const failures: LocatedDifference[] = [];
  for (const [index, { controller }] of members.entries()) {
    const answer = answers[index] ?? { error: "the check was not run" };
    if (!withStatus.includes(controller)) continue;
    if ("report" in answer) nodes.set(controller, answer.report);
    else
      failures.push({
        id: "check-failed",
        where: controller,
        check: "reached by SSH",
        what: "SSH",
        declared: "an answer",
        found: answer.error,
        fix: SEE_TROUBLESHOOTING,
      });
  }
  return { nodes, failures };
}

function reportedDifferences(
  cluster: DeclaredCluster,
  nodes: ReadonlyMap<string, CheckReport>,
  evidence: Evidence,
): LocatedDifference[] {
  return checksWhere(({ by }, check) => by === "node" || check === "member list").flatMap((check) =>
    cluster.members.flatMap((member) => {
      const node = nodes.get(member.controller);
      if (!node) return [];
      const differences =
        check === "member list"
          ? listDifferences(cluster, node, evidence)
          : nodeDifferences(check, node, member, evidence);
      return differences
        .map((difference): LocatedDifference => ({ where: member.controller, check, ...difference }))
        .filter((difference) => wasCompared(difference, evidence));
    }),
  );
}

function listDifferences(
  cluster: DeclaredCluster,
  { members }: CheckReport,
  evidence: Evidence,
): Difference[] {
  try {
    return memberDifferences(cluster, members.join("\n"), evidence);
  } catch (error) {
    const found = (error as Error).message;
    return [
      {
        id: "check-failed",
        what: "member list",
        declared: "a valid response",
        found,
        fix: "see MEMBER_LIST_INVALID in docs/operate/error-codes.md",
      },
    ];
  }
}

function fixFor(
  finding: LocatedDifference,
  suspects: readonly LocatedDifference[],
  cluster: DeclaredCluster,
  evidence: Evidence,
): string {
  const member = cluster.members.find(({ controller }) => controller === finding.where);
  const fix = finding.fix ?? runPhases(member?.install ?? cluster.membership, evidence);
  const [suspect] = suspectsFor(finding, suspects);
  return suspect
    ? `First fix the likely cause, which is listed above (in the row "${suspect.check}"). If that does not help: ${fix}`
    : fix;
}

function rowsOf(
  cluster: DeclaredCluster,
  nodes: ReadonlyMap<string, CheckReport>,
  findings: readonly LocatedDifference[],
  { evidence, cloud }: LiveState,
): VerifyReport["rows"] {
  const cell = (check: Check, controller: string): Cell => {
    const found = findings.filter((f) => f.check === check && [controller, CLUSTER].includes(f.where));
    if (found.length > 0 && found.every(({ id }) => NO_ANSWER.includes(id))) return "-";
    if (found.length > 0) return found.every(({ isReminder }) => isReminder) ? "due" : "DRIFT";
    if (!canRun(check, controller, evidence)) return "-";
    if (CHECKS[check].by === "cloud") return cloud.unchecked[check] === undefined ? "ok" : "-";
    const compared = (check === PATHS ? probedMembers : serving)(evidence.members).map(
      (each) => each.controller.name,
    );
    const isCompared = compared.length > 1 && compared.includes(controller) && !(check in evidence.unchecked);
    if (CHECKS[check].by === "members" && !isCompared) return "-";
    return nodes.has(controller) && !(checkOf(check, controller) in evidence.unchecked) ? "ok" : "-";
  };
  const checks = checksWhere(({ by, onlyWith }, check) => {
    if (onlyWith === "backups") return evidence.bucket !== undefined;
    if (onlyWith === "findings") return findings.some((finding) => finding.check === check);
    return by !== "members" || cluster.members.length > 1;
  });
  return checks.map((check) => ({
    check,
    cells: cluster.members.map(({ controller }) => cell(check, controller)),
  }));
}
