import { notImplemented } from "./errors.ts";
import type { Resource } from "./store.ts";

/** The response to a list call. */
export function listing(path: string, all: readonly Resource[], filter?: string): Resource {
  const items = filter ? all.filter(matches(filter)) : all;
  return { id: path, ...(items.length > 0 ? { items } : {}) };
}

/**
 * Supports the filters that the program uses: `name = "a"`, and `family eq debian-.*` with a regular expression.
 * https://cloud.google.com/compute/docs/reference/rest/v1/instances/list#body.QUERY_PARAMETERS.filter
 *
 * @throws 501 for the rest of Google's filter language.
 */
function matches(filter: string): (resource: Resource) => boolean {
  const [, field = "", operator, quoted, bare] =
    /^(\w+) (=|eq) (?:["']([^"']*)["']|(\S+))$/.exec(filter) ?? [];
  const value = quoted ?? bare;
  if (value === undefined) throw notImplemented(`the filter ${filter}`);
  const pattern = new RegExp(`^(?:${value})$`);
  return (resource) =>
    operator === "eq" ? pattern.test(String(resource[field] ?? "")) : resource[field] === value;
}
