import type { Wire, WireMap } from "../conformance/harness/wire.ts";

// Paths in these cases have a dot before each key or index, such as `networkInterfaces.0.networkIp`.

/** Values by path. Undefined removes the property. */
export type Edits = Readonly<Record<string, Wire | undefined>>;

export function edited(original: WireMap, edits: Edits): WireMap {
  // structuredClone would keep an object that occurs twice, such as the labels, as one.
  const copy = JSON.parse(JSON.stringify(original)) as WireMap;
  for (const [path, value] of Object.entries(edits)) {
    const steps = path.split(".");
    const last = steps.pop() ?? "";
    const parent = steps.reduce((inner, step) => {
      inner[step] ??= {};
      return inner[step] as WireMap;
    }, copy);
    if (value === undefined) delete parent[last];
    else parent[last] = value;
  }
  return copy;
}

/** Every value in an object by its path, including the objects and lists on the way. */
export function valuesByPath(value: Wire | undefined, above = ""): [path: string, value: Wire][] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [
    [above + key, inner] as [string, Wire],
    ...valuesByPath(inner, `${above}${key}.`),
  ]);
}

/** The strings, numbers and booleans in an object, by their paths. */
export function leavesOf(value: Wire | undefined): Record<string, Wire> {
  return Object.fromEntries(valuesByPath(value).filter(([, inner]) => typeof inner !== "object"));
}
