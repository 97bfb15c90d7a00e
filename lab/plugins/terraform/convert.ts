import { isMap, type PropertyMap, Secret, UNKNOWN, type Value } from "../framework/index.ts";
import type { ObjectType, Type } from "./shapes.ts";

// Converts between Pulumi's values and Terraform's.

export function mapValues<From, To>(
  map: Readonly<Record<string, From>>,
  convert: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, convert(value, key)]));
}

/** @param unknownNames collects the properties that the schema does not have */
export function toTerraform(
  { fields }: ObjectType,
  properties: PropertyMap,
  unknownNames: string[] = [],
): PropertyMap {
  const names = Object.values(fields).map(({ name }) => name);
  unknownNames.push(
    ...Object.keys(properties).filter((name) => !names.includes(name) && !name.startsWith("__")),
  );
  return mapValues(fields, ({ name, type, isBlock }) => {
    const value = terraformValue(type, properties[name], unknownNames);
    return value === null && isBlock && "of" in type ? [] : value;
  });
}

function terraformValue(type: Type, value: Value, unknownNames: string[]): Value {
  if (value === UNKNOWN) return value;
  if (value === undefined || value === null) return null;
  switch (type.kind) {
    case "string":
      return String(value);
    case "number":
      return Number(value);
    case "bool":
      // The provider's settings arrive as strings.
      return value === "true" || value === "false" ? value === "true" : value;
    case "object":
      return toTerraform(type, value as PropertyMap, unknownNames);
    case "map": {
      const entries = Object.entries(value).filter(([, item]) => item !== null);
      return mapValues(Object.fromEntries(entries), (item) => terraformValue(type.of, item, unknownNames));
    }
    default:
      return (Array.isArray(value) ? value : [value]).map((item) =>
        terraformValue(type.of, item, unknownNames),
      );
  }
}

/** Sensitive attributes become secrets. */
export function toPulumi({ fields }: ObjectType, state: PropertyMap): PropertyMap {
  const properties: PropertyMap = {};
  for (const [key, { name, type, isSingle, isSensitive }] of Object.entries(fields)) {
    if (key === "timeouts") continue;
    const converted = pulumiValue(type, state[key]);
    const value = isSingle && Array.isArray(converted) ? (converted[0] ?? null) : converted;
    properties[name] = isSensitive && value !== null ? new Secret(value) : value;
  }
  return properties;
}

function pulumiValue(type: Type, value: Value): Value {
  if (value === UNKNOWN || value === null || value === undefined) return value ?? null;
  if (type.kind === "object") return toPulumi(type, value as PropertyMap);
  if (!("of" in type)) return type.kind === "number" ? Number(value) : value;
  const item = (inner: Value): Value => pulumiValue(type.of, inner);
  return Array.isArray(value) ? value.map(item) : mapValues(value as PropertyMap, item);
}

/**
 * The inputs as Pulumi's bridge stores them: with the provider's defaults, whose names it lists in `__defaults`. The
 * protocol does not publish defaults, so this takes those that are not zero from the plan for a new resource.
 */
export function withDefaults({ fields }: ObjectType, inputs: PropertyMap, planned: Value): PropertyMap {
  const defaults: string[] = [];
  const all: PropertyMap = { ...inputs, __defaults: defaults };
  for (const [key, { name, type, isComputed }] of Object.entries(fields)) {
    const [input, value]: Value[] = [inputs[name], isMap(planned) ? planned[key] : null];
    if (input !== undefined) all[name] = nestedDefaults(type, input, value);
    else if (!isComputed && value && value !== UNKNOWN && typeof value !== "object") {
      all[name] = value;
      defaults.push(name);
    }
  }
  return all;
}

function nestedDefaults(type: Type, input: Value, planned: Value): Value {
  if (!("of" in type) || type.of.kind !== "object" || !Array.isArray(planned)) return input;
  const { of } = type;
  // A set is planned in another order, so its items cannot be matched with the inputs.
  const item = (one: Value, index: number): Value =>
    isMap(one)
      ? withDefaults(of, one, type.kind === "set" && planned.length > 1 ? null : planned[index])
      : one;
  return Array.isArray(input) ? input.map(item) : item(input, 0);
}
