import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** A fenced code block in the README, the control plane example's README or the operators' pages. */
export interface Block {
  /** The page's path from the repository's root. */
  readonly page: string;
  /** The name in the `<!-- block: NAME -->` comment on the line above the block, if there is one. */
  readonly name: string | undefined;
  readonly language: string;
  /** What a reader copies, without the indentation of a list item. */
  readonly text: string;
}

const ROOT = join(import.meta.dirname, "../..");
const FENCED = /^(?: *<!-- block: (\S+) -->\n)?( *)```(\w*)\n(.*?)^\2```$/gms;

function blocksIn(page: string): Block[] {
  return [...readFileSync(join(ROOT, page), "utf8").matchAll(FENCED)].map(
    ([, name, indent, language = "", body = ""]) => ({
      page,
      name,
      language,
      text: body.replace(new RegExp(`^${indent}`, "gm"), ""),
    }),
  );
}

export const BLOCKS: readonly Block[] = [
  "README.md",
  "examples/control-plane/README.md",
  ...readdirSync(join(ROOT, "docs/operate"))
    .filter((file) => file.endsWith(".md"))
    .map((file) => `docs/operate/${file}`),
].flatMap(blocksIn);

/**
 * Returns the text of the block with this name, on whichever page it is.
 *
 * @param name must be a string literal, so that `npm test` can check it without running the caller.
 */
export function manualBlock(name: string): string {
  const [block, ...others] = BLOCKS.filter((each) => each.name === name);
  if (!block) throw new Error(`no block in the manual has <!-- block: ${name} --> on the line above it`);
  if (others.length > 0) throw new Error(`several blocks in the manual have the name ${name}`);
  return block.text;
}

/**
 * Fills in the values that a block leaves to its reader, and changes nothing else.
 *
 * @param values `{ BUCKET: "b" }` completes each line `BUCKET=`.
 */
export function filledIn(block: string, values: Readonly<Record<string, string>>): string {
  return block.replace(/^(\w+)=$/gm, (line, name: string) => {
    const value = values[name] ?? "";
    return line + (/^[\w.-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`);
  });
}
