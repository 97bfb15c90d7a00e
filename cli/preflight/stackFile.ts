import { recommendedRelease } from "../../core/etcd/upgrades.ts";
import { isObject, record } from "../../core/json.ts";
import { resolveSettings, type Settings, settingsArgs } from "../../core/settings/index.ts";
import { readText } from "../stack/textFile.ts";
import { parsePulumiYaml } from "./pulumiYaml.ts";

/** Settings by name, as a stack file has them. */
export type RawSettings = Readonly<Record<string, unknown>>;

/** A small cluster that can be reached from a laptop. The same as Pulumi.dev.yaml, but with deletion protection. */
export const STARTER_SETTINGS = {
  machineType: "e2-medium",
  dataDiskType: "pd-balanced",
  dataDiskSizeGb: "10",
  etcdVersion: recommendedRelease(),
  peerMembersOnly: "true",
  sshReach: "iap",
} as const;

/**
 * Reads a YAML map. Every scalar is a string, because a checksum can look like a number. As in Pulumi, an empty file is
 * an empty map.
 */
export function readYaml(path: string, parse = parsePulumiYaml): Readonly<Record<string, unknown>> {
  try {
    const content = parse(readText(path)) ?? {};
    if (isObject(content)) return content;
    throw new Error("it is not a YAML map; write `key: value` lines, and save the file as UTF-8");
  } catch (error) {
    // The parser's later lines quote the file, which may have a password in it.
    throw new Error(`cannot read ${path}: ${(error as Error).message.split("\n")[0]?.replace(/:$/, "")}`);
  }
}

/** The entries of a stack file's `config` in one namespace, without the namespace. */
export function inNamespace(config: unknown, namespace: string): RawSettings {
  const entries = Object.entries(record(config)).filter(([key]) => key.startsWith(`${namespace}:`));
  return Object.fromEntries(entries.map(([key, value]) => [key.slice(namespace.length + 1), value]));
}

/** The entries of a stack file's `config` that belong to the Pulumi project, which include those without a namespace. */
export function projectSettings(config: unknown, project: string): RawSettings {
  const bare = Object.entries(record(config)).filter(([key]) => !key.includes(":"));
  return { ...Object.fromEntries(bare), ...inNamespace(config, project) };
}

/** Whether a value is encrypted with the stack's key, or contains one that is. */
export function isEncrypted(value: unknown): boolean {
  return (isObject(value) && "secure" in value) || Object.values(record(value)).some(isEncrypted);
}

/** Checks settings as `pulumi up` would. @throws SettingsError listing every problem. */
export function requireValidSettings(raw: RawSettings): Settings {
  const texts = Object.entries(raw).map(([name, value]) => [
    name,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  return resolveSettings(settingsArgs(Object.fromEntries(texts))).settings;
}
