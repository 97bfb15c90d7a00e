// Tells a JavaScript or TypeScript file's code from its comments and strings.

const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//;
const STRING = /"(?:\\[\s\S]|[^"\\\n])*"|'(?:\\[\s\S]|[^'\\\n])*'/;
const SUBSTITUTION = /\$\{(?:[^{}]|\{[^{}]*\})*\}/g;
const TEMPLATE = new RegExp(`\`(?:\\\\[\\s\\S]|${SUBSTITUTION.source}|\\$(?!\\{)|[^\`\\\\$])*\``);
/** A slash after a value divides it. Anywhere else it opens a regular expression, whose quotes open no string. */
const REGULAR_EXPRESSION =
  /\/(?<=(?:[(,=:[!&|?{;>]|\breturn)\s*\/)(?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\[\n])+\//;
const NOT_CODE = new RegExp(
  [COMMENT, STRING, TEMPLATE, REGULAR_EXPRESSION].map(({ source }) => source).join("|"),
  "g",
);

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
  const codeIn = (text: string): string =>
    text.replace(NOT_CODE, (token) => {
      if (token.startsWith("/")) return " ";
      const substitutions = (token.startsWith("`") && token.match(SUBSTITUTION)) || [];
      return `"${strings.push(token.slice(1, -1)) - 1}"${substitutions.map(codeIn).join("")}`;
    });
  const code = codeIn(source).replace(TYPE_IMPORT, "");
  return { code, imports: [...code.matchAll(IMPORT)].flatMap(([, index]) => strings[Number(index)] ?? []) };
}
