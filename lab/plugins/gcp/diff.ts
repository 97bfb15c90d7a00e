import type { Field, Fields, Plain, Props } from "./fields.ts";

/** Changes by property path, as Pulumi writes it. */
export type Changes = { [path: string]: "ADD" | "DELETE" | "UPDATE" };

/** The changes that would turn the live values into the wanted ones. */
export function changesOf(fields: Fields, live: Props, wanted: Props, path = ""): Changes {
  const changes: Changes = {};
  for (const [key, field] of Object.entries(fields)) {
    const now = wanted[key] ?? (live[key] === undefined ? undefined : field.default);
    if (now === undefined && field.computed) continue;
    Object.assign(changes, changeOf(field, live[key], now, path === "" ? key : `${path}.${key}`));
  }
  return changes;
}

function changeOf(field: Field, live: Plain, wanted: Plain, path: string): Changes {
  if (isZeroValue(live) && isZeroValue(wanted)) return {};
  if (isZeroValue(live) && live !== false) return { [path]: "ADD" };
  if (wanted === undefined || wanted === null || (typeof wanted === "object" && isZeroValue(wanted)))
    return { [path]: "DELETE" };
  if (typeof wanted === "symbol") return { [path]: "UPDATE" };
  if (Array.isArray(live) && Array.isArray(wanted)) return listChanges(field, live, wanted, path);
  if (typeof live === "object" && typeof wanted === "object") {
    if (field.fields) return changesOf(field.fields, live as Props, wanted as Props, path);
    return mapChanges(live as Props, wanted as Props, path);
  }
  const same = field.same?.(live, wanted) ?? String(live) === String(wanted);
  return same ? {} : { [path]: "UPDATE" };
}

function listChanges({ set, ...field }: Field, live: Plain[], wanted: Plain[], path: string): Changes {
  const changes: Changes = {};
  for (let index = 0; index < Math.max(live.length, wanted.length); index++) {
    // In a set, only the items that the other side lacks count, whatever their position.
    const [old, now] = [live[index], wanted[index]].map((item, side) =>
      set && (side === 0 ? wanted : live).includes(item) ? undefined : item,
    );
    Object.assign(changes, changeOf(field, old, now, `${path}[${index}]`));
  }
  return changes;
}

/** Compares a map with user-defined keys. */
function mapChanges(live: Props, wanted: Props, path: string): Changes {
  const changes: Changes = {};
  for (const key of new Set([...Object.keys(live), ...Object.keys(wanted)])) {
    if (live[key] === wanted[key]) continue;
    const at = /^[A-Za-z_$][\w$]*$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`;
    changes[at] = !(key in wanted) ? "DELETE" : !(key in live) ? "ADD" : "UPDATE";
  }
  return changes;
}

/** The state cannot distinguish a zero value from an unset one. */
export function isZeroValue(value: Plain): boolean {
  if (typeof value === "object" && value !== null) return Object.keys(value).length === 0;
  return !value;
}

/** The outputs that a preview shows: the live values, with the changes. */
export function previewOf(fields: Fields, live: Props, wanted: Props): Props {
  const changed = Object.entries(fields).filter(
    ([key, field]) => Object.keys(changesOf({ [key]: field }, live, wanted)).length > 0,
  );
  const previews = changed.map(([key, field]) => [
    key,
    previewedValue(field, live[key], wanted[key] ?? field.default),
  ]);
  return { ...live, ...Object.fromEntries(previews) };
}

function previewedValue(field: Field, live: Plain, wanted: Plain): Plain {
  if (typeof wanted !== "object" || wanted === null) return wanted;
  // One unknown item makes a whole map or list of strings unknown.
  if (!field.fields) return Object.values(wanted).find((item) => typeof item === "symbol") ?? wanted;
  if (!Array.isArray(wanted)) return previewOf(field.fields, (live ?? {}) as Props, wanted);
  return wanted.map((item, index) => previewedValue(field, (live as Plain[] | undefined)?.[index], item));
}
