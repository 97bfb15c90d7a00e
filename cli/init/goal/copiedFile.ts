// Turns the old stack's file into the new one's.

import { isObject, record } from "../../../core/json.ts";
import { BELONGS_TO, type Owner } from "../../../core/settings/copies.ts";
import { defaultSettings, SETTINGS } from "../../../core/settings/index.ts";
import { parsePulumiYaml } from "../../preflight/pulumiYaml.ts";
import { isEncrypted } from "../../preflight/stackFile.ts";
import { canSee, type LocalProject, type StackFiles } from "./localProject.ts";
import { neighboursIn } from "./neighbours.ts";
import { StackDocument } from "./stackDocument.ts";

/** The fields in which Pulumi records a stack's key. */
const KEY_FIELDS = ["secretsprovider", "encryptedkey", "encryptionsalt"];
/** With the old stack's login to Google, the copy's people would act as the account that deploys that stack. */
const GOOGLE_LOGIN = /^gcp:(credentials|externalCredentials|accessToken|impersonateServiceAccount.*)$/;
const OWNERS: Readonly<Record<string, Owner>> = { ...BELONGS_TO, "gcp:zone": "region" };
const MAX_PREFIX_LENGTH = 14;

/** A key of `config`, and the keys of the maps below it. */
export type ConfigPath = readonly [key: string, ...below: string[]];

/** What is copied, and where the copy is to run. */
export interface CopyRequest {
  readonly local: LocalProject;
  readonly from: string;
  readonly old: StackFiles;
  readonly texts: StackTexts;
  readonly project: string;
  readonly region: string;
}

/** The two stacks' files. The text of a missing one is empty. */
export interface StackTexts {
  readonly old: string;
  readonly own: string;
  /** Where the new stack's file belongs, from the project's directory. */
  readonly path: string;
}

export interface CopiedFile {
  readonly text: string;
  /** The keys that were left out because they belong to the old cluster or its region. */
  readonly dropped: readonly string[];
  /** Undefined unless another stack is in the project. */
  readonly namePrefix: string | undefined;
}

export function copiedFile(request: CopyRequest): CopiedFile {
  const { local, from, old, texts, project, region } = request;
  const file = new StackDocument(texts.old);
  const config = configIn(texts.old);
  const keyOf = (name: string) => (name in config ? name : `${local.name}:${name}`);

  const dropped = Object.keys(config).filter((key) => staysBehind(request, key, config[key]));
  for (const path of [...dropped.map((key) => [key]), ...secretsToSet(request)])
    file.delete(["config", ...path]);
  // The environments that a stack imports from Pulumi ESC can hold any of its settings and secrets.
  if ("environment" in record(parsePulumiYaml(texts.old))) dropped.push("environment");
  file.delete(["environment"]);
  // A stack that the user has just created keeps its own key.
  const own = record(parsePulumiYaml(texts.own));
  for (const field of KEY_FIELDS) {
    file.delete([field]);
    if (field in own) file.set([field], String(own[field]));
  }

  file.set(["config", "gcp:project"], project);
  file.set(["config", "gcp:region"], region);
  const namePrefix = prefixFor(request);
  if (canSee(local)) {
    file.set(["config", keyOf("region")], region);
    if (namePrefix) file.set(["config", keyOf("namePrefix")], namePrefix);
  }
  const labels = record(SETTINGS.labels.read(old.settings.labels));
  if (labels.environment === labelFor(from)) {
    // Labels that are written as one string become a map.
    const isMap = isObject(old.settings.labels);
    if (!isMap) file.delete(["config", keyOf("labels")]);
    for (const [name, value] of Object.entries({
      ...(isMap ? {} : labels),
      environment: labelFor(local.stack),
    }))
      file.set(["config", keyOf("labels"), name], String(value));
  }
  return { text: file.text(texts.path.endsWith(".json")), dropped, namePrefix };
}

export function configIn(text: string): Readonly<Record<string, unknown>> {
  return record(record(parsePulumiYaml(text)).config);
}

export function regionOf({ settings, provider }: StackFiles): string {
  const named = [settings.region, provider.region].find((value) => typeof value === "string");
  return String(SETTINGS.region.read(named ?? SETTINGS.region.default));
}

/** A key of `config` without the Pulumi project's namespace. Other keys keep theirs. */
export function settingIn({ name }: LocalProject, key: string): string {
  return key.startsWith(`${name}:`) ? key.slice(name.length + 1) : key;
}

/** An empty value names nothing of the old cluster, and may be the team's decision to go without backups. */
function staysBehind({ local, old, region }: CopyRequest, key: string, value: unknown): boolean {
  const owner = GOOGLE_LOGIN.test(key) ? "cluster" : OWNERS[settingIn(local, key)];
  return value !== "" && (owner === "cluster" || (owner === "region" && region !== regionOf(old)));
}

/** The old stack's secrets that the new one needs too. Only the old stack's key can decrypt them. */
export function secretsToSet(request: CopyRequest): ConfigPath[] {
  const below = (path: ConfigPath, value: unknown): ConfigPath[] => {
    if (isObject(value) && !("secure" in value))
      return Object.entries(value).flatMap(([name, inner]) => below([...path, name], inner));
    // A secret that the old file has in plain text stays behind too, because a dry run prints the copy.
    return isEncrypted(value) || hasCredentials(value) ? [path] : [];
  };
  return Object.entries(configIn(request.texts.old))
    .filter(([key, value]) => !staysBehind(request, key, value) && !/^gcp:(project|region)$/.test(key))
    .flatMap(([key, value]) => below([key], value));
}

function hasCredentials(value: unknown): boolean {
  return typeof value === "string" && /^\s*https?:\/\/[^/]*@/i.test(value);
}

/** A prefix from the stack's name that no other stack in the project has, and that leaves room for the network's name. */
function prefixFor({ local, old, project }: CopyRequest): string | undefined {
  const taken = neighboursIn(local, project).map(({ files }) =>
    SETTINGS.namePrefix.read(files?.settings.namePrefix ?? ""),
  );
  if (taken.length === 0) return undefined;
  const stem =
    local.stack
      .toLowerCase()
      .replace(/[^a-z0-9]+/g, "-")
      .replace(/^[^a-z]+/, "") || "etcd";
  const candidates = ["", ...taken.map((_, index) => String(index + 2))].flatMap((suffix) =>
    Array.from({ length: MAX_PREFIX_LENGTH - suffix.length }, (_, cut) =>
      `${stem.slice(0, MAX_PREFIX_LENGTH - suffix.length - cut)}${suffix}`.replace(/-$/, ""),
    )
      .filter((prefix) => leavesRoom(prefix, old))
      .slice(0, 1),
  );
  // If none fits, the check of the settings says which name to shorten.
  return candidates.find((prefix) => !taken.includes(prefix)) ?? stem.slice(0, 1);
}

function leavesRoom(namePrefix: string, { settings }: StackFiles): boolean {
  let fits = true;
  const report = () => {
    fits = false;
  };
  for (const name of ["networkName", "subnetName"] as const)
    SETTINGS[name].check(String(settings[name] ?? SETTINGS[name].default), report, {
      ...defaultSettings(),
      namePrefix,
    });
  return fits;
}

function labelFor(stack: string): string {
  return stack.toLowerCase().replaceAll(".", "-").slice(0, 63);
}
