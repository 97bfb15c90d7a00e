import { printable } from "../../core/printable";
import { toolCommand } from "../../core/toolCommand";
import type { GuardReport } from "./judge";
import { KEYWORD } from "./overrides";
import { blocksOf, type Line, resourcesOf, summaryOf, toneOf } from "./summary";

/** The comment's first line. The workflow uses it to find and replace its earlier comment. */
const COMMENT_MARKER = "<!-- etcd-preview-guard -->";

/** GitHub limits a comment to 65,536 characters. */
const MAX_CHARACTERS = 60_000;
const MAX_RESOURCES = 200;

const FENCE = "```";
const SIGNS = { safe: "✅", discards: "⚠️", unsafe: "⛔", incomplete: "⚠️" } as const;

/** The comment for a pull request, and the summary of its job. */
export function renderMarkdown(report: GuardReport): string {
  const { stack } = report;
  const lines = summaryOf(report, {
    toAllow: "To allow an intended change, add its line to the pull request's description:",
    allow: (override) => `${KEYWORD}: ${stack} ${override}`,
    whereErrorsAre: `The preview's errors are hidden because they may contain secrets. Run \`${toolCommand("preview", { stack })}\` to see them.`,
  });
  return comment(stack, SIGNS[toneOf(report)], lines, resourcesBlock(report));
}

/** The comment for a preview that could not be checked. It replaces an earlier verdict that may be out of date. */
export function renderUnjudged(stack: string, problem: string): string {
  const text = `Nothing was judged: ${problem}. See the job's log for details.`;
  return comment(stack, SIGNS.incomplete, [{ kind: "verdict", text }]);
}

/** The comment for a stack whose file does not have the state's key. No preview is made for it. */
export function renderKeyMismatch(stack: string, description: string): string {
  const text = "Unsafe: the stack file's key is not the state's.";
  return comment(stack, SIGNS.unsafe, [{ kind: "verdict", text }], fenced("", description.split("\n")));
}

function comment(stack: string, sign: string, lines: readonly Line[], ...more: readonly string[]): string {
  const blocks = blocksOf(lines).map(({ kind, texts }) => {
    if (kind === "code") return fenced("", texts);
    if (kind === "item") return texts.map((one) => `- ${plain(one)}`).join("\n");
    return texts.map((one) => (kind === "verdict" ? `${sign} **${plain(one)}**` : plain(one))).join("\n\n");
  });
  const parts = [COMMENT_MARKER, `### etcd preview guard: \`${code(stack)}\``, ...blocks, ...more];
  return `${parts
    .filter((part) => part !== "")
    .join("\n\n")
    .slice(0, MAX_CHARACTERS)}\n`;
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

/** Escapes text so that it cannot become a tag, link or mention. Code spans are left alone, since Markdown ignores these there. */
function plain(text: string): string {
  return printable(text).replace(/(`[^`]+`)|([@#])(?=\w)|[\\`*_~<>[\]|&]/g, (found, isCode, mention) => {
    if (isCode) return found;
    return mention ? `${mention}\u200b` : `&#${found.charCodeAt(0)};`;
  });
}

/** Removes characters that could end a code span or a fence. */
function code(text: string): string {
  return printable(text).replaceAll("`", "'");
}
