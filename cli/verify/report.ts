import type { CheckReport } from "../../client/requests.ts";
import { releaseAdvice } from "../../core/etcd/defects.ts";
import { CATALOGUE } from "../health/catalogue.ts";
import type { ExpiryDays } from "../health/certificates.ts";
import { checkOf, type Evidence } from "../health/evidence.ts";
import { type Finding, fixOf } from "../health/finding.ts";
import { findingsIn } from "../health/health.ts";
import { inOrder, type Ordered } from "../health/order.ts";
import { PATHS, probedMembers } from "../health/paths.ts";
import { reached, serving } from "../members/survey.ts";
import { clusterDifferences, missingExpiry, nodeDifferences, SEE_TROUBLESHOOTING } from "./checks.ts";
import { CHECKS, type Check, checksWhere } from "./checkTable.ts";
import type { CloudResult } from "./cloud.ts";
import type { DeclaredCluster } from "./declared.ts";
import { memberDifferences } from "./memberList.ts";
import { canRun, wasCompared } from "./needs.ts";
import type { Answer } from "./runChecks.ts";

const CLUSTER = "cluster";
const NO_BACKUPS =
  "This cluster is protected, but has no backups, so a bad deletion or the loss of its disks cannot be undone: docs/operate/backup.md#set-it-up";
const NO_ALERTS =
  "This cluster is protected, but has no alerts of its own. Unless you monitor it in another way, nobody is told when it breaks: docs/operate/monitoring.md#alerts-by-email";

/** What was found out about the running cluster. */
export interface LiveState {
  readonly evidence: Evidence;
  /** In the order of the declared members. */
  readonly answers: readonly Answer[];
  readonly cloud: CloudResult;
}

/** A finding in `verify --format json`. */
export interface ReportedFinding
  extends Pick<Ordered, "id" | "command" | "deploys" | "isConsequence" | "isOnHold"> {
  /** A controller's name, or `cluster`. */
  readonly where: string;
  readonly check: Check;
  readonly what: string;
  readonly declared: string;
  readonly found: string;
  readonly fix: string;
  readonly isReminder: boolean;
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
export function compare(
  cluster: DeclaredCluster,
  live: LiveState,
  expiryDays: ExpiryDays = "default",
): VerifyReport {
  const { evidence, cloud } = live;
  const { nodes, failures } = reportsIn(cluster, live);
  const shared = findingsIn({ ...evidence, isCloudCompared: true }, expiryDays);
  const findings = inOrder([
    ...shared,
    ...cloud.differences.map((difference) => withOpenRun(difference, evidence)),
    ...failures,
    ...reportedDifferences(cluster, nodes, evidence).filter(
      ({ id, member }) => !shared.some((finding) => finding.id === id && finding.member === member),
    ),
    ...clusterDifferences(evidence),
    ...missingExpiry(evidence.recordedExpiry),
  ]).flatMap(asReported);
  return {
    controllers: cluster.members.map(({ controller }) => controller),
    rows: rowsOf(cluster, nodes, findings, live),
    findings,
    unchecked: { ...cloud.unchecked, ...evidence.unchecked },
    notes: [...notesAbout(cluster, evidence), ...(cloud.notes ?? [])],
    hasDrift: findings.some(({ isReminder }) => !isReminder),
  };
}

/** Google has a VM's new values before the run that sets them has recorded them. */
function withOpenRun(difference: Finding, { beingChanged }: Evidence): Finding {
  if (!beingChanged.includes(difference.member ?? "")) return difference;
  return { ...difference, traits: [...(difference.traits ?? []), "left-by-run"] };
}

/** Empty for a finding that has no row. */
export function asReported(finding: Ordered): ReportedFinding[] {
  const rowOf = ({ id, row }: Finding) => row ?? CATALOGUE[id].row;
  const { id, member, subject, problem, severity, suspect, command, deploys, isConsequence, isOnHold } =
    finding;
  const row = rowOf(finding);
  if (!row) return [];
  const [check, what, declared] = row;
  const first =
    suspect && !isOnHold
      ? `First fix the likely cause, which is listed above (in the row "${rowOf(suspect)?.[0]}"). If that does not help: `
      : "";
  return [
    {
      id,
      where: member ?? CLUSTER,
      check,
      what: subject && !finding.row ? `${what} ${subject}` : what,
      declared,
      found: problem,
      fix: first + fixOf(finding),
      command,
      deploys,
      isReminder: severity === "reminder",
      isConsequence,
      isOnHold,
    },
  ];
}

function notesAbout({ members, isProtected, hasAlerts }: DeclaredCluster, { bucket }: Evidence): string[] {
  // The members have different releases after an upgrade that stopped halfway.
  const releases = new Set(members.map(({ version }) => version));
  return [
    ...[...releases].flatMap((release) => releaseAdvice(release, members.length) ?? []),
    ...(isProtected && !bucket ? [NO_BACKUPS] : []),
    ...(isProtected && !hasAlerts ? [NO_ALERTS] : []),
  ];
}

/** A controller that gave no status is left out, because the health model has already said why. */
function reportsIn({ members }: DeclaredCluster, { evidence, answers }: LiveState) {
  const withStatus = reached(evidence.members).map(({ controller }) => controller.name);
  const nodes = new Map<string, CheckReport>();
  const failures: Finding[] = [];
  for (const [index, { controller }] of members.entries()) {
    const answer = answers[index] ?? { error: "the check was not run" };
    if (!withStatus.includes(controller)) continue;
    if ("report" in answer) nodes.set(controller, answer.report);
    else
      failures.push({
        id: "check-failed",
        member: controller,
        row: ["reached by SSH", "SSH", "an answer"],
        problem: answer.error,
        advice: SEE_TROUBLESHOOTING,
      });
  }
  return { nodes, failures };
}

function reportedDifferences(
  cluster: DeclaredCluster,
  nodes: ReadonlyMap<string, CheckReport>,
  evidence: Evidence,
): Finding[] {
  return checksWhere(({ by }, check) => by === "node" || check === "member list").flatMap((check) =>
    cluster.members.flatMap((member) => {
      const node = nodes.get(member.controller);
      if (!node) return [];
      const differences =
        check === "member list"
          ? memberDifferences(cluster, node.members.join("\n"), evidence)
          : nodeDifferences(check, node, member, evidence);
      return differences
        .map((difference) => ({ ...difference, member: member.controller }))
        .filter(({ id }) => wasCompared(id, check, member.controller, evidence));
    }),
  );
}

function rowsOf(
  cluster: DeclaredCluster,
  nodes: ReadonlyMap<string, CheckReport>,
  findings: readonly ReportedFinding[],
  { evidence, cloud }: LiveState,
): VerifyReport["rows"] {
  const cell = (check: Check, controller: string): Cell => {
    const found = findings.filter((f) => f.check === check && [controller, CLUSTER].includes(f.where));
    if (found.length > 0 && found.every(({ id }) => CATALOGUE[id].isNoAnswer)) return "-";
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
    if (onlyWith === "alerts") return cluster.hasAlerts;
    if (onlyWith === "findings") return findings.some((finding) => finding.check === check);
    return by !== "members" || cluster.members.length > 1;
  });
  return checks.map((check) => ({
    check,
    cells: cluster.members.map(({ controller }) => cell(check, controller)),
  }));
}
