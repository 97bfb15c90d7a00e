import { crc32 } from "node:zlib";
import { baseName, fullLink, linkTo, type Place, sameLink } from "./links.ts";

/** A value with its secret wrappers removed. A value that is unknown in a preview is a symbol. */
export type Plain = null | boolean | number | string | symbol | undefined | Plain[] | Props;
/** The properties of a resource or of an object in it. */
export type Props = { [property: string]: Plain };
/** JSON of the REST API. */
export type Json = null | boolean | number | string | undefined | Json[] | JsonObject;
export type JsonObject = { [field: string]: Json };

/** Describes a property: how it maps to the API and back, and how two values are compared. */
export interface Field {
  /** Its name in the API, if that differs, or `false` if the API does not have it. */
  readonly rest?: string | false;
  readonly to?: (value: Plain, place: Place) => Json;
  readonly from?: (value: Json) => Plain;
  /** Whether the live value is equivalent to the wanted one, even if it is written differently. */
  readonly same?: (live: Plain, wanted: Plain) => boolean;
  /** The fields of an object, or of each object in a list. */
  readonly fields?: Fields;
  /** The order of the items does not matter. */
  readonly set?: true;
  readonly default?: string | number | boolean;
  /** If the program does not set it, the live value stays. Any other property is reset, even if it was set by hand. */
  readonly computed?: true;
  /** The program may not set it in the lab. It is here because a refresh finds a value that was set by hand. */
  readonly onlyByHand?: true;
}
export type Fields = { readonly [property: string]: Field };

/** A reference to another resource, by its name or any form of its link. */
export const link = (collection: string, more: Field = {}): Field => ({
  to: (value, place) => linkTo(value, collection, place),
  from: (value) => fullLink(String(value)),
  same: sameLink,
  ...more,
});
/** A reference that the state stores by name only. */
export const named = (collection: string): Field => link(collection, { from: baseName });
/** A property that is only read. @param rest its name in the API, if that differs */
export const byHand = (rest?: string): Field => ({ onlyByHand: true, ...(rest ? { rest } : {}) });
/** A set of strings. It is sent in the order of their hashes, as Terraform stores it. */
export const texts: Field = { set: true, to: (value) => inSetOrder(value as string[]) };
/** The key that encrypts a disk. Google also returns the key's version, which the program does not set. */
export const kmsKey: Field = {
  rest: "kmsKeyName",
  from: (value) => String(value).split("/cryptoKeyVersions")[0],
};

export function inSetOrder(items: readonly string[]): string[] {
  const hash = (item: string) => String(crc32(item));
  return items.toSorted((a, b) => (hash(a) < hash(b) ? -1 : 1));
}

/** Converts the properties that are set into the API's format. */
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

/** Converts the API's response into properties. */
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

/** The live properties that a program could set. */
export function settable(fields: Fields, live: Props): Props {
  const inner = (field: Field, value: Plain): Plain => {
    if (!field.fields || typeof value !== "object" || value === null) return value;
    return Array.isArray(value) ? value.map((item) => inner(field, item)) : settable(field.fields, value);
  };
  const present = Object.entries(fields).filter(
    ([key, { onlyByHand }]) => live[key] !== undefined && !onlyByHand,
  );
  return Object.fromEntries(present.map(([key, field]) => [key, inner(field, live[key])]));
}

/** The paths of properties that the table does not have. */
export function unknownIn(fields: Fields, props: Props, path = ""): string[] {
  return Object.entries(props).flatMap(([key, value]) => {
    if (key.startsWith("__") || value === undefined || value === null) return [];
    const field = fields[key];
    if (!field || field.onlyByHand) return [path + key];
    const inner = field.fields;
    if (!inner || typeof value !== "object") return [];
    if (!Array.isArray(value)) return unknownIn(inner, value, `${path}${key}.`);
    return value.flatMap((item, index) => unknownIn(inner, item as Props, `${path}${key}[${index}].`));
  });
}
