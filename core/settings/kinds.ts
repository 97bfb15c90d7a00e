import { isObject, jsonOf } from "../json.ts";
import type { Effect } from "./effects.ts";
import type { Settings } from "./index.ts";
import type { Loss } from "./losses.ts";
import type { OutputRule } from "./outputRules.ts";
import { parseQuantity, type Unit } from "./units.ts";

/** Records a problem with a setting's value. `part` names the offending key of a map. */
export type ReportProblem = (got: unknown, fix: string, part?: string) => void;

/** A setting's entry in the table, apart from its type. */
interface SettingSpec<T> {
  readonly default: T;
  readonly description: string;
  /** What a change does to a running cluster. */
  readonly effect: Effect;
  /**
   * What a running cluster loses when the value goes from `was` to `now`, which are both known and may be equal. It is
   * required, so that no change is called safe by default. losses.ts has the usual answers.
   */
  takesAway(was: T, now: T, all: Settings): Loss | undefined;
  /**
   * Validates a value that has the right type. Do not destructure `all` in the parameter list: its type is inferred from
   * the table, so TypeScript would report a circular reference.
   */
  check?(value: T, report: ReportProblem, all: Settings): void;
}

/** One setting. */
export interface Setting<T = unknown> extends Required<SettingSpec<T>> {
  /** How the setting may be the output of another resource. Without a rule, it must be a plain value. */
  readonly output?: OutputRule | undefined;
  /** What to write when a value has another type. */
  readonly fix: string;
  /**
   * Converts a value to the setting's type if it is unambiguous. Anything else is returned unchanged, and fails `is`.
   * Stack configuration arrives as strings, with JSON for lists and maps.
   */
  readonly read: (value: unknown) => unknown;
  readonly is: (value: unknown) => value is T;
}

/** Keeps a setting's output rule in its type, from which the types of the component's arguments are derived. */
export interface WithRule<R> {
  readonly output?: R;
}

/** The ceiling for every kind of setting. It is twice what Compute Engine allows the largest one, `vmMetadata`. */
export const MAX_CHARACTERS = 2 ** 20;
/** No setting has more than a list in a map. Deeper values, and cyclic ones, would overflow the stack. */
const MAX_DEPTH = 8;

/** Whether a value is past the ceiling. It looks no further than that, so call it before anything else reads the value. */
export function isTooLarge(value: unknown): boolean {
  let left = MAX_CHARACTERS;
  const fits = (part: unknown, depth: number): boolean => {
    if (typeof part === "string") left -= part.length;
    if (typeof part !== "object" || part === null) return left >= 0;
    const entries = Array.isArray(part) ? part : Object.entries(part).flat();
    // Each entry counts as a character, as its separator would.
    left -= entries.length;
    return left >= 0 && depth < MAX_DEPTH && entries.every((entry) => fits(entry, depth + 1));
  };
  if (!fits(value, 0)) return true;
  left = MAX_CHARACTERS;
  return !fits(parseJson(value), 0);
}

/** Normalizes a pasted value, for example by removing the `v` of an etcd tag. A clean value is left unchanged. */
type Normalizer = (text: string) => string;

export const lowerCase: Normalizer = (text) => text.toLowerCase();

/** Shortens a Compute Engine self link, as Pulumi's outputs have it, to the part from `projects/` on. */
export const relativeLink: Normalizer = (link) => link.replace(/^https:\/\/[^/]+\/compute\/\w+\//, "");

/** A whole number. With a `unit`, it may also be typed with a suffix, as in `4GiB` or `90d`. */
export function integer(
  spec: SettingSpec<number> & { range?: readonly [number, number]; unit?: Unit },
): Setting<number> {
  const { range, unit, check, ...rest } = spec;
  return {
    ...rest,
    fix: unit?.fix ?? "write a whole number",
    read: (value) =>
      (unit && typeof value === "string" ? parseQuantity(value, unit) : undefined) ?? wholeNumber(value),
    is: (value): value is number => Number.isSafeInteger(value),
    check: (value, report, all) => {
      if (range && (value < range[0] || value > range[1])) report(value, `use ${range[0]} to ${range[1]}`);
      check?.(value, report, all);
    },
  };
}

function wholeNumber(value: unknown): unknown {
  return typeof value === "string" && /^\s*-?\d{1,15}\s*$/.test(value) ? Number(value) : value;
}

/** A string. `pattern` holds the regular expression that it must match, and the fix to print if it does not. */
export function text<R extends OutputRule = never>(
  spec: SettingSpec<string> & WithRule<R> & { pattern?: readonly [RegExp, string]; normalize?: Normalizer },
): Setting<string> & WithRule<NoInfer<R>> {
  const { pattern, normalize, check, ...rest } = spec;
  return {
    ...rest,
    fix: "write a string",
    read: (value) => oneWord(value, normalize),
    is: (value): value is string => typeof value === "string",
    check: (value, report, all) => {
      if (pattern && !pattern[0].test(value)) report(value, pattern[1]);
      check?.(value, report, all);
    },
  };
}

/** Removes whitespace at both ends and around slashes, where no setting can have any. */
function oneWord(value: unknown, normalize: Normalizer = (text) => text): unknown {
  return typeof value === "string" ? normalize(trimmedAtSlashes(value)) : value;
}

/** A regular expression would take quadratic time on a long run of spaces. */
function trimmedAtSlashes(text: string): string {
  return text
    .split("/")
    .map((part) => part.trim())
    .join("/");
}

/** One of `values`, case-insensitively. Any other string is rejected with `fix`. */
export function choice<T extends string>(
  values: readonly T[],
  fix: string,
  spec: SettingSpec<NoInfer<T>>,
): Setting<T> {
  const check = (value: string, report: ReportProblem, all: Settings) => {
    if ((values as readonly string[]).includes(value)) spec.check?.(value as T, report, all);
    else report(value, fix);
  };
  const normalize: Normalizer = (value) =>
    values.find((known) => known.toLowerCase() === value.toLowerCase()) ?? value;
  const setting: Setting<string> = text({ ...spec, check, normalize });
  return setting as Setting<T>;
}

export function flag(spec: SettingSpec<boolean>): Setting<boolean> {
  return {
    check: () => {},
    ...spec,
    fix: "write true or false",
    read: (value) => {
      const word = String(value).trim().toLowerCase();
      return word === "true" ? true : word === "false" ? false : value;
    },
    is: (value): value is boolean => typeof value === "boolean",
  };
}

/** A list. `each` validates every element. */
export function list<
  T extends "string" | "number",
  V = T extends "string" ? string : number,
  R extends OutputRule = never,
>(
  of: T,
  spec: SettingSpec<readonly NoInfer<V>[]> &
    WithRule<R> & {
      each?: (element: V, report: ReportProblem, all: Settings) => void;
      normalize?: Normalizer;
    },
): Setting<readonly V[]> & WithRule<NoInfer<R>> {
  const { each, normalize, check, ...rest } = spec;
  const element = (value: unknown) => (of === "string" ? oneWord(value, normalize) : wholeNumber(value));
  return {
    ...rest,
    fix: `write a list of ${of}s`,
    read: (value) => {
      const listed = elementsOf(value);
      return Array.isArray(listed) ? listed.map(element) : listed;
    },
    is: (value): value is readonly V[] =>
      Array.isArray(value) && value.every((element) => typeof element === of),
    check: (value, report, all) => {
      check?.(value, report, all);
      for (const element of each ? value : []) each?.(element, report, all);
    },
  };
}

/** Reads a list from JSON or as people type one: `a,b`, `[a, b]`, or a single element. */
function elementsOf(value: unknown): unknown {
  const parsed = parseJson(value);
  if (typeof parsed === "number") return [parsed];
  const typed = typeof parsed === "string" && /^\[?([^[\]{}"]*)\]?$/.exec(parsed.trim());
  return typed
    ? trimmedAtSlashes(typed[1] ?? "")
        .split(/[\s,]+/)
        .filter(Boolean)
    : parsed;
}

/** A map of strings. */
export function texts<R extends OutputRule = never>(
  spec: SettingSpec<Readonly<Record<string, string>>> & WithRule<R>,
): Setting<Readonly<Record<string, string>>> & WithRule<NoInfer<R>> {
  return {
    check: () => {},
    ...spec,
    fix: "write a map of names to strings, such as team=infra",
    read: textsOf,
    is: (value): value is Record<string, string> =>
      isObject(value) && Object.values(value).every((inner) => typeof inner === "string"),
  };
}

/** Reads a map from JSON or from `gcloud`'s syntax: `a=b,c=d`. */
function textsOf(value: unknown): unknown {
  const parsed = parseJson(value);
  const isTyped = typeof parsed === "string" && /^[^=,]+=[^=,]*(,[^=,]+=[^=,]*)*$/.test(parsed);
  const map = isTyped ? Object.fromEntries(parsed.split(",").map((pair) => pair.trim().split("="))) : parsed;
  if (!isObject(map)) return value;
  // `pulumi config set --path` saves `4711` as a number and `true` as a boolean, whatever they are meant to be.
  const isText = (inner: unknown) => /^(string|boolean)$/.test(typeof inner) || Number.isSafeInteger(inner);
  return Object.fromEntries(
    Object.entries(map).map(([name, inner]) => [name, isText(inner) ? String(inner).trim() : inner]),
  );
}

/** Parses a string that holds JSON, and returns any other value unchanged. */
export function parseJson(value: unknown): unknown {
  const parsed = typeof value === "string" ? jsonOf(value) : undefined;
  return parsed === undefined ? value : parsed;
}
