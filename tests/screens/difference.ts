// How one JSON value differs from another. This is JSON Merge Patch (RFC 7396) with two changes: null is an ordinary
// value in an answer, so a marker stands for a removed key, and a list of objects is patched item by item.

import { isDeepStrictEqual } from "node:util";

const ABSENT = "<absent>";

type Entries = Record<string, unknown>;

function isObject(value: unknown): value is Entries {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isListOfObjects(value: unknown): value is Entries[] {
  return Array.isArray(value) && value.length > 0 && value.every(isObject);
}

/** Returns the patch that turns `base` into `value`. */
export function differenceOf(base: unknown, value: unknown): unknown {
  if (isListOfObjects(base) && isListOfObjects(value)) return differenceOf({ ...base }, { ...value });
  if (!isObject(base) || !isObject(value)) return value;
  return Object.fromEntries(
    Object.keys({ ...base, ...value })
      .filter((key) => !isDeepStrictEqual(base[key], value[key]))
      .map((key) => [key, key in value ? differenceOf(base[key], value[key]) : ABSENT]),
  );
}

export function patched(base: unknown, patch: unknown): unknown {
  if (!isObject(patch)) return patch;
  if (isListOfObjects(base)) return Object.values(patched({ ...base }, patch) as Entries);
  if (!isObject(base)) return patch;
  return Object.fromEntries(
    Object.keys({ ...base, ...patch })
      .filter((key) => patch[key] !== ABSENT)
      .map((key) => [key, key in patch ? patched(base[key], patch[key]) : base[key]]),
  );
}
