import { splitCredentials } from "../etcd/releases.ts";
import { isObject } from "../json.ts";
import { effectText } from "../settings/effects.ts";
import { SETTINGS, type Settings } from "../settings/index.ts";
import { describeChange } from "./describeChange.ts";

/** The settings to record for the next run. Secrets, and values that apply to this run only, are left out. */
export function declaredSettings(settings: Settings): Partial<Settings> {
  const { acceptDataLoss: _, architecture: __, caPrivateKeys: ___, ...rest } = settings;
  return { ...rest, etcdDownloadBaseUrl: splitCredentials(settings.etcdDownloadBaseUrl).baseUrl };
}

/** Returns one line per setting that changed since the last run, with the change and its effect on the cluster. */
export function settingChanges(
  last: Partial<Settings>,
  settings: Settings,
  late: readonly string[] = [],
): string[] {
  const now: Readonly<Record<string, unknown>> = declaredSettings(settings);
  const before: Readonly<Record<string, unknown>> = last;
  return Object.entries(SETTINGS).flatMap(([name, { effect }]) => {
    if (late.includes(name)) return [];
    if (!(name in before) || !(name in now) || isSame(before[name], now[name])) return [];
    return [`${name} ${describeChange(name, before[name], now[name])}: ${effectText(effect)}`];
  });
}

/** The order of a map's keys has no effect, and Pulumi does not keep it in the state. */
function isSame(from: unknown, to: unknown): boolean {
  if (!isObject(from) || !isObject(to)) return JSON.stringify(from) === JSON.stringify(to);
  return Object.keys({ ...from, ...to }).every((key) => from[key] === to[key]);
}
