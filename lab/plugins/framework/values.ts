/** A property's value as handlers see it. */
export type Value =
  undefined | null | boolean | number | string | Secret | typeof UNKNOWN | Value[] | { [key: string]: Value };

export type PropertyMap = { [key: string]: Value };

/** A value that the engine keeps encrypted. */
export class Secret {
  readonly value: Value;

  constructor(value: Value) {
    this.value = value;
  }
}

/** A value that a preview does not know yet. */
export const UNKNOWN: unique symbol = Symbol("unknown");

/** True for an object or a map, but not for a list or a secret. */
export function isMap(value: Value): value is PropertyMap {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Secret);
}

// The engine's wire format: sdk/go/common/resource/plugin/rpc.go and sdk/nodejs/runtime/rpc.ts.
const SIG = "4dabf18193072939515e22adb298388d";
const SECRET_SIG = "1b47061264138c4ac30d75fd1eb44270";
const UNKNOWN_TEXT = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** Converts the engine's wire format into the values that handlers use. */
export function decode(wire: unknown): Value {
  if (wire === UNKNOWN_TEXT) return UNKNOWN;
  if (Array.isArray(wire)) return wire.map(decode);
  if (typeof wire !== "object" || wire === null) return wire as Value;
  const map = wire as Record<string, unknown>;
  if (map[SIG] === SECRET_SIG) return new Secret(decode(map.value));
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, decode(value)]));
}

/** {@link decode} for a whole property map. */
export function decodeMap(wire: unknown): PropertyMap {
  return (decode(wire ?? {}) ?? {}) as PropertyMap;
}

/** Converts a handler's value into the wire format. Undefined properties are left out. */
export function encode(value: Value): unknown {
  if (value === UNKNOWN) return UNKNOWN_TEXT;
  if (value instanceof Secret) return { [SIG]: SECRET_SIG, value: encode(value.value) };
  if (Array.isArray(value)) return value.map((element) => encode(element) ?? null);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).filter(([, element]) => element !== undefined);
  return Object.fromEntries(entries.map(([key, element]) => [key, encode(element)]));
}

/** The value without any secret wrapping, at every depth. */
export function plain<T = unknown>(value: Value): T {
  if (value instanceof Secret) return plain(value.value);
  if (Array.isArray(value)) return value.map((element) => plain(element)) as T;
  if (typeof value !== "object" || value === null) return value as T;
  return Object.fromEntries(Object.entries(value).map(([key, element]) => [key, plain(element)])) as T;
}
