import { isDeepStrictEqual } from "node:util";
import {
  type Difference,
  type PropertyMap,
  plain,
  type ResourceHandler,
  Secret,
} from "../framework/index.ts";

const HOUR_MS = 3_600_000;
/** Only certificates have this property, and it is the only one that can change in place. */
const EARLY = "earlyRenewalHours";

/** A kind of resource, with the properties that this program uses. */
export interface Kind {
  readonly type: string;
  /** What a program may set. */
  readonly properties: readonly string[];
  /** The defaults for properties that the program does not set. */
  readonly defaults?: PropertyMap;
  /** A replacement has different outputs, and the official plugin lists all of them as changed. */
  readonly namesOutputs?: true;
  make(inputs: never): Promise<{ readonly id: string; readonly outputs: PropertyMap }>;
}

/** Creates the handler for a kind. These resources exist only in the state, so there is nothing to delete. */
export function handlerOf({ type, properties, defaults, namesOutputs, make }: Kind): ResourceHandler {
  const isCertificate = properties.includes(EARLY);
  return {
    type,
    check(news) {
      const unknown = Object.keys(news).filter((name) => !properties.includes(name));
      return {
        inputs: withSecretKeys(news),
        failures: unknown.map(
          (name) => `the lab does not support ${name} of ${type}; add it to lab/plugins/tls`,
        ),
      };
    },

    diff({ inputs, outputs }, news): Difference {
      const [before, after] = [
        { ...defaults, ...inputs },
        { ...defaults, ...news },
      ];
      const changed = properties.filter((name) => !isDeepStrictEqual(before[name], after[name]));
      const replaces = changed.filter((name) => name !== EARLY);
      const ends = isCertificate && isReady(outputs, news, !changed.includes("validityPeriodHours"));
      const diffs = [
        ...changed,
        ...(ends ? ["readyForRenewal"] : []),
        ...(namesOutputs && replaces.length > 0
          ? Object.keys(outputs).filter((name) => !properties.includes(name))
          : []),
      ];
      return {
        diffs: diffs.sort(),
        replaces: ends && replaces.length === 0 ? ["readyForRenewal"] : replaces,
        deleteBeforeReplace: false,
        detailed: {},
      };
    },

    async create(news, { preview }) {
      if (preview) return { id: "", outputs: withSecretKeys(news) };
      const { id, outputs } = await make(plain<never>(news));
      return { id, outputs: withSecretKeys({ ...defaults, ...news, ...outputs, id }) };
    },

    async read(old) {
      const ready = isCertificate && isReady(old.outputs, old.outputs, true);
      const outputs = { ...old.outputs, ...(ready ? { readyForRenewal: true } : {}) };
      return { ...old, outputs: withSecretKeys(outputs) };
    },

    update: async ({ outputs }, news) => withSecretKeys({ ...outputs, ...defaults, ...news }),
  };
}

/** The provider's schema declares every property that holds a private key as sensitive. */
function withSecretKeys(properties: PropertyMap): PropertyMap {
  const marked = Object.entries(properties).map(([name, value]) => [
    name,
    /privateKey/i.test(name) ? new Secret(value) : value,
  ]);
  return Object.fromEntries(marked);
}

/** Whether a certificate is due for renewal, judged by its expiry or, if its validity changes, by the new validity. */
function isReady(outputs: PropertyMap, news: PropertyMap, sameValidity: boolean): boolean {
  const { earlyRenewalHours = 0, validityPeriodHours = 0 } = plain<Record<string, number>>(news);
  if ([earlyRenewalHours, validityPeriodHours].some((hours) => typeof hours !== "number")) return false;
  if (!sameValidity) return earlyRenewalHours >= validityPeriodHours;
  return Date.now() >= Date.parse(plain<string>(outputs.validityEndTime)) - earlyRenewalHours * HOUR_MS;
}
