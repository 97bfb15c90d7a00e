// Puts findings in the order in which to deal with them, by the relations in the catalogue.

import { ALWAYS_FIRST, CATALOGUE, EXPLAINS_EVERYTHING, type FindingId, type Link } from "./catalogue.ts";
import { type Finding, type Fix, SEVERITIES, type Severity } from "./finding.ts";

const LIST = new Intl.ListFormat("en-GB");

/** A finding, and how it relates to the others. */
export interface Ordered extends Finding {
  readonly severity: Severity;
  readonly deploys: boolean;
  /** It follows from another finding, and has that one's fix. The screens leave it out. */
  readonly isConsequence: boolean;
  /** Its fix has to wait. The screens say why, and leave the command out. */
  readonly isOnHold: boolean;
  /** A finding before it that may be its cause. */
  readonly suspect: Finding | undefined;
}

/**
 * What can be fixed now comes first, by severity, and otherwise as given. Then come the fixes that are on hold, the
 * faults that have ended, the reminders and the consequences. A suspect moves up to just before the finding that it
 * may have caused.
 */
export function inOrder(findings: readonly Finding[]): Ordered[] {
  const linked = (finding: Finding, links: readonly Link<FindingId>[] = []) =>
    findings.filter((other) => other !== finding && links.some((link) => holds(link, finding, other)));
  const rootOf = (finding: Finding): Finding => {
    const cause = [EXPLAINS_EVERYTHING, ...(CATALOGUE[finding.id].followsFrom ?? [])]
      .flatMap((link) => linked(finding, [link]))
      .find(
        ({ member }) => !member || (finding.member && [finding.member, finding.subject].includes(member)),
      );
    return cause ? rootOf(cause) : finding;
  };
  const forbidding = (finding: Finding) => linked(finding, CATALOGUE[finding.id].forbiddenBy);
  const isRunOpen = findings.some(({ traits }) => traits?.includes("run-open"));
  const holdOn = (finding: Finding): string | undefined => {
    if (finding.holdReason) return finding.holdReason;
    if (finding.deploys && isRunOpen) return "the last `pulumi up` has not finished";
    const obstacles = forbidding(finding);
    return obstacles.length > 0 ? fixFirst(obstacles, finding) : undefined;
  };
  const isOnHold = (finding: Finding) => holdOn(finding) !== undefined;
  const fixFor = (finding: Finding): Fix => {
    if (!isOnHold(finding)) return finding;
    const [meanwhile] = forbidding(finding).flatMap(({ id }) => CATALOGUE[id].meanwhile ?? []);
    const replacement = finding.instead ?? meanwhile;
    return replacement ? { advice: replacement } : finding;
  };
  const isDeployed = !findings.some(({ id }) => CATALOGUE[id].hasOwnCommit);
  const suspectsFor = (finding: Finding) =>
    linked(finding, CATALOGUE[finding.id].suspects)
      .filter(({ member }) => !member || !finding.member || member === finding.member)
      .filter((suspect) => rootOf(suspect) === suspect && !isOnHold(suspect));
  const afterSuspects = (finding: Finding): Finding[] => [
    ...suspectsFor(finding).flatMap(afterSuspects),
    finding,
  ];

  // Each criterion is one digit, so the first one decides.
  const rankOf = (finding: Finding) =>
    [
      finding.id !== ALWAYS_FIRST,
      rootOf(finding) !== finding,
      urgencyOf(finding),
      isOnHold(finding),
      SEVERITIES.indexOf(finding.severity ?? "warning"),
    ].reduce<number>((rank, digit) => 10 * rank + Number(digit), 0);
  const sorted = findings.toSorted((a, b) => rankOf(a) - rankOf(b));
  return [...new Set(sorted.flatMap(afterSuspects))].map((finding) => {
    const root = rootOf(finding);
    const { advice, command, finalCommand, deploys = false } = fixFor(root);
    const fix = { advice, command, finalCommand, holdReason: holdOn(root), deploys: deploys && isDeployed };
    const relations = {
      isConsequence: root !== finding,
      isOnHold: isOnHold(root),
      suspect: suspectsFor(root)[0],
    };
    return { severity: "warning", ...finding, ...fix, ...relations };
  });
}

/**
 * The first repair that is not on hold, or else the first command that only looks. Only the most urgent kind of finding
 * counts, and none that comes after a decision for a person.
 */
export function nextCommandOf(findings: readonly Ordered[]): string | undefined {
  const faults = findings.filter(({ isConsequence }) => !isConsequence);
  const urgency = Math.min(...faults.map(urgencyOf));
  const ready = faults.filter((finding) => urgencyOf(finding) === urgency && !finding.isOnHold);
  const decision = ready.findIndex(({ id }) => CATALOGUE[id].beginsByHand);
  const steps = (decision < 0 ? ready : ready.slice(0, decision + 1)).filter(({ command }) => command);
  return (steps.find(({ onlyLooks }) => !onlyLooks) ?? steps[0])?.command;
}

/** 0 for a fault that lasts, 1 for one that has ended, and 2 for a reminder. */
function urgencyOf({ id, severity }: Finding): number {
  return severity === "reminder" ? 2 : CATALOGUE[id].hasEnded ? 1 : 0;
}

function fixFirst(obstacles: readonly Finding[], { member }: Finding): string {
  const names = new Set(obstacles.flatMap((obstacle) => obstacle.member ?? []));
  if (names.size === 0) return "first fix what is wrong with the cluster as a whole";
  return `first fix what ${names.has(member ?? "") ? "else " : ""}is wrong with ${LIST.format([...names].sort())}`;
}

function holds(link: Link<FindingId>, finding: Finding, other: Finding): boolean {
  if (typeof link === "string") return link === other.id;
  return link.id === other.id && [finding, other].some(({ traits }) => traits?.includes(link.trait));
}
