import { styleText } from "node:util";
import { printable } from "../../core/printable.ts";
import type { GuardReport } from "./judge.ts";
import { blocksOf, resourcesOf, summaryOf, toneOf } from "./summary.ts";

const SIGNS = {
  safe: ["✓", "green"],
  caution: ["!", "yellow"],
  unsafe: ["✗", "red"],
  incomplete: ["!", "yellow"],
} as const;
const INDENTS = { verdict: "", text: "", item: "  - ", code: "    " } as const;

/** Renders the same report as the pull request's comment, for a terminal. */
export function renderTerminal(
  report: GuardReport,
  { isColoured }: { readonly isColoured: boolean },
): string {
  const [sign, colour] = SIGNS[toneOf(report)];
  const lines = summaryOf(report, {
    toAllow: "To allow an intended change, add its flag:",
    allow: (override) => `--allow ${override}`,
    whereErrorsAre: "The preview's errors are shown above.",
  });
  const blocks = blocksOf(lines).map(({ kind, texts }) => {
    const block = texts.map((text) => `${INDENTS[kind]}${printable(text)}`).join("\n");
    if (kind !== "verdict") return block;
    const verdict = `${sign} ${block}`;
    return isColoured ? styleText(["bold", colour], verdict, { validateStream: false }) : verdict;
  });
  const { title, names } = resourcesOf(report);
  const resources = names.length > 0 ? [printable(`${title}: ${names.join(", ")}`)] : [];
  return `${[printable(`etcd preview guard: ${report.stack}`), ...blocks, ...resources].join("\n")}\n`;
}
