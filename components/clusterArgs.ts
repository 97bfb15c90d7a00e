import * as pulumi from "@pulumi/pulumi";
import {
  SECRET_SETTING,
  type SETTINGS,
  type Settings,
  type SettingsArgs,
  type SettingValues,
  settingNamed,
} from "../core/settings/index.ts";
import { NOT_KNOWN, type OutputRule, placeholderLike } from "../core/settings/outputRules.ts";
import { applyCheck, endRun, runError } from "./engine/endRun.ts";
import { missingMockHint } from "./engine/mockRun.ts";
import { settled } from "./engine/settled.ts";
import { checkedSettings } from "./stackSettings.ts";

type Name = keyof SettingValues;

type DeclaredRule<K extends Name> = NonNullable<(typeof SETTINGS)[K]["output"]>;

/** A setting's output rule, or `never`. A kind of setting that never has one is typed with the union of all rules. */
type RuleOf<K extends Name> = OutputRule extends DeclaredRule<K> ? never : DeclaredRule<K>;

/** A setting's type as a resource takes it: an input if the setting has an output rule, and otherwise `Plain`. */
type SettingInput<K extends Name, Plain> = [RuleOf<K>] extends [never]
  ? Plain
  : RuleOf<K> extends "elements"
    ? readonly pulumi.Input<string>[]
    : pulumi.Input<Nested<Plain>>;

/** Lets the elements of a list or the values of a map be outputs too. */
type Nested<T> = T extends string ? T : { readonly [K in keyof T]: pulumi.Input<T[K]> };

type Arguments = {
  readonly [K in keyof SettingValues]?:
    | ([RuleOf<K>] extends [never] ? SettingValues[K] : SettingInput<K, SettingValues[K]>)
    | undefined;
};

/**
 * The cluster's settings, which docs/operate/settings.md describes. `etcdVersion` is required, and every other setting
 * has a default (see {@link SettingValues}).
 *
 * Most settings are plain values, because a run uses them to plan what happens to the members before it changes
 * anything. Those that naturally come from another resource may be outputs.
 */
export interface EtcdClusterArgs extends Arguments {
  readonly etcdVersion: string;
}

/** The settings as the cluster's resources take them. Those that the program passed as outputs are outputs here too. */
export type SettingInputs = {
  readonly [K in keyof Settings]: K extends Name ? SettingInput<K, Settings[K]> : Settings[K];
};

/** The settings that a run is planned with. */
interface ResolvedSettings {
  readonly settings: Settings;
  /** The outputs that are unknown in this preview. They have a placeholder in `settings`. */
  readonly unknown: readonly string[];
}

/** The component's arguments, split by when their values are known. */
interface SplitArgs {
  /** The plain values. A setting that was passed as an output has its default here. */
  readonly settings: Settings;
  readonly warnings: readonly string[];
  readonly inputs: SettingInputs;
  /** The outputs that the plan does not wait for. */
  readonly late: readonly string[];
  /** Whether `sshReach` was left out, and has its default in `settings`. */
  readonly isReachUnset: boolean;
  /** Resolves once all other outputs have, and have been validated. */
  readonly resolved: Promise<ResolvedSettings>;
  /** A `dependsOn` for the resources that those outputs come from, so that `destroy` deletes the cluster first. */
  readonly sources: pulumi.Input<pulumi.Resource>[];
}

type Values = Readonly<Record<string, unknown>>;

/**
 * Splits the arguments into plain values and outputs, as the settings table allows.
 *
 * @throws RunError if a plain value is invalid, or if a setting that must be a plain value is an output.
 */
export function splitArgs(args: Partial<EtcdClusterArgs>): SplitArgs {
  const entries = Object.entries(args);
  // An unknown name stays with the plain values, whose validation suggests the right one.
  const outputs = Object.fromEntries(
    entries.filter(([name, value]) => settingNamed(name) && containsOutput(value)),
  );
  const plain: SettingsArgs = Object.fromEntries(entries.filter(([name]) => !(name in outputs)));
  requireOutputsAllowed(outputs);
  const names = Object.keys(outputs);
  /** Validates the plain values together with the outputs that are `known` so far. */
  const check = (known: Values) => {
    const pending = names.filter((name) => !(name in known));
    return checkedSettings({ ...plain, ...known }, undefined, pending);
  };
  const { settings, warnings } = check({});

  const late = names.filter((name) => settingNamed(name)?.output === "late");
  const awaited = Object.entries(outputs).filter(([name]) => !late.includes(name));
  const resolved = resolveOutputs(awaited, (known) => check(known).settings);
  const lateInput = (name: string) =>
    shapedLike(
      outputs[name],
      applyCheck(asOutput(outputs[name]), (value) => check({ [name]: value }).settings[name as Name]),
    );
  const inputs = {
    ...settings,
    ...Object.fromEntries(late.map((name) => [name, lateInput(name)])),
    ...Object.fromEntries(awaited.map(([name, given]) => [name, plannedInput(name, given, resolved)])),
  };
  // The SDK records the dependencies of an output in `dependsOn`, and flattens the list that it resolves to.
  const sources = awaited.map(([, given]) => asOutput(given).apply(() => [] as unknown as pulumi.Resource));
  return { settings, warnings, inputs, late, isReachUnset: args.sshReach === undefined, resolved, sources };
}

const asOutput = (value: unknown) => pulumi.output(value) as pulumi.Output<unknown>;

/** Whether a value is an output, or a list or map that has one. */
export function containsOutput(value: unknown): boolean {
  return (
    isOutput(value) || (typeof value === "object" && value !== null && Object.values(value).some(isOutput))
  );
}

function isOutput(value: unknown): boolean {
  return pulumi.Output.isInstance(value) || value instanceof Promise;
}

function requireOutputsAllowed(outputs: Values): void {
  const problems = Object.entries(outputs).flatMap(([name, value]) => {
    const rule = settingNamed(name)?.output;
    if (!rule)
      return `${name}: got an output of another resource; the run needs it to plan what happens to the members, so pass a plain value`;
    if (rule === "elements" && !Array.isArray(value))
      return `${name}: got an output for the whole list; the run needs to know how long the list is, so pass a plain list, such as [subnet.ipCidrRange]`;
    return [];
  });
  if (problems.length > 0) throw runError(problems.join("\n"));
}

/** Waits for outputs, and ends the run if one of them cannot be used. */
async function resolveOutputs(
  outputs: readonly (readonly [name: string, given: unknown])[],
  check: (known: Values) => Settings,
): Promise<ResolvedSettings> {
  const known: Record<string, unknown> = {};
  const placeholders: Record<string, unknown> = {};
  for (const [name, given] of outputs) {
    const output = asOutput(given);
    const { isKnown, value } = await settled(output);
    if (!isKnown && !pulumi.runtime.isDryRun())
      return endRun(
        `${name}: got an output of a resource that failed or was left out; the cluster was not touched`,
      );
    // The CA keys may be secret or empty: the plan checks them, and never prints them.
    if (name !== SECRET_SETTING) {
      if (await pulumi.isSecret(output))
        return endRun(`${name}: got a secret, which the plan would show; wrap it in pulumi.unsecret(…)`);
      if (isKnown && isEmpty(settingNamed(name)?.read(value)))
        return endRun(`${name}: got an output that is empty; omit the argument instead${missingMockHint()}`);
    }
    if (isKnown) known[name] = value;
    else placeholders[name] = await placeholderFor(name, given);
  }
  try {
    return { settings: { ...check(known), ...placeholders }, unknown: Object.keys(placeholders) };
  } catch (error) {
    return endRun((error as Error).message);
  }
}

/** Keeps the known entries of a list or map, so that the preview shows them although another entry is unknown. */
async function placeholderFor(name: string, given: unknown): Promise<unknown> {
  const setting = settingNamed(name);
  // The entries have not been validated, so they are left out of a value that the plan acts on.
  if (isOutput(given) || setting?.output === "planned") return placeholderLike(setting?.default);
  const entries = await Promise.all(
    Object.entries(given as Values).map(async ([key, entry]) => {
      const { isKnown, value } = await settled(asOutput(entry));
      return [key, isKnown ? String(value) : NOT_KNOWN] as const;
    }),
  );
  return Array.isArray(given) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}

function isEmpty(value: unknown): boolean {
  return typeof value === "object" && value !== null ? Object.keys(value).length === 0 : (value ?? "") === "";
}

/**
 * Returns the value that the plan has seen, as an input that depends on no resource. With such a dependency, Pulumi
 * would delete all VMs at once before it replaces their image or key, and before the plan could object.
 */
function plannedInput(name: string, given: unknown, resolved: Promise<ResolvedSettings>): unknown {
  const value = pulumi.output(
    resolved.then(({ settings, unknown }) =>
      unknown.includes(name) ? pulumi.unknown : settings[name as Name],
    ),
  );
  return name === SECRET_SETTING ? pulumi.secret(value) : shapedLike(given, value);
}

/** If the program passed a plain list or map of outputs, returns `value` as one too, so that it can still be spread. */
function shapedLike(given: unknown, value: pulumi.Output<unknown>): unknown {
  if (isOutput(given)) return value;
  const entry = (key: string | number) => value.apply((entries) => (entries as Values)[key]);
  if (Array.isArray(given)) return given.map((_, index) => entry(index));
  return Object.fromEntries(Object.keys(given as Values).map((key) => [key, entry(key)]));
}
