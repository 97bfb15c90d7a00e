import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");

/** A part of a file that `npm run generate` rewrites. */
export interface GeneratedPart {
  /** The path from the repository root. */
  readonly file: string;
  /** The markers around the part. Where markers would show, as in a code block, a pattern that matches the part. */
  readonly marks: readonly [string, string] | RegExp;
  readonly render: () => string | Promise<string>;
}

export function htmlMarks(name: string): [string, string] {
  return [`<!-- ${name}:begin -->`, `<!-- ${name}:end -->`];
}

/** Returns the file's contents, with this part brought up to date. */
export async function updatedText({ file, marks, render }: GeneratedPart): Promise<string> {
  const text = readFileSync(join(ROOT, file), "utf8");
  const part = await render();
  if (!(marks instanceof RegExp)) return between(file, text, marks, part);
  if (!text.match(marks)) throw new Error(`${file} has no match for ${marks}`);
  return text.replace(marks, () => part);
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
