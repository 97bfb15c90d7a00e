import {
  type DiffKind,
  NO_DIFFERENCE,
  PartialError,
  type PropertyMap,
  plain,
  type ResourceHandler,
  type Saved,
} from "../framework";
import { labelsOf, operationsOf, placeOf } from "./compute";
import type { Config } from "./config";
import { asLive, type Changes, changesOf, followed } from "./diff";
import { type Props, unknownIn } from "./fields";
import type { Apis, Kind } from "./kind";
import { baseName, inPlace } from "./links";
import { secretAs } from "./secrets";

/** What the plugin was configured with. */
export interface Provider extends Apis {
  readonly config: Config;
}

/**
 * After a failed update, the engine saves the new inputs although the outputs are unchanged. So the outputs also record
 * the inputs that produced them, under a name that the engine does not display.
 */
const APPLIED_INPUTS = "__ofInputs";

function inputsOf({ inputs, outputs }: Saved): PropertyMap {
  return (outputs[APPLIED_INPUTS] as PropertyMap | undefined) ?? inputs;
}

/** Serves one kind of resource. */
export function handlerOf(type: string, kind: Kind, provider: () => Provider): ResourceHandler {
  const operations = operationsOf(kind);

  /** The stack's settings supply these if the program does not. */
  const places = (["project", "region", "zone"] as const).filter((place) => kind.fields[place]);

  /** The inputs, plus their project, region and zone, and the labels that the resource will have. */
  const planned = (inputs: Props, state: Props = {}): Props => {
    const { config } = provider();
    // Like the official plugin, leave an existing resource in its project when `gcp:project` changes.
    const defaults = { ...config, project: state.project ?? config.project };
    const wanted = {
      ...inputs,
      ...kind.kept?.(state, inputs),
      ...pick(places, (place) => inputs[place] ?? defaults[place]),
    };
    if (!kind.labels) return wanted;
    const labels = labelsOf(inputs.labels);
    const before = labelsOf(state.pulumiLabels);
    const all = Object.entries(labelsOf(state.effectiveLabels));
    const foreign = Object.fromEntries(all.filter(([key]) => !(key in before)));
    return { ...wanted, pulumiLabels: labels, effectiveLabels: { ...foreign, ...labels } };
  };

  const enforced = Object.keys(kind.fields).filter((key) => kind.fields[key]?.enforced);

  const differences = (inputs: Props, state: Props, wanted: Props): Changes => ({
    ...changesOf(
      kind.fields,
      { ...asLive(kind.fields, inputs, state), ...pick([...places, ...enforced], (key) => state[key]) },
      wanted,
    ),
    ...changesOf({ effectiveLabels: {}, pulumiLabels: {} }, state, wanted),
  });

  return {
    type,

    check(news) {
      const failures = unknownIn(kind.fields, plain<Props>(news)).map(
        (property) => `the lab does not support ${property} of ${type}; add it to lab/plugins/gcp/kinds.ts`,
      );
      if (!("name" in news) && "name" in kind.fields)
        failures.push(`the lab does not generate names; set the name of ${type}`);
      return { inputs: news, failures };
    },

    diff(old, news, ignored = []) {
      const state = plain<Props>(old.outputs);
      const wanted = planned(plain<Props>(news), state);
      const changes = differences(plain<Props>(inputsOf(old)), state, wanted);
      const paths = Object.keys(changes).filter((path) => !ignored.includes(topLevel(path)));
      if (paths.length === 0) return NO_DIFFERENCE;
      const replaces = paths.filter((path) => kind.replaces.test(path));
      const detailed = paths.map((path) => [
        path,
        changes[path] + (replaces.includes(path) ? "_REPLACE" : ""),
      ]);
      // The engine needs a property name as the reason for a replacement, and a custom rule has none.
      if (replaces.length === 0 && kind.forcesReplacement?.(state, wanted, changes)) replaces.push("__meta");
      return {
        diffs: [...new Set(paths.map(topLevel))],
        replaces,
        deleteBeforeReplace: replaces.length > 0,
        detailed: Object.fromEntries(detailed) as Record<string, DiffKind>,
      };
    },

    async create(news, { preview, urn }) {
      const wanted = planned(plain<Props>(news));
      const known = { ...wanted, ...kind.derived?.(wanted) };
      if (preview) return { id: "", outputs: secretAs(known, news) };
      const id = kind.idOf?.(wanted) ?? idOf(kind, wanted);
      let isThere = false;
      try {
        await operations.create(provider(), id, wanted, () => {
          isThere = true;
        });
        const state = await operations.read(provider(), id, wanted);
        if (!state)
          throw new Error(`Error reading ${kind.label} ${id}: it was not found right after it was created`);
        return { id, outputs: secretAs({ ...state, id }, news) };
      } catch (error) {
        const message = explain(error);
        if (!isThere) throw new Error(message);
        throw new PartialError(`creating ${urn}: ${message}`, {
          id,
          outputs: secretAs({ ...known, id }, news),
        });
      }
    },

    async read(old) {
      const { id } = old;
      const given = inputsOf(old);
      const known = plain<Props>(given);
      const state = await operations.read(provider(), id, known);
      if (!state) return undefined;
      const { fields } = kind;
      const seen =
        Object.keys(known).length > 0 ? followed(fields, known, state) : asLive(fields, state, state);
      return { id, inputs: secretAs(seen, given), outputs: secretAs({ ...state, id }, given) };
    },

    async update(old, news, { preview, urn }) {
      const { id, outputs: before } = old;
      const state = plain<Props>(before);
      const of = inputsOf(old);
      const wanted = planned(plain<Props>(news), state);
      const dropped = Object.keys(of).filter((key) => !(key in news));
      const expected = {
        ...state,
        ...Object.fromEntries(dropped.map((key) => [key, undefined])),
        ...wanted,
        id,
      };
      if (preview) return secretAs(expected, news);
      const changes = differences(plain<Props>(of), state, wanted);
      const touched = new Set(Object.keys(changes).map(topLevel));
      try {
        const touches = (property: string) => touched.has(property);
        if (touched.size > 0) await operations.update(provider(), { id, state, wanted, changes, touches });
        const after = await operations.read(provider(), id, wanted);
        if (!after) throw new Error(`Error updating ${kind.label} ${id}: it is gone`);
        return secretAs({ ...after, id }, news);
      } catch (error) {
        const outputs = kind.forgetsFailure ? secretAs(expected, news) : { ...before, [APPLIED_INPUTS]: of };
        throw new PartialError(`updating ${urn}: ${explain(error)}`, { id, outputs });
      }
    },

    async delete({ id, outputs }, { urn }) {
      await operations.delete(provider(), id, plain<Props>(outputs)).catch((error: unknown) => {
        throw new Error(`deleting ${urn}: ${explain(error)}`);
      });
    },
  };
}

function idOf(kind: Kind, wanted: Props): string {
  const names = Object.entries(wanted).filter(([, value]) => typeof value === "string");
  return inPlace(kind.id, {
    ...Object.fromEntries(names.map(([key, value]) => [key, baseName(value)])),
    ...placeOf(wanted),
  });
}

function pick(keys: readonly string[], settingOf: (key: keyof Config) => Props[string]): Props {
  return Object.fromEntries(keys.map((key) => [key, settingOf(key as keyof Config)]));
}

function topLevel(path: string): string {
  return path.replace(/[.[].*/, "");
}

/** Formats the error as Terraform does for a failed apply. */
export function explain(error: unknown): string {
  return `1 error occurred:\n\t* ${error instanceof Error ? error.message : String(error)}\n\n`;
}
