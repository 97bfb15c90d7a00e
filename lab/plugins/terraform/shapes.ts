import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../../checkout.ts";
import { type Block, decodeMessage, type Schema } from "./protocol.ts";
import type { Call } from "./provider.ts";
import { type PluginName, TOKENS, type Tokens } from "./tokens.ts";

// Joins the provider's schema with the names in the type declarations of Pulumi's npm package.

export type Type =
  | { readonly kind: "string" | "number" | "bool" }
  | { readonly kind: "list" | "set" | "map"; readonly of: Type }
  | ObjectType;

export interface ObjectType {
  readonly kind: "object";
  /** By Terraform's names. */
  readonly fields: Readonly<Record<string, Field>>;
}

export interface Field {
  /** Pulumi's name for it. */
  readonly name: string;
  readonly type: Type;
  /** It is a list of at most one item, which Pulumi shows without the list. */
  readonly isSingle?: boolean | undefined;
  /** It is a nested block. An absent block is an empty list, while an absent attribute is null. */
  readonly isBlock?: boolean;
  readonly isInput?: boolean | undefined;
  readonly isComputed?: boolean | undefined;
  readonly isSensitive?: boolean | undefined;
}

/** A resource, a lookup or the provider's configuration. */
export interface Shape extends ObjectType {
  readonly terraformType: string;
  readonly version: number;
}

/** The shapes by Pulumi's tokens, and that of the configuration as `provider`. */
export type Shapes = Readonly<Record<string, Shape>>;

/** @param cacheDir keeps the result, which takes seconds to compute, and which every run needs */
export async function shapesOf(plugin: PluginName, call: Call, cacheDir: string): Promise<Shapes> {
  const file = join(cacheDir, `${plugin}-shapes.json`);
  if (!existsSync(file)) {
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(await readShapes(plugin, call)));
    renameSync(`${file}.${process.pid}`, file);
  }
  return JSON.parse(readFileSync(file, "utf8")) as Shapes;
}

async function readShapes(plugin: PluginName, call: Call): Promise<Shapes> {
  const { response } = await call("GetSchema", {});
  const declarations = (file: string): string =>
    readFileSync(join(ROOT, `node_modules/@pulumi/${plugin}/${file}.d.ts`), "utf8");
  const outputTypes = declarations("types/output");
  const shape = (
    terraformType: string,
    schema: Schema | undefined,
    file: string,
    opening: string,
  ): Shape => ({
    ...named(objectOf(schema?.block), membersOf(declarations(file), opening), outputTypes),
    terraformType,
    version: schema?.version ?? 0,
  });
  const shapes = { provider: shape("", response.provider, "provider", "interface ProviderArgs ") } as Record<
    string,
    Shape
  >;
  const tokens: Tokens = TOKENS[plugin];
  for (const group of ["resources", "lookUps"] as const) {
    for (const [token, terraformType] of Object.entries(tokens[group])) {
      const [, module = "", name = ""] = token.split(":");
      const encoded = response[group]?.[terraformType];
      if (!encoded) throw new Error(`the Terraform provider has no ${terraformType}`);
      const file = module.replace("index/", "").replace("iAMMember", "iammember");
      const opening = group === "resources" ? `class ${name} ` : `interface G${name.slice(1)}Result `;
      shapes[token] = shape(terraformType, decodeMessage<Schema>("Schema", encoded), file, opening);
    }
  }
  return shapes;
}

/** The values of a nested block's `nesting` that make it a collection. */
const COLLECTIONS: Readonly<Record<number, "list" | "set">> = { 2: "list", 3: "set" };

function objectOf({ attributes, blocks }: Block = { attributes: [], blocks: [] }): ObjectType {
  const fields: Record<string, Field> = {};
  for (const { name, type, required, optional, computed: isComputed, sensitive: isSensitive } of attributes)
    fields[name] = {
      name,
      type: typeOf(JSON.parse(type)),
      isInput: required || optional,
      isComputed,
      isSensitive,
    };
  for (const { name, block, nesting, maxItems } of blocks) {
    const kind = COLLECTIONS[nesting];
    const type = kind ? { kind, of: objectOf(block) } : objectOf(block);
    fields[name] = { name, type, isBlock: true, isInput: true, isSingle: maxItems === 1 };
  }
  return { kind: "object", fields };
}

type JsonType =
  "string" | "number" | "bool" | ["list" | "set" | "map", JsonType] | ["object", Record<string, JsonType>];

function typeOf(json: JsonType): Type {
  if (typeof json === "string") return { kind: json };
  if (json[0] !== "object") return { kind: json[0], of: typeOf(json[1]) };
  const fields = Object.entries(json[1]).map(([name, type]) => [name, { name, type: typeOf(type) }]);
  return { kind: "object", fields: Object.fromEntries(fields) };
}

/** The members of a class or an interface, each with the text of its type. */
type Members = Readonly<Record<string, string>>;

function membersOf(source: string, opening: string, from = 0): Members {
  const start = source.indexOf(opening, from);
  if (start < 0) return {};
  const line = source.slice(source.lastIndexOf("\n", start) + 1, start);
  const indent = " ".repeat(line.length - line.trimStart().length);
  const body = source.slice(start, source.indexOf(`\n${indent}}`, start));
  const member = new RegExp(`^${indent} {4}(?:readonly )?(\\w+)\\??: (.*)$`, "gm");
  return Object.fromEntries([...body.matchAll(member)].map(([, name, type]) => [name, type]));
}

/** Gives each field the name that Pulumi declares for it: its camelCase form, or for a list, a plural of that. */
function named({ fields }: ObjectType, members: Members, outputTypes: string): ObjectType {
  const renamed = Object.entries(fields).map(([key, field]): [string, Field] => {
    const camel = key
      .replace("terraform", "pulumi")
      .replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    const isList = field.type.kind === "list" || field.type.kind === "set";
    const plurals = isList ? [`${camel}s`, `${camel}es`, camel.replace(/y$/, "ies")] : [];
    const name = [camel, ...plurals].find((candidate) => candidate in members) ?? camel;
    const declared = members[name];
    const inner = (type: Type): Type => {
      if ("of" in type) return { ...type, of: inner(type.of) };
      return type.kind === "object" ? named(type, nestedMembers(declared, outputTypes), outputTypes) : type;
    };
    const isSingle = declared && isList ? !declared.includes("[]") : field.isSingle;
    return [key, { ...field, name, isSingle, type: inner(field.type) }];
  });
  return { kind: "object", fields: Object.fromEntries(renamed) };
}

/** @param declared a member's type, such as `pulumi.Output<outputs.compute.InstanceBootDisk>` */
function nestedMembers(declared: string | undefined, outputTypes: string): Members {
  const [, namespace, name] = /outputs\.(?:(\w+)\.)?(\w+)/.exec(declared ?? "") ?? [];
  if (!name) return {};
  return membersOf(
    outputTypes,
    `interface ${name} {`,
    namespace ? outputTypes.indexOf(`namespace ${namespace} {`) : 0,
  );
}
