// Tells a JavaScript or TypeScript file's code from its comments and strings.

import jsTokens from "js-tokens";

const IMPORT = /(?:\bfrom|\bimport|\b(?:import|require)\s*\()\s*"(\d+)"/g;
/** Such a statement is removed before the program runs, so it loads no file. */
const TYPE_IMPORT = /\b(?:import|export)\s+type\s+(?:\{[^}]*\}|\*(?:\s*as\s+[\w$]+)?|[\w$]+)\s*from\s*"\d+"/g;

export interface Module {
  /** The source without comments, and with a number in place of each string's text. */
  readonly code: string;
  /** What it names in `import`, `export … from`, `require()` and `import()`. */
  readonly imports: readonly string[];
}

export function readModule(source: string): Module {
  const strings: string[] = [];
  const tokens = Array.from(jsTokens(source), ({ type, value }) => {
    if (type.endsWith("Comment") || type === "RegularExpressionLiteral") return " ";
    const isText = type === "StringLiteral" || type.includes("Template");
    return isText ? `"${strings.push(value.slice(1, -1)) - 1}"` : value;
  });
  const code = tokens.join("").replace(TYPE_IMPORT, "");
  return { code, imports: [...code.matchAll(IMPORT)].flatMap(([, index]) => strings[Number(index)] ?? []) };
}
