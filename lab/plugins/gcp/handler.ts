import {
  type DiffKind,
  NO_DIFFERENCE,
  PartialError,
  type PropertyMap,
  plain,
  type ResourceHandler,
  refreshedInputs,
} from "../framework/index.ts";
import { operationsOf, placeOf } from "./compute.ts";
import type { Config } from "./config.ts";
import { type Changes, changesOf, previewOf } from "./diff.ts";
import { type Props, settable, unknownIn } from "./fields.ts";
import type { Apis, Kind } from "./kind.ts";
import { plannedLabels } from "./labels.ts";
import { baseName, inPlace } from "./links.ts";

/** What the plugin was configured with. */
export interface Provider extends Apis {
  readonly config: Config;
}

/** Serves one kind of resource. */
export function handlerOf(type: string, kind: Kind, provider: () => Provider): ResourceHandler {
  const operations = operationsOf(kind);
  const fields = { ...kind.fields, effectiveLabels: {}, pulumiLabels: {} };

  /** The stack's settings supply these if the program does not. */
  const places = (["project", "region", "zone"] as const).filter((place) => kind.fields[place]);

  /** The inputs, plus their project, region and zone, and the labels that the resource will have. */
  const planned = (inputs: Props, state?: Props): Props => {
    const { config } = provider();
    // Like the official plugin, leave an existing resource in its project when `gcp:project` changes.
    const defaults = { ...config, project: state?.project ?? config.project };
    const wanted = {
      ...inputs,
      ...kind.kept?.(state ?? {}, inputs),
      ...pick(places, (place) => inputs[place] ?? defaults[place]),
    };
    return kind.labels ? { ...wanted, ...plannedLabels(inputs.labels, state, config) } : wanted;
  };

  /** Like the official plugin, this compares the program with the outputs, and never reads the old inputs. */
  const differences = (state: Props, wanted: Props, ignored: readonly string[] = []): Changes => {
    const all = changesOf(fields, state, wanted);
    const isIgnored = (path: string) =>
      ignored.some((one) => `${path}.`.startsWith(`${one}.`) || path.startsWith(`${one}[`));
    return Object.fromEntries(Object.entries(all).filter(([path]) => !isIgnored(path)));
  };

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
      const changes = differences(state, wanted, ignored);
      const paths = Object.keys(changes);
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
        // The official plugin deletes first only if the program has chosen the name, which the new one needs.
        deleteBeforeReplace: replaces.length > 0 && ("name" in news || "accountId" in news),
        detailed: Object.fromEntries(detailed) as Record<string, DiffKind>,
      };
    },

    async create(news, { preview, urn }) {
      const wanted = planned(plain<Props>(news));
      const known = { ...wanted, ...kind.derived?.(wanted) };
      if (preview) return { id: "", outputs: { ...known, ...previewOf(fields, {}, wanted) } as PropertyMap };
      const id = kind.idOf?.(wanted) ?? idOf(kind, wanted);
      let isThere = false;
      try {
        await operations.create(provider(), id, wanted, () => {
          isThere = true;
        });
        const state = await operations.read(provider(), id, wanted);
        if (!state)
          throw new Error(`Error reading ${kind.label} ${id}: it was not found right after it was created`);
        return { id, outputs: { ...state, id } };
      } catch (error) {
        const message = explain(error);
        if (!isThere) throw new Error(message);
        throw new PartialError(`creating ${urn}: ${message}`, {
          id,
          outputs: { ...known, id },
        });
      }
    },

    async read({ id, inputs, outputs }) {
      const state = await operations.read(provider(), id, plain<Props>(outputs));
      if (!state) return undefined;
      const live = { ...state, id } as PropertyMap;
      // Without outputs, this is an import or a `get`, and the inputs are whatever a program could have set.
      const isRefresh = Object.keys(outputs).length > 0;
      const seen = isRefresh ? refreshedInputs(inputs, live) : (settable(kind.fields, state) as PropertyMap);
      return { id, inputs: seen, outputs: live };
    },

    async update({ id, outputs: before }, news, { preview, urn }, ignored) {
      const state = plain<Props>(before);
      const wanted = planned(plain<Props>(news), state);
      const changes = differences(state, wanted, ignored);
      const touched = new Set(Object.keys(changes).map(topLevel));
      const expected = previewOf(fields, state, wanted) as PropertyMap;
      if (preview) return expected;
      try {
        const touches = (property: string) => touched.has(property);
        if (touched.size > 0) await operations.update(provider(), { id, state, wanted, changes, touches });
        const after = await operations.read(provider(), id, wanted);
        if (!after) throw new Error(`Error updating ${kind.label} ${id}: it is gone`);
        return { ...after, id };
      } catch (error) {
        const outputs = kind.forgetsFailure ? expected : before;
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
