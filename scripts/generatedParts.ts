import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(__dirname, "..");

/** The text between two markers in a file, which `npm run generate` rewrites. */
export interface GeneratedPart {
  /** The path from the repository root. */
  readonly file: string;
  readonly marks: readonly [string, string];
  readonly render: () => string | Promise<string>;
}

export function htmlMarks(name: string): [string, string] {
  return [`<!-- ${name}:begin -->`, `<!-- ${name}:end -->`];
}

/** Returns the file's contents, with this part brought up to date. */
export async function updatedText({ file, marks, render }: GeneratedPart): Promise<string> {
  return between(file, readFileSync(join(ROOT, file), "utf8"), marks, await render());
}

export async function updateFiles(parts: readonly GeneratedPart[]): Promise<void> {
  for (const part of parts) writeFileSync(join(ROOT, part.file), await updatedText(part));
}

function between(file: string, text: string, marks: readonly [string, string], part: string): string {
  const [from, to] = [
    text.indexOf(marks[0]) + marks[0].length,
    marks[1] ? text.indexOf(marks[1]) : text.length,
  ];
  if (!text.includes(marks[0]) || to < from) throw new Error(`${file} has no ${marks.join(" … ")}`);
  const end = marks[0].endsWith("\n") ? "" : "\n";
  return `${text.slice(0, from)}${end}${part}${end}${text.slice(to)}`;
}
