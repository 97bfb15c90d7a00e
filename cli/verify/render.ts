import { printable } from "../../core/printable";
import { formatTable } from "../format";
import type { VerifyReport } from "./report";

/** Renders the table, and then each difference with its fix. */
export function renderText({ controllers, rows, findings, unchecked, notes }: VerifyReport): string {
  const table = formatTable([["", ...controllers], ...rows.map(({ check, cells }) => [check, ...cells])]);
  const details = findings.flatMap(({ where, what, declared, found, fix }) => [
    `${where}: ${printable(what)}`,
    `  declared: ${printable(declared)}`,
    `  found:    ${printable(found)}`,
    `  fix:      ${printable(fix)}`,
    "",
  ]);
  const skipped = Object.entries(unchecked).map(([check, why]) => `Not checked: ${check}: ${printable(why)}`);
  const advice = notes.map((note) => `Note: ${printable(note)}`);
  const count = findings.filter(({ isReminder }) => !isReminder).length;
  const verdict =
    count > 0
      ? `${count} ${count === 1 ? "difference" : "differences"} between the declared and the running cluster.`
      : `Everything ${skipped.length > 0 ? "that was checked " : ""}is as declared.`;
  return `${[table, ...details, ...advice, ...skipped, verdict].join("\n")}\n`;
}
