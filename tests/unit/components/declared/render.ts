import * as pulumi from "@pulumi/pulumi";
import { stringify } from "yaml";
import { PROGRAM_RELEASE } from "../../../../core/programRelease.ts";

type Fields = Record<string, unknown>;

/** Replaces what would be unreadable, or would change although the program declares the same. */
export function withPlaceholders(text: string): string {
  if (text === PROGRAM_RELEASE) return "<the program's release>";
  return text
    .replace(/-----BEGIN ([A-Z ]+)-----[^-]+-----END \1-----/g, "<$1>")
    .replace(/^H4sI[\w+/=]+$/gm, "<the compressed Python modules>");
}

/** Renders declarations as YAML. With a `base`, it renders only what differs from that. */
export function render(declarations: object, base?: object): string {
  const shown = base ? difference(plain(base), plain(declarations)) : plain(declarations);
  return yamlOf(shown).trimEnd();
}

function yamlOf(value: unknown): string {
  return stringify(value, { sortMapEntries: true, lineWidth: 0, aliasDuplicateObjects: false });
}

function plain(declarations: object): unknown {
  return JSON.parse(JSON.stringify(declarations), (_key, value) => {
    if (pulumi.runtime.isRpcSecret(value)) return { "<secret>": pulumi.runtime.unwrapRpcSecret(value) };
    return typeof value === "string" ? withPlaceholders(value) : value;
  });
}

/** Returns the parts of `after` that differ from `before`, or undefined if none do. A list counts as one value. */
function difference(before: unknown, after: unknown): unknown {
  if (yamlOf(before) === yamlOf(after)) return undefined;
  if (after === undefined) return "<absent>";
  if (typeof before === "string" && typeof after === "string") return changedLines(before, after);
  if (!isMap(before) || !isMap(after)) return after;
  const keys = Object.keys({ ...before, ...after });
  return Object.fromEntries(keys.map((key) => [key, difference(before[key], after[key])]));
}

/** Returns the lines that have changed, or the whole text if it has only one line or another number of lines. */
function changedLines(before: string, after: string): string {
  const [oldLines, newLines] = [before.split("\n"), after.split("\n")];
  if (oldLines.length !== newLines.length || !after.trimEnd().includes("\n")) return after;
  return newLines
    .map((line, index) => (line === oldLines[index] ? "" : `<line ${index + 1}> ${line}\n`))
    .join("");
}

function isMap(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
