import { type Document, isMap, isScalar, isSeq, type Node, parse, Scalar, visit, type YAMLMap } from "yaml";
import { parsePulumiDocument } from "../../preflight/pulumiYaml.ts";

/** A stack's file that is being edited. Whatever is not changed keeps its comments, its order and its quotes. */
export class StackDocument {
  private readonly document: Document;

  /** @param text a YAML map that has `config`. */
  constructor(text: string) {
    this.document = parsePulumiDocument(text) as Document;
    expandAliases(this.document);
  }

  /** Replaces the value in place, or adds it at the end of its map. */
  set(path: readonly string[], value: string): void {
    const old = this.document.getIn(path, true);
    const scalar = isScalar(old) ? old : new Scalar(value);
    scalar.value = value;
    // Pulumi would read a stack's name such as `no` or `010` as a boolean or a number.
    if (!/^[\w:/+=.-]+$/.test(value) || parse(value, { version: "1.1" }) !== value)
      scalar.type = "QUOTE_DOUBLE";
    this.document.setIn(path, scalar);
  }

  /** Also removes each map below `config` that this leaves empty. */
  delete(path: readonly string[]): void {
    if (!this.document.hasIn(path)) return;
    // The parser gives a comment at the top of the file to the first field.
    const [first] = (this.document.contents as YAMLMap<Scalar>).items;
    this.document.deleteIn(path);
    const [next] = (this.document.contents as YAMLMap<Scalar>).items;
    if (next && next !== first && first?.key.commentBefore)
      next.key.commentBefore = [first.key.commentBefore, next.key.commentBefore].filter(Boolean).join("\n");
    const parent = path.slice(0, -1);
    if (parent.length > 1 && (this.document.getIn(parent) as YAMLMap).items.length === 0) this.delete(parent);
  }

  text(isJson: boolean): string {
    const text = this.document.toString({ lineWidth: 0, flowCollectionPadding: false });
    return isJson ? `${JSON.stringify(parse(text), null, 2)}\n` : text;
  }
}

/** An alias would break if its anchor were removed, or follow it if it were changed. A merge would hide its keys. */
function expandAliases(document: Document): void {
  visit(document, { Alias: (_, alias) => withoutAnchors(alias.resolve(document)?.clone() as Node) });
  visit(document, {
    Map(_, map) {
      for (let index = 0; index < map.items.length; index++) {
        const { key, value } = map.items[index] ?? {};
        if (!isScalar(key) || key.source !== "<<") continue;
        map.items.splice(index--, 1);
        for (const merged of isSeq(value) ? value.items : [value])
          for (const pair of isMap(merged) ? merged.items : [])
            if (String(pair.key) === "<<" || !map.has(pair.key)) map.items.push(pair);
      }
    },
  });
}

function withoutAnchors(node: Node): Node {
  visit(node, {
    Value(_, value) {
      delete value.anchor;
    },
  });
  return node;
}
