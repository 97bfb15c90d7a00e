import { crc32 } from "node:zlib";
import { baseName, fullLink, linkTo, type Place, sameLink } from "./links";

/** A value without secret marks; one that a preview does not know yet is a symbol. */
export type Plain = null | boolean | number | string | symbol | undefined | Plain[] | Props;
/** The properties of a resource or of an object in it. */
export type Props = { [property: string]: Plain };
/** JSON of the REST API. */
export type Json = null | boolean | number | string | undefined | Json[] | JsonObject;
export type JsonObject = { [field: string]: Json };

/** A property: how it travels to the API and back, and what makes two values the same. */
export interface Field {
  /** The API's name of it, where it has another; `false` where the API does not know it. */
  readonly rest?: string | false;
  readonly to?: (value: Plain, place: Place) => Json;
  readonly from?: (value: Json) => Plain;
  /** Whether the live value is what is wanted, in whatever form. */
  readonly same?: (live: Plain, wanted: Plain) => boolean;
  /** Of an object, or of each in a list. */
  readonly fields?: Fields;
  /** The order means nothing. */
  readonly set?: true;
  readonly default?: string | number | boolean;
  /** The cloud decides where the program says nothing. */
  readonly computed?: true;
  /** A value that was set by hand is removed, even if the program has never set this property. */
  readonly enforced?: true;
}
export type Fields = { readonly [property: string]: Field };

/** A reference to another resource, by its name or any form of its link. */
export const link = (collection: string, more: Field = {}): Field => ({
  to: (value, place) => linkTo(value, collection, place),
  from: (value) => fullLink(String(value)),
  same: sameLink,
  ...more,
});
/** A reference of which the state has the name alone. */
export const named = (collection: string): Field => link(collection, { from: baseName });
/** A set of texts, which goes out in the order of its hashes, as Terraform keeps it. */
export const texts: Field = { set: true, to: (value) => inSetOrder(value as string[]) };
/** The key that encrypts a disk. Google names its version as well, which is not the program's to say. */
export const kmsKey: Field = {
  rest: "kmsKeyName",
  from: (value) => String(value).split("/cryptoKeyVersions")[0],
};

export function inSetOrder(items: readonly string[]): string[] {
  const hash = (item: string) => String(crc32(item));
  return [...items].sort((a, b) => (hash(a) < hash(b) ? -1 : 1));
}

/** What is set of the properties, as the API has it. */
export function toRest(fields: Fields, props: Props, place: Place): JsonObject {
  const body: JsonObject = {};
  for (const [key, field] of Object.entries(fields)) {
    const value = props[key] ?? field.default;
    if (field.rest === false || value === undefined || value === null || typeof value === "symbol") continue;
    body[field.rest ?? key] = restValue(field, value, place);
  }
  return body;
}

function restValue(field: Field, value: Plain, place: Place): Json {
  if (field.to) return field.to(value, place);
  if (!field.fields) return value as Json;
  const { fields } = field;
  if (Array.isArray(value)) return value.map((item) => toRest(fields, item as Props, place));
  return toRest(fields, value as Props, place);
}

/** What an answer of the API says of the properties. */
export function fromRest(fields: Fields, answer: JsonObject): Props {
  const props: Props = {};
  for (const [key, field] of Object.entries(fields)) {
    const value = field.rest === false ? undefined : answer[field.rest ?? key];
    if (value !== undefined && value !== null) props[key] = plainValue(field, value);
  }
  return props;
}

function plainValue(field: Field, value: Json): Plain {
  if (field.from) return field.from(value);
  if (!field.fields) return value as Plain;
  const { fields } = field;
  if (Array.isArray(value)) return value.map((item) => fromRest(fields, item as JsonObject));
  return fromRest(fields, value as JsonObject);
}

/** The paths of properties that the table does not have. */
export function unknownIn(fields: Fields, props: Props, path = ""): string[] {
  return Object.entries(props).flatMap(([key, value]) => {
    if (key.startsWith("__") || value === undefined || value === null) return [];
    const field = fields[key];
    if (!field) return [path + key];
    const inner = field.fields;
    if (!inner || typeof value !== "object") return [];
    if (!Array.isArray(value)) return unknownIn(inner, value, `${path}${key}.`);
    return value.flatMap((item, index) => unknownIn(inner, item as Props, `${path}${key}[${index}].`));
  });
}
