/**
 * The engine's wire format for property values (sdk/go/common/resource/plugin/rpc.go in pulumi/pulumi). This is a
 * second implementation on purpose: tests that used the stand-ins' own codec could not find bugs in it.
 */

/** A value in wire format: JSON, with secrets as marked objects and unknowns as a marker string. */
export type Wire = null | boolean | number | string | Wire[] | WireMap;

/** A resource's properties in wire format. */
export interface WireMap {
  [key: string]: Wire;
}

const SIG = "4dabf18193072939515e22adb298388d";
const SECRET_SIG = "1b47061264138c4ac30d75fd1eb44270";

/** A value that a preview does not know yet. */
export const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/** Marks a value as secret. */
export function secret(value: Wire): WireMap {
  return { [SIG]: SECRET_SIG, value };
}

/** The value inside a secret, or undefined where the value is not marked as one. */
export function unsecret(value: Wire | undefined): Wire | undefined {
  return isMap(value) && value[SIG] === SECRET_SIG ? value.value : undefined;
}

/** The value as the engine sends it to a plugin that accepts no secrets. */
export function withoutSecrets(value: Wire): Wire {
  if (Array.isArray(value)) return value.map(withoutSecrets);
  if (!isMap(value)) return value;
  if (SIG in value) return withoutSecrets(value.value ?? null);
  return Object.fromEntries(Object.entries(value).map(([key, element]) => [key, withoutSecrets(element)]));
}

/** Marks that plugin's answer as the engine does: a property is secret if the one of the same name in `like` has a secret. */
export function secretLike(answer: WireMap, like: WireMap): WireMap {
  const isObject = (value: Wire | undefined): value is WireMap => isMap(value) && !(SIG in value);
  const marked = (value: Wire, model: Wire | undefined): Wire => {
    if (isObject(value) && isObject(model)) return secretLike(value, model);
    const hasSecret = JSON.stringify(model ?? null).includes(SECRET_SIG);
    return hasSecret && unsecret(value) === undefined ? secret(value) : value;
  };
  return Object.fromEntries(Object.entries(answer).map(([key, value]) => [key, marked(value, like[key])]));
}

/** The value with every string in it replaced. */
export function mapStrings(value: Wire, replace: (text: string, key: string) => string, key = ""): Wire {
  if (typeof value === "string") return replace(value, key);
  if (Array.isArray(value)) return value.map((element) => mapStrings(element, replace, key));
  if (!isMap(value)) return value;
  return Object.fromEntries(
    // A secret's string still belongs to the property that holds the secret.
    Object.entries(value).map(([name, element]) => [
      name,
      mapStrings(element, replace, SIG in value ? key : name),
    ]),
  );
}

function isMap(value: Wire | undefined): value is WireMap {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
