// Reads Pulumi.STACK.env for the tool and the workflows. The file is never run, so only plain assignments give a value.

const NAME = "[A-Za-z_]\\w*";
const VARIABLE = `\\$(?:${NAME}|\\{${NAME}\\})`;
/** The parts of a shell word that need no expansion other than that of a variable. */
const PART = new RegExp(`'[^']*'|"(?:[^"$\`\\\\]|${VARIABLE})*"|${VARIABLE}|[\\w./:@%+,=?-]`, "g");
const ASSIGNMENT = new RegExp(`^\\s*(export\\s+)?(${NAME})=((?:${PART.source})*)(?:\\s+#.*|\\s*)$`);
/** After such a line, the next ones may be skipped, or may not be commands at all. */
const OPENS_BLOCK = /\b(then|do|in|return|exit)\s*(;|#|$)|[{(\\&|]\s*$|<<|^[^"']*("[^"]*|'[^']*)$/;
const RUNS_OTHER_CODE = /(^|[;&|])\s*(source|\.|eval)\s/;

/** Pulumi fails if it cannot read the passphrase's file, instead of prompting for a passphrase. */
export const NO_PASSPHRASE_FILE = "/dev/null/no-passphrase--see-troubleshooting.md";

/** What makes the two variables readable, for a message. */
export const PLAIN_EXPORTS =
  "Export PROJECT and PULUMI_BACKEND_URL on plain lines, above any `if`, function or computed value, and below any `source` or `eval`. No later line may name them without a `$`";

/** The variables that the file exports. One is left out if a shell might give it another value. */
export function exportsOf(text: string): Readonly<Record<string, string>> {
  const values = new Map<string, string>();
  const exported = new Set<string>();
  let isInBlock = false;
  for (const line of text.split("\n").filter((each) => !/^\s*(#|$)/.test(each))) {
    const [, isExported, name, word = ""] = (!isInBlock && ASSIGNMENT.exec(line)) || [];
    const value = name && expand(word, values);
    if (name && value !== undefined) {
      values.set(name, value);
      if (isExported) exported.add(name);
      continue;
    }
    isInBlock ||= OPENS_BLOCK.test(line);
    for (const known of values.keys())
      if (RUNS_OTHER_CODE.test(line) || new RegExp(`(?<![\\w\${])${known}\\b`).test(line))
        values.delete(known);
  }
  return Object.fromEntries([...values].filter(([name]) => exported.has(name)));
}

/** Undefined if the word uses a variable that the file has not set. */
function expand(word: string, values: ReadonlyMap<string, string>): string | undefined {
  let isKnown = true;
  const substitute = (variable: string): string => {
    const value = values.get(variable.replace(/[${}]/g, ""));
    isKnown &&= value !== undefined;
    return value ?? "";
  };
  const text = word.replace(PART, (part) =>
    part.startsWith("'")
      ? part.slice(1, -1)
      : part.replaceAll('"', "").replace(new RegExp(VARIABLE, "g"), substitute),
  );
  return isKnown ? text : undefined;
}

/** The backend in an env file, unless that file is for another project, as one that was copied from another stack is. */
export function recordedBackend(text: string, project: string): string | undefined {
  const { PROJECT, PULUMI_BACKEND_URL } = exportsOf(text);
  return PROJECT === project ? PULUMI_BACKEND_URL : undefined;
}
