import { toolCommand } from "../../core/toolCommand.ts";
import { KEY_GUIDE } from "../stack/secretsKey.ts";
import type { GuardReport } from "./judge.ts";
import type { PageUrl } from "./manualLinks.ts";
import { code, linkTo, plain } from "./markdownText.ts";
import { KEYWORD } from "./overrides.ts";
import { blocksOf, type Line, resourcesOf, summaryOf, toneOf } from "./summary.ts";

/** The comment's first line. The workflow uses it to find and replace its earlier comment. */
const COMMENT_MARKER = "<!-- etcd-preview-guard -->";

/** GitHub limits a comment to 65,536 characters. */
const MAX_CHARACTERS = 60_000;
const MAX_RESOURCES = 200;

const FENCE = "```";
const SIGNS = { safe: "✅", caution: "⚠️", unsafe: "⛔", incomplete: "⚠️" } as const;

/** The comment for a pull request, and the summary of its job. */
export function renderMarkdown(report: GuardReport, pageUrl?: PageUrl): string {
  const { stack } = report;
  const lines = summaryOf(report, {
    toAllow: "To allow an intended change, add its line to the pull request's description:",
    allow: (override) => `${KEYWORD}: ${stack} ${override}`,
    whereErrorsAre: `The preview's errors are hidden because they may contain secrets. Run \`${toolCommand("preview", { stack })}\` to see them.`,
  });
  return comment(stack, ...paragraphs(SIGNS[toneOf(report)], lines, pageUrl), resourcesBlock(report));
}

/** The comment for a preview that could not be checked. It replaces an earlier verdict that may be out of date. */
export function renderUnjudged(stack: string, problem: string): string {
  const text = `Nothing was judged: ${problem}. See the job's log for details.`;
  return comment(stack, ...paragraphs(SIGNS.incomplete, [{ kind: "verdict", text }]));
}

/** The comment for a stack whose file does not have the state's key. No preview is made for it. */
export function renderKeyMismatch(stack: string, description: string, pageUrl?: PageUrl): string {
  const text = "Unsafe: the stack file's key is not the state's.";
  const verdict = paragraphs(SIGNS.unsafe, [{ kind: "verdict", text }]);
  const guide = linkTo(KEY_GUIDE, pageUrl);
  return comment(stack, ...verdict, fenced("", description.split("\n")), guide ? `See ${guide}.` : "");
}

function paragraphs(sign: string, lines: readonly Line[], pageUrl?: PageUrl): string[] {
  return blocksOf(lines).map(({ kind, texts }) => {
    if (kind === "code") return fenced("", texts);
    const escaped = texts.map((one) => plain(one, pageUrl));
    if (kind === "item") return escaped.map((one) => `- ${one}`).join("\n");
    return escaped.map((one) => (kind === "verdict" ? `${sign} **${one}**` : one)).join("\n\n");
  });
}

function comment(stack: string, verdict = "", ...details: readonly string[]): string {
  const head = [COMMENT_MARKER, `### etcd preview guard: \`${code(stack)}\``];
  const whole = joined(...head, verdict, ...details);
  if (whole.length <= MAX_CHARACTERS) return whole;
  const command = code(toolCommand("preview", { stack }));
  const warning = `${SIGNS.incomplete} **This report is incomplete, because it is too long for a comment.** Its longest lines are left out. Before you approve, run \`${command}\` to see them.`;
  const start = joined(...head, warning, verdict);
  return `${start}\n${withoutLongestLines(joined(...details), MAX_CHARACTERS - start.length)}`;
}

function joined(...blocks: readonly string[]): string {
  return `${blocks.filter((block) => block !== "").join("\n\n")}\n`;
}

/**
 * Cutting off the end would let one long value hide every change after it. Lines are dropped whole, because the text
 * of a code span that has lost its end would be read as markup. Fences and blank lines are kept.
 */
function withoutLongestLines(text: string, maxCharacters: number): string {
  const lines = text.split("\n");
  const longestFirst = [...lines.entries()]
    .filter(([, line]) => line !== "" && !line.startsWith(FENCE))
    .sort(([, one], [, other]) => other.length - one.length);
  const dropped = new Set<number>();
  let { length } = text;
  for (const [index, line] of longestFirst) {
    if (length <= maxCharacters) break;
    dropped.add(index);
    length -= line.length + 1;
  }
  return lines
    .filter((_, index) => !dropped.has(index))
    .join("\n")
    .replace(/\n{3,}/g, "\n\n");
}

function resourcesBlock(report: GuardReport): string {
  const { title, names } = resourcesOf(report);
  if (names.length === 0) return "";
  const shown = [...names.slice(0, MAX_RESOURCES), ...(names.length > MAX_RESOURCES ? ["…"] : [])];
  return `<details>\n<summary>${title}</summary>\n\n${fenced("diff", shown)}\n\n</details>`;
}

function fenced(language: string, lines: readonly string[]): string {
  return [`${FENCE}${language}`, ...lines.map(code), FENCE].join("\n");
}
