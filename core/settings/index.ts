import { releaseAdvice } from "../etcd/defects.ts";
import type { Architecture } from "../etcd/releases.ts";
import { ACCESS } from "./access.ts";
import { MONITORING } from "./alerts.ts";
import { BACKUPS } from "./backups.ts";
import type { BastionSetting } from "./bastion.ts";
import { CERTIFICATES } from "./certificates.ts";
import { isTooLarge, MAX_CHARACTERS, type Setting } from "./kinds.ts";
import { seriesOf } from "./machineSeries.ts";
import { MACHINES, PLACEMENT } from "./machines.ts";
import { NOT_SHOWN, Problems } from "./problems.ts";
import { applicableChecksum, RELEASE, requiredDiskGb } from "./release.ts";
import { closestNames } from "./suggest.ts";

export { SettingsError } from "./problems.ts";
export type { BastionSetting };

/** The single source of each setting's type, default, validation, description, effect and possible losses. */
export const SETTINGS = {
  ...PLACEMENT,
  ...MACHINES,
  ...RELEASE,
  ...BACKUPS,
  ...MONITORING,
  ...CERTIFICATES,
  ...ACCESS,
};

/** The same settings, under the headings that docs/operate/settings.md gives them. */
export const SETTING_GROUPS: Readonly<Record<string, Readonly<Record<string, Setting>>>> = {
  "Size, location and network": PLACEMENT,
  "VMs and disks": MACHINES,
  etcd: RELEASE,
  "Backup and restore": BACKUPS,
  Alerts: MONITORING,
  Certificates: CERTIFICATES,
  "Firewall and SSH": ACCESS,
};

/** Everything that a user can set, by the table's names and types. */
export type SettingValues = { readonly [K in keyof typeof SETTINGS]: (typeof SETTINGS)[K]["default"] };

/** Every setting's name, in the table's order. */
export const SETTING_NAMES: readonly string[] = Object.keys(SETTINGS);

/** The one setting whose whole value is secret. It must not appear in a message or an output. */
export const SECRET_SETTING = "caPrivateKeys";

/** Settings as a program passes them. Any that are missing get their defaults, but `etcdVersion` is required. */
export type SettingsArgs = { readonly [K in keyof SettingValues]?: SettingValues[K] | undefined };

/** Settings that passed every check. */
export interface Settings extends Omit<SettingValues, "bastion"> {
  /** Derived from the machine type. */
  readonly architecture: Architecture;
  readonly bastion: BastionSetting | undefined;
}

/** Valid settings, and the warnings about them. */
interface ParsedSettings {
  readonly settings: Settings;
  /** One sentence each, naming the setting and the fix. */
  readonly warnings: readonly string[];
}

/**
 * Converts a stack's configuration to the settings' types. A value that cannot be converted is passed on unchanged, so
 * that validation rejects it.
 *
 * @param raw values by name, without the namespace, as Pulumi stores them: strings, with JSON for lists and maps.
 */
export function settingsArgs(raw: Readonly<Record<string, string>>): SettingsArgs {
  const read = ([name, text]: [string, string]) => {
    const setting = settingNamed(name);
    const value = isTooLarge(text) ? undefined : setting?.read(text);
    return [name, setting?.is(value) ? value : text];
  };
  return Object.fromEntries(Object.entries(raw).map(read));
}

/**
 * Validates all settings in one pass and fills in the defaults.
 *
 * @param problems any problems that the caller has already found.
 * @param pending the settings that have no value yet, such as outputs. Their defaults stand in, and are not validated.
 * @throws SettingsError listing every problem at once.
 */
export function resolveSettings(
  args: SettingsArgs,
  problems = new Problems(),
  pending: readonly string[] = [],
): ParsedSettings {
  const values = valuesOf(args, problems);
  const settings = settingsOf(values);
  for (const [name, value] of Object.entries({ ...values, etcdSha256: settings.etcdSha256 })) {
    const report = (got: unknown, fix: string, part?: string) =>
      problems.add(part === undefined ? name : `${name}.${part}`, got, fix);
    // The default also stands in for a value that has just been refused.
    if (!pending.includes(name) && !problems.has(name)) settingNamed(name)?.check(value, report, settings);
  }
  problems.throwIfAny();
  return { settings, warnings: warningsOf(settings) };
}

/** Every setting at its default. This is no valid configuration, because `etcdVersion` is required. */
export function defaultSettings(): Settings {
  return settingsOf(valuesOf({}, new Problems()));
}

function settingsOf(values: SettingValues): Settings {
  const architecture = seriesOf(values.machineType)?.architecture ?? "amd64";
  return {
    ...values,
    etcdSha256: applicableChecksum(values.etcdSha256, values.etcdVersion, architecture),
    architecture,
    bastion: Object.keys(values.bastion).length === 0 ? undefined : (values.bastion as BastionSetting),
  };
}

function valuesOf(args: SettingsArgs, problems: Problems): SettingValues {
  const given = new Map(Object.entries(args).filter(([, value]) => value !== undefined));
  for (const name of given.keys()) {
    if (!settingNamed(name)) problems.add(name, NOT_SHOWN, noSuchSetting(name));
  }
  const values = Object.entries(SETTINGS as Record<string, Setting>).map(([name, setting]) => {
    if (isTooLarge(given.get(name))) {
      const most = MAX_CHARACTERS.toLocaleString("en");
      problems.add(name, NOT_SHOWN, `it is too large: use at most ${most} characters, without deep nesting`);
      return [name, setting.default];
    }
    const value = given.has(name) ? setting.read(given.get(name)) : setting.default;
    if (!setting.is(value))
      problems.add(name, name === SECRET_SETTING ? NOT_SHOWN : given.get(name), setting.fix);
    return [name, setting.is(value) ? value : setting.default];
  });
  return Object.fromEntries(values) as SettingValues;
}

/** Says that a name is not a setting, and which one may have been meant. */
export function noSuchSetting(unknown: string): string {
  const names = closestNames(unknown, SETTING_NAMES);
  const suggestion =
    names.length > 0 ? `did you mean ${names.join(" or ")}?` : "docs/operate/settings.md lists them all";
  return `there is no such setting; ${suggestion}`;
}

/** Looks up a setting in the table. */
export function settingNamed(name: string): Setting | undefined {
  return Object.hasOwn(SETTINGS, name) ? (SETTINGS as Record<string, Setting>)[name] : undefined;
}

function warningsOf(settings: Settings): string[] {
  const { controllerCount, etcdVersion, quotaBackendBytes, dataDiskSizeGb } = settings;
  const warnings: string[] = [];
  const advice = releaseAdvice(etcdVersion, controllerCount);
  if (advice) warnings.push(advice);
  // Four copies must fit: the database, the two snapshots that are kept, and the one being written.
  const recommendedGb = requiredDiskGb(quotaBackendBytes, 4);
  if (dataDiskSizeGb < recommendedGb)
    warnings.push(
      `dataDiskSizeGb ${dataDiskSizeGb} is too small for upgrades and joins once the database has reached quotaBackendBytes; ${recommendedGb} GB is enough for the database and its copies.`,
    );
  const retention = settings.etcdFlags["auto-compaction-retention"] ?? "";
  if (/^[1-9]\d*$/.test(retention))
    warnings.push(
      `etcdFlags.auto-compaction-retention ${retention} has no unit, so etcd keeps ${retention} hours of history, not ${retention} revisions. If you mean hours, write ${retention}h, which causes a rolling restart.`,
    );
  if (settings.etcdFlags["log-level"] === "debug")
    warnings.push(
      "etcdFlags.log-level is debug, at which etcd can write stored values, including Kubernetes Secrets, to the journal. Remove it when you are done.",
    );
  return warnings;
}
