import { type DiffKind, isMap, type PropertyMap, UNKNOWN, type Value } from "../framework/index.ts";
import { mapValues } from "./convert.ts";
import type { ObjectType, Type } from "./shapes.ts";

// The parts of planning that are Terraform's job and not the provider's. They work on Terraform's values.

function typeAt(type: Type, key: string): Type {
  return type.kind === "object" ? (type.fields[key]?.type ?? type) : "of" in type ? type.of : type;
}

/** An unknown value differs from everything, and the order of a set does not matter. */
export function isSame(type: Type, a: Value, b: Value): boolean {
  if (a === UNKNOWN || b === UNKNOWN) return false;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  const [one, other] = [a as PropertyMap, b as PropertyMap];
  const keys = Object.keys(one);
  if (keys.length !== Object.keys(other).length) return false;
  const partners = (key: string): string[] => (type.kind === "set" ? Object.keys(other) : [key]);
  return keys.every((key) =>
    partners(key).some((partner) => isSame(typeAt(type, key), one[key], other[partner])),
  );
}

/** The configuration, with the prior value of every computed attribute that it leaves out. */
export function proposed({ fields }: ObjectType, prior: Value, config: PropertyMap): PropertyMap {
  return mapValues(fields, ({ type, isBlock, isComputed }, key): Value => {
    const [old, now]: Value[] = [isMap(prior) ? prior[key] : null, config[key]];
    if (!isBlock) return isComputed && now === null ? old : now;
    const block = typeAt(type, "") as ObjectType;
    const merged = (before: Value, item: Value): Value =>
      isMap(item) ? proposed(block, before, item) : item;
    if (!Array.isArray(now)) return merged(old, now);
    const olds = Array.isArray(old) ? old : [];
    return now.map((item, index) =>
      merged(
        type.kind === "set" ? olds.find((one) => isSame(block, one, merged(one, item))) : olds[index],
        item,
      ),
    );
  });
}

/**
 * Gives the configuration the prior value at a path of `ignoreChanges`, as Terraform does. Pulumi's bridge removes the
 * path from the provider's diff instead, which the protocol does not allow. Neither understands wildcards.
 */
export function ignoring(type: Type, prior: Value, config: Value, [step, ...rest]: readonly string[]): Value {
  if (step === undefined) return prior;
  if (typeof prior !== "object" || typeof config !== "object" || prior === null || config === null)
    return config;
  const [key = step, field] =
    Object.entries(type.kind === "object" ? type.fields : {}).find(([, { name }]) => name === step) ?? [];
  const [before, now]: Value[] = [(prior as PropertyMap)[key], (config as PropertyMap)[key]];
  if (before === undefined || (now === undefined && Array.isArray(config))) return config;
  const value = ignoring(
    typeAt(type, key),
    before,
    now,
    field?.isSingle && rest.length > 0 ? ["0", ...rest] : rest,
  );
  return Array.isArray(config)
    ? config.map((item, index) => (String(index) === key ? value : item))
    : { ...config, [key]: value };
}

/** A place in a resource, as Pulumi writes it and as Terraform does. */
interface Place {
  readonly path: string;
  readonly steps: readonly string[];
  readonly isSingle?: boolean | undefined;
}

/** The differences between two states, by Pulumi's property paths. @param replaces the paths that force a replacement */
export function changesOf(
  shape: ObjectType,
  prior: Value,
  planned: Value,
  replaces: readonly (readonly string[])[],
): Record<string, DiffKind> {
  const changes: Record<string, DiffKind> = {};
  const note = (kind: "ADD" | "DELETE" | "UPDATE", { path, steps }: Place): void => {
    const isForced = replaces.some((forced) =>
      forced.every((step, index) => (steps[index] ?? step) === step),
    );
    changes[path] = isForced ? `${kind}_REPLACE` : kind;
  };
  const compareSets = (item: Type, old: Value[], now: Value[], place: Place): void => {
    const lacks = (items: Value[], one: Value): boolean =>
      one !== undefined && !items.some((other) => isSame(item, other, one));
    for (let index = 0; index < Math.max(old.length, now.length); index++) {
      const [isRemoved, isAdded] = [lacks(now, old[index]), lacks(old, now[index])];
      const kind = isRemoved && isAdded ? "UPDATE" : isAdded ? "ADD" : "DELETE";
      if (isRemoved || isAdded) note(kind, { ...place, path: `${place.path}[${index}]` });
    }
  };
  const compare = (type: Type, old: Value, now: Value, place: Place): void => {
    const isAbsent = (value: Value): boolean =>
      value === null || (Boolean(place.isSingle) && Array.isArray(value) && value.length === 0);
    if (isSame(type, old, now) || (isAbsent(old) && isAbsent(now))) return;
    if (isAbsent(old) || isAbsent(now)) note(isAbsent(old) ? "ADD" : "DELETE", place);
    else if (typeof now !== "object") note("UPDATE", place);
    else if (type.kind === "set" && !place.isSingle)
      compareSets(type.of, old as Value[], now as Value[], place);
    else {
      const [before, after] = [old as PropertyMap, now as PropertyMap];
      for (const key of Object.keys({ ...before, ...after }))
        compare(typeAt(type, key), before[key] ?? null, after[key] ?? null, below(place, type, key));
    }
  };
  compare(shape, prior, planned, { path: "", steps: [] });
  return changes;
}

function below({ path, steps: above, isSingle }: Place, type: Type, key: string): Place {
  const steps = [...above, key];
  if (type.kind === "list" || type.kind === "set")
    return { steps, path: isSingle ? path : `${path}[${key}]` };
  const field = type.kind === "object" ? type.fields[key] : undefined;
  const name = field?.name ?? key;
  const step = /^[A-Za-z_$][\w$]*$/.test(name)
    ? `${path === "" ? "" : "."}${name}`
    : `[${JSON.stringify(name)}]`;
  return { steps, path: path + step, isSingle: field?.isSingle };
}
