import { printable } from "../../core/printable.ts";
import { formatTable } from "../format.ts";
import { CATALOGUE } from "../health/catalogue.ts";
import { FROM_DEPLOYED_COMMIT } from "../health/finding.ts";
import type { ReportedFinding, VerifyReport } from "./report.ts";

/** The same finding in one or more places. */
type Group = readonly [ReportedFinding, ...ReportedFinding[]];

/** Renders the table, and then each fault with its fix. */
export function renderText({ controllers, rows, findings, unchecked, notes }: VerifyReport): string {
  const table = formatTable([["", ...controllers], ...rows.map(({ check, cells }) => [check, ...cells])]);
  const groups = groupBy(
    findings.filter(({ isConsequence }) => !isConsequence),
    ({ id, what, declared, fix }) => JSON.stringify([id, what, declared, fix]),
  );
  const skipped = groupBy(Object.entries(unchecked), ([, why]) => why).map(
    (group) => `Not checked: ${group.map(([check]) => check).join(", ")}: ${printable(group[0][1])}`,
  );
  const advice = notes.map((note) => `Note: ${printable(note)}`);
  const verdict = verdictOf(groups, skipped.length > 0);
  const details = groups.flatMap(detailsOf);
  return `${[table, ...details, ...advice, ...skipped, verdict].join("\n")}\n`;
}

function detailsOf(group: Group): string[] {
  const [{ what, declared, fix, deploys, isOnHold }] = group;
  const places = new Set(group.map(({ where }) => where));
  const values = groupBy(group, ({ found }) => found).map(([{ found }]) => found);
  return [
    `${[...places].join(", ")}: ${printable(what)}`,
    `  declared: ${printable(declared)}`,
    ...values.map((found) => `  found:    ${printable(found)}`),
    `  fix:      ${printable(fix)}`,
    ...(deploys && !isOnHold ? [`            ${FROM_DEPLOYED_COMMIT}`] : []),
    "",
  ];
}

function verdictOf(groups: readonly Group[], hasSkipped: boolean): string {
  const failing = groups.filter((group) => group.some(({ isReminder }) => !isReminder));
  const failures = failing.filter(([{ id }]) => !CATALOGUE[id].isSummary || failing.length === 1);
  const count = failures.filter(([{ id }]) => !CATALOGUE[id].isNoAnswer).length;
  if (failures.length === 0) return `Everything ${hasSkipped ? "that was checked " : ""}is as declared.`;
  if (count === 0) return "The cluster could not be verified, because some checks got no answer.";
  const differences = `${count} ${count === 1 ? "difference" : "differences"} between the declared and the running cluster.`;
  return count < failures.length ? `${differences} Some checks got no answer.` : differences;
}

/** Keeps the order in which each key first appears. */
function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): [T, ...T[]][] {
  return [...Map.groupBy(items, keyOf).values()] as [T, ...T[]][];
}
