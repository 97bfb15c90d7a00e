// Puts findings in the order in which to deal with them, by the relations in the catalogue.

import { ALWAYS_FIRST, CATALOGUE, EXPLAINS_EVERYTHING, type FindingId, type Link } from "./catalogue";
import { type Finding, type Fix, SEVERITIES, type Severity } from "./finding";

/** A finding, and how it relates to the others. */
export interface Ordered extends Finding {
  readonly severity: Severity;
  readonly deploys: boolean;
  /** It follows from another finding, and has that one's fix. The screens leave it out. */
  readonly isConsequence: boolean;
  /** Another finding forbids its fix for now. */
  readonly isOnHold: boolean;
  /** A finding before it that may be its cause. */
  readonly suspect: Finding | undefined;
}

/**
 * What can be fixed now comes first, by severity, and otherwise as given. Then come the fixes that are on hold, the
 * reminders and the consequences. A suspect moves up to just before the finding that it may have caused.
 */
export function inOrder(findings: readonly Finding[]): Ordered[] {
  const linked = (finding: Finding, links: readonly Link<FindingId>[] = []) =>
    findings.filter((other) => other !== finding && links.some((link) => holds(link, finding, other)));
  const rootOf = (finding: Finding): Finding => {
    const cause = [EXPLAINS_EVERYTHING, ...(CATALOGUE[finding.id].followsFrom ?? [])]
      .flatMap((link) => linked(finding, [link]))
      .find(({ member }) => !member || member === finding.member);
    return cause ? rootOf(cause) : finding;
  };
  const forbidding = (finding: Finding) => linked(finding, CATALOGUE[finding.id].forbiddenBy);
  const isOnHold = (finding: Finding) => forbidding(finding).length > 0;
  const fixFor = (finding: Finding): Fix => {
    if (!isOnHold(finding)) return finding;
    const [advice] = forbidding(finding).flatMap(({ id }) => CATALOGUE[id].meanwhile ?? []);
    return finding.instead ?? (advice ? { advice } : finding);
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
      finding.severity === "reminder",
      isOnHold(finding),
      SEVERITIES.indexOf(finding.severity ?? "warning"),
    ].reduce<number>((rank, digit) => 10 * rank + Number(digit), 0);
  const sorted = findings.toSorted((a, b) => rankOf(a) - rankOf(b));
  return [...new Set(sorted.flatMap(afterSuspects))].map((finding) => {
    const root = rootOf(finding);
    const { advice, command, deploys = false } = fixFor(root);
    const relations = {
      isConsequence: root !== finding,
      isOnHold: isOnHold(root),
      suspect: suspectsFor(root)[0],
    };
    return { severity: "warning", ...finding, advice, command, deploys: deploys && isDeployed, ...relations };
  });
}

/** The command to run first, if any can help. */
export function nextCommandOf(findings: readonly Ordered[]): string | undefined {
  return findings.find(
    ({ id, command, isOnHold, isConsequence }) =>
      !isOnHold && !isConsequence && (command || CATALOGUE[id].beginsByHand),
  )?.command;
}

function holds(link: Link<FindingId>, finding: Finding, other: Finding): boolean {
  if (typeof link === "string") return link === other.id;
  return link.id === other.id && [finding, other].some(({ traits }) => traits?.includes(link.trait));
}
