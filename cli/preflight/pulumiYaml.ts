import {
  CST,
  type Document,
  isMap,
  isNode,
  isPair,
  isScalar,
  Lexer,
  parseAllDocuments,
  type Scalar,
  visit,
} from "yaml";

// Pulumi's parser is more lenient than YAML 1.2. It ignores everything after the first document, and needs neither a
// space before a comment nor indentation inside quotes and brackets. It also accepts `\'` in double quotes. A file that
// deploys must be readable here too.

/** The lexer's own tokens, which stand for no text. */
const MARKERS: readonly string[] = [CST.DOCUMENT, CST.SCALAR];
const CLOSED_QUOTE = /^("([^"\\]|\\.)*"|'([^']|'')*')$/s;
const NULL = /^(~|null|Null|NULL)?$/;

/** YAML is slow to parse, and one command reads the same files many times. */
const parsed = new Map<string, unknown>();

/** Parses YAML as Pulumi does, except that every scalar is a string. An empty document is undefined. */
export function parsePulumiYaml(source: string): unknown {
  if (!parsed.has(source)) parsed.set(source, toValue(source));
  return structuredClone(parsed.get(source));
}

function toValue(source: string): unknown {
  const document = parsePulumiDocument(source);
  const config = document?.get("config");
  // Pulumi reads a setting whose value is null as an empty string.
  for (const { value } of isMap(config) ? config.items : []) if (isNull(value)) value.value = "";
  return isNull(document?.contents) ? undefined : document?.toJS();
}

/** Also keeps the comments and the style of each value, for a file that is to be written again. */
export function parsePulumiDocument(source: string): Document | undefined {
  let text = source.replace(/\r\n?/g, "\n");
  // The limit only ends the loop for a broken file that no space can repair.
  for (let added = 0; added < source.length; added++) {
    const at = missingSpace(text);
    if (at === undefined) break;
    text = `${text.slice(0, at)} ${text.slice(at)}`;
  }
  const [document] = parseAllDocuments(withPlainApostrophes(text), { schema: "failsafe", merge: true });
  if (document?.errors[0]) throw document.errors[0];
  if (document) requireNoCycle(document);
  return document;
}

function isNull(node: unknown): node is Scalar {
  return isScalar(node) && node.type === "PLAIN" && NULL.test(String(node.value));
}

/** Removes the backslash of each `\'` that YAML 1.2 rejects. Outside double quotes, it is part of the value. */
function withPlainApostrophes(text: string): string {
  if (!text.includes("\\'")) return text;
  const errors = parseAllDocuments(text, { schema: "failsafe" })[0]?.errors ?? [];
  const rejected = new Set(errors.filter(({ code }) => code === "BAD_DQ_ESCAPE").map(({ pos }) => pos[0]));
  return text.replace(/\\'/g, (escaped, offset: number) => (rejected.has(offset) ? "'" : escaped));
}

/** Pulumi refuses such a file too. Here it would give a value without an end. */
function requireNoCycle(document: Document): void {
  visit(document, {
    Alias(_, alias, path) {
      const outer = path.findLast((node) => isNode(node) && node.anchor === alias.source);
      if (!outer || outer !== alias.resolve(document)) return;
      const keys = path.filter(isPair).map(({ key }) => String(key));
      throw new Error(`${keys.join(".")} contains itself; remove the alias *${alias.source}`);
    },
  });
}

/** The first offset at which YAML 1.2 needs another space. A space there changes no value. */
function missingSpace(text: string): number | undefined {
  let offset = 0;
  for (const token of new Lexer().lex(text)) {
    // The lexer ends brackets and quotes early, at a line that is not indented enough.
    if (token === CST.FLOW_END) return text.lastIndexOf("\n", offset - 1) + 1;
    if (token.startsWith("#") && /\S/.test(text.charAt(offset - 1))) return offset;
    if (!MARKERS.includes(token)) offset += token.length;
    if (/^["']/.test(token) && !CLOSED_QUOTE.test(token) && text[offset] === "\n") return offset + 1;
  }
  return undefined;
}
