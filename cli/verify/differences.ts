import { isObject, record } from "../../core/json.ts";
import { isShorthandFor } from "./shorthands.ts";

/** One property whose value in Google Cloud is not the declared one. `null` means that it is not set. */
export interface PropertyDifference {
  /** Such as `networkInterfaces[0].networkIp`. */
  readonly path: string;
  readonly declared: unknown;
  readonly found: unknown;
}

export interface Comparison {
  readonly differences: readonly PropertyDifference[];
  /** The paths of declared properties that Google's answer says nothing about. */
  readonly unanswered: readonly string[];
}

/**
 * Compares a resource's inputs with the live resource, which must be in the same form. Properties that only the live
 * resource has are ignored, because Google fills in many.
 *
 * @param unset the value that a property has when it is left out, by its path without list indexes. Google omits empty
 *   properties, so this is what reveals one that was emptied by hand, or set by hand although no input declares it.
 */
export function compareInputs(
  inputs: unknown,
  live: unknown,
  unset: Readonly<Record<string, unknown>>,
): Comparison {
  const differences: PropertyDifference[] = [];
  const unanswered: string[] = [];

  function compareObjects(prefix: string, declared: Readonly<Record<string, unknown>>, found: unknown): void {
    // The provider lists the properties that it has filled in itself under `__defaults`.
    const defaulted = Array.isArray(declared.__defaults) ? declared.__defaults : [];
    for (const key of new Set([...Object.keys(declared), ...keysBelow(prefix, unset)])) {
      if (key.startsWith("__")) continue;
      const path = `${prefix}${key}`;
      const ifUnset = unset[withoutIndexes(path)];
      const want = declared[key] ?? ifUnset;
      const { [key]: have = ifUnset } = record(found);
      if (want === undefined) continue;
      if (have !== undefined) compareValues(path, want, have);
      // A label that is missing from Google's answer was removed.
      else if (prefix.endsWith("labels.")) differences.push({ path, declared: want, found: null });
      else if (!isEmpty(want) && !defaulted.includes(key)) unanswered.push(path);
    }
  }

  function compareValues(path: string, declared: unknown, found: unknown): void {
    if (isObject(declared) && isObject(found)) compareObjects(`${path}.`, declared, found);
    else if (isBlockList(declared) && isBlockList(found) && declared.length === found.length)
      for (const [index, block] of declared.entries())
        compareValues(`${path}[${index}]`, block, found[index]);
    else if (!isSame(declared, found)) differences.push({ path, declared, found });
  }

  compareObjects("", record(inputs), live);
  return { differences, unanswered };
}

/** A value for a report. Nested blocks are only counted, because a transform may have put a key into one. */
export function describeValue(value: unknown): string {
  if (isEmpty(value) && value !== false && value !== 0) return "not set";
  if (isBlockList(value)) return value.length === 1 ? "1 entry" : `${value.length} entries`;
  if (Array.isArray(value)) return value.map(describeValue).sort().join(", ");
  return isObject(value) ? "set" : withoutHost(String(value));
}

function keysBelow(prefix: string, unset: Readonly<Record<string, unknown>>): string[] {
  const parent = withoutIndexes(prefix);
  return Object.keys(unset)
    .filter((path) => path.startsWith(parent))
    .map((path) => path.slice(parent.length))
    .filter((key) => !key.includes("."));
}

function withoutIndexes(path: string): string {
  return path.replace(/\[\d+\]/g, "");
}

function isBlockList(value: unknown): value is Record<string, unknown>[] {
  return Array.isArray(value) && value.length > 0 && value.every(isObject);
}

export function isEmpty(value: unknown): boolean {
  return !value || (typeof value === "object" && Object.keys(value).length === 0);
}

/** Lists of plain values are sets in Compute Engine, and it returns large numbers as strings. */
function isSame(declared: unknown, found: unknown): boolean {
  if (isEmpty(declared) && isEmpty(found)) return true;
  // Pulumi turns a list with at most one item, such as a VM's `resourcePolicies`, into that item.
  if (typeof declared === "string" && Array.isArray(found)) return isSame([declared], found);
  if (Array.isArray(declared) && Array.isArray(found))
    return (
      declared.every((one) => found.some((other) => isSame(one, other))) &&
      found.every((other) => declared.some((one) => isSame(one, other)))
    );
  if (typeof declared === "object" || typeof found === "object") return false;
  const [one, other] = [canonical(declared), canonical(found)];
  return one === other || isLinkTo(one, other) || isLinkTo(other, one) || isShorthandFor(one, other);
}

/** Google answers with the version of a KMS key that it used. */
function canonical(value: unknown): string {
  return withoutHost(String(value)).replace(/\/cryptoKeyVersions\/\d+$/, "");
}

function withoutHost(link: string): string {
  return link.replace(/^https:\/\/[\w.]+\/compute\/\w+\//, "");
}

/** A resource may be named by its whole path, or by any tail of that path down to its bare name. */
function isLinkTo(link: string, name: string): boolean {
  return /^(projects|zones|regions|global)\//.test(link) && link.endsWith(`/${name}`);
}
