import {
  type Context,
  type DiffKind,
  isMap,
  NO_DIFFERENCE,
  PartialError,
  type PropertyMap,
  type ResourceHandler,
  refreshedInputs,
  type Saved,
  UNKNOWN,
  type Value,
} from "../framework/index.ts";
import { mapValues, toPulumi, toTerraform, withDefaults } from "./convert.ts";
import { changesOf, ignoring, isSame, proposed } from "./planning.ts";
import type { Method } from "./protocol.ts";
import type { Answer, Call, Request, State } from "./provider.ts";
import type { ObjectType, Shape } from "./shapes.ts";

interface Plan {
  readonly prior: State;
  readonly config: PropertyMap;
  readonly planned: Answer;
}

/** Formats the provider's errors as Pulumi's bridge does. */
function listed(errors: readonly string[]): string {
  const count = errors.length === 1 ? "1 error" : `${errors.length} errors`;
  return `${count} occurred:\n${errors.map((error) => `\t* ${error}\n`).join("")}\n`;
}

/** @param doing such as `refreshing URN` */
export function orThrow(answer: Answer, doing: string): Answer {
  if (answer.errors.length > 0) throw new Error(`${doing}: ${listed(answer.errors)}`);
  return answer;
}

/** Does for one type of resource what Pulumi's bridge does around a Terraform provider. */
export class Resource implements ResourceHandler {
  readonly type: string;
  private readonly shape: Shape;
  private readonly provider: Call;
  /**
   * Google's provider is built on Terraform's older SDK, and the tls provider on its plugin framework. The bridge has
   * separate code for each.
   */
  private readonly usesOlderSdk: boolean;

  constructor(type: string, shape: Shape, provider: Call) {
    this.type = type;
    this.shape = shape;
    this.provider = provider;
    this.usesOlderSdk = type.startsWith("gcp:");
  }

  check: ResourceHandler["check"] = async (news, { log }) => {
    const unknownNames: string[] = [];
    const config = toTerraform(this.shape, news, unknownNames);
    const { errors, warnings } = await this.call("ValidateResourceTypeConfig", { config });
    for (const warning of warnings) log(`verification warning: ${warning}`);
    const failures = [...errors, ...unknownNames.map((name) => `Invalid or unknown key: ${name}`)];
    if (!this.usesOlderSdk || failures.length > 0) return { inputs: news, failures };
    const { planned } = await this.plan(news);
    return { inputs: withDefaults(this.shape, news, planned.state), failures };
  };

  diff: ResourceHandler["diff"] = async (old, news, ignored) => {
    const detailed = this.changesIn(await this.plan(news, old, ignored));
    const paths = Object.keys(detailed);
    if (paths.length === 0) return NO_DIFFERENCE;
    const properties = (some: string[]): string[] =>
      [...new Set(some.map((path) => path.replace(/[.[].*/, "")))].sort();
    const replaces = properties(paths.filter((path) => forces(detailed[path])));
    // The bridge deletes first if the program, and not Pulumi, has chosen the resource's name.
    const deleteBeforeReplace = replaces.length > 0 && ("name" in news || "accountId" in news);
    return { diffs: properties(paths), replaces, deleteBeforeReplace, detailed };
  };

  create: ResourceHandler["create"] = async (news, context) =>
    this.apply(await this.plan(news), context, "creating");

  update: ResourceHandler["update"] = async (old, news, context, ignored) => {
    const plan = await this.plan(news, old, ignored);
    if (Object.values(this.changesIn(plan)).some(forces))
      throw new Error(
        `internal: expected diff to not require deletion or replacement during Update of ${context.urn}`,
      );
    return (await this.apply(plan, context, "updating")).outputs;
  };

  read = async (old: Saved): Promise<Saved | undefined> => {
    const isRefresh = Object.keys(old.outputs).length > 0;
    const { state, meta } = isRefresh
      ? { state: await this.priorOf(old), meta: old.outputs.__meta }
      : orThrow(await this.call("ImportResourceState", { id: old.id }), `importing ${old.id}`);
    const live = state && orThrow(await this.call("ReadResource", { state, meta }), `refreshing ${old.id}`);
    if (!live?.state) return undefined;
    const outputs = this.outputsOf(live);
    const { id: _, ...imported } = importedInputs(this.shape, outputs);
    return {
      id: String(live.state.id),
      outputs,
      inputs: isRefresh ? refreshedInputs(old.inputs, outputs) : imported,
    };
  };

  delete = async (old: Saved, { urn }: Context): Promise<void> => {
    const request = { prior: await this.priorOf(old), meta: old.outputs.__meta };
    orThrow(await this.call("ApplyResourceChange", request), `deleting ${urn}`);
  };

  private call(method: Method, request: Request): Promise<Answer> {
    return this.provider(method, { type: this.shape.terraformType, ...request });
  }

  private async priorOf({ id, outputs }: Saved): Promise<State> {
    const rawState = { json: JSON.stringify(toTerraform(this.shape, { ...outputs, id })) };
    const upgraded = await this.call("UpgradeResourceState", { version: this.shape.version, rawState });
    return orThrow(upgraded, `unmarshaling the state of ${id}`).state;
  }

  private async plan(news: PropertyMap, old?: Saved, ignored: readonly string[] = []): Promise<Plan> {
    const prior = old ? await this.priorOf(old) : null;
    let config = toTerraform(this.shape, news);
    for (const path of ignored)
      config = ignoring(this.shape, prior, config, path.split(/[.[\]"]+/).filter(Boolean)) as PropertyMap;
    const state = proposed(this.shape, prior, config);
    const planned = await this.call("PlanResourceChange", {
      prior,
      state,
      config,
      meta: old?.outputs.__meta,
    });
    if (old) orThrow(planned, `diffing ${old.id}`);
    return {
      prior,
      config,
      planned: { ...planned, state: planned.state && withKnownLabels(planned.state, news) },
    };
  }

  private changesIn({ prior, planned }: Plan): Record<string, DiffKind> {
    if (isSame(this.shape, prior, planned.state)) return {};
    const detailed = changesOf(this.shape, prior, planned.state, planned.replaces);
    // The older SDK may ask for a replacement without naming a property that changes. The plugin framework names every
    // property that could force one, changed or not.
    const needsReason =
      this.usesOlderSdk && planned.replaces.length > 0 && !Object.values(detailed).some(forces);
    return needsReason ? { ...detailed, __meta: "UPDATE_REPLACE" } : detailed;
  }

  private async apply(
    { prior, config, planned }: Plan,
    { preview, urn }: Context,
    doing: string,
  ): Promise<Omit<Saved, "inputs">> {
    orThrow(planned, `diffing ${urn}`);
    if (preview) return { id: "", outputs: this.outputsOf(planned) };
    const made = await this.call("ApplyResourceChange", {
      prior,
      config,
      state: planned.state,
      meta: planned.meta,
    });
    if (!made.state) {
      const isGone = `Resource provider reported that the resource did not exist while ${doing} ${urn}.`;
      throw new Error(made.errors.length > 0 ? listed(made.errors) : isGone);
    }
    const result = { id: String(made.state.id), outputs: this.outputsOf(made) };
    if (made.errors.length > 0) throw new PartialError(`${doing} ${urn}: ${listed(made.errors)}`, result);
    return result;
  }

  private outputsOf({ state, meta }: Answer): PropertyMap {
    return { ...toPulumi(this.shape, state ?? {}), __meta: meta };
  }
}

function forces(kind: DiffKind | undefined): boolean {
  return kind?.endsWith("_REPLACE") ?? false;
}

/** Google's provider plans a label with an empty value as unknown, and Pulumi's gcp plugin corrects that. */
function withKnownLabels(planned: PropertyMap, { labels }: PropertyMap): PropertyMap {
  return mapValues(planned, (value, key) => {
    if (!["effective_labels", "terraform_labels"].includes(key) || !isMap(value) || !isMap(labels))
      return value;
    return mapValues(value, (label, name) => (label === UNKNOWN ? (labels[name] ?? label) : label));
  });
}

/** Like Pulumi's bridge, an import keeps only what a program can set, and drops empty values at every depth. */
function importedInputs({ fields }: ObjectType, outputs: PropertyMap): PropertyMap {
  const entries = Object.values(fields).flatMap(({ name, type, isInput }): [string, Value][] => {
    const value = outputs[name];
    if (!isInput || !value) return [];
    const block = "of" in type && type.kind !== "map" && type.of.kind === "object" ? type.of : undefined;
    const item = (one: Value): Value => (block && isMap(one) ? importedInputs(block, one) : one);
    return [[name, Array.isArray(value) ? value.map(item) : item(value)]];
  });
  return Object.fromEntries(entries);
}
