import { createHash } from "node:crypto";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SETTINGS } from "../../../core/settings/index.ts";
import type { Invocation } from "./invocation.ts";
import { LabError } from "./labError.ts";
import { mirrorSums } from "./mirrorSums.ts";
import { labDirectory } from "./paths.ts";
import { readYaml } from "./yamlFile.ts";

/** The settings of one stack in the lab: a copy of the tracked file that runs may change. */
export interface StackConfig {
  readonly directory: string;
  readonly file: string;
}

/** Returns the path of the copy, which may not exist yet. */
export function stackConfig(projectName: string, stack: string): StackConfig {
  const directory = labDirectory("config", projectName);
  return { directory, file: join(directory, `Pulumi.${stack}.yaml`) };
}

/**
 * Overwrites the copy if the tracked settings file has changed, and keeps the stack's encryption salt. A stack without
 * a tracked file starts from Pulumi.lab.yaml.
 *
 * @returns true if this discarded the settings made with `lab pulumi config set`.
 */
export function refreshFromTracked(config: StackConfig, projectDir: string, stack: string): boolean {
  const tracked = [`Pulumi.${stack}.yaml`, "Pulumi.lab.yaml"]
    .map((name) => join(projectDir, name))
    .find((file) => existsSync(file));
  const text = tracked ? readFileSync(tracked, "utf8") : "";
  const hash = createHash("sha256").update(text).digest("hex");
  const hashFile = `${config.file}.from`;
  const known = existsSync(hashFile) ? readFileSync(hashFile, "utf8") : undefined;
  if (known === hash) return false;
  const salt = /^encryptionsalt: .*$/m.exec(existsSync(config.file) ? readFileSync(config.file, "utf8") : "");
  writeFileSync(config.file, `${salt ? `${salt[0]}\n` : ""}${text}`, { mode: 0o600 });
  writeFileSync(hashFile, hash, { mode: 0o600 });
  return known !== undefined;
}

/**
 * The lab's settings stand in for the tracked file, so they also stand in for an exact copy of it that a command passes
 * as `--config-file=PATH`, as `restore` does for its preview. Only a copy in the temporary directory is overwritten.
 */
export function refreshTemporaryCopy(config: StackConfig, { args, projectDir, stack }: Invocation): void {
  const copy = args.find((arg) => arg.startsWith(`--config-file=${tmpdir()}/`))?.replace(/^.*?=/, "");
  const tracked = join(projectDir, `Pulumi.${stack}.yaml`);
  const textOf = (file: string) => (existsSync(file) ? readFileSync(file, "utf8") : "");
  if (copy && copy !== tracked && textOf(copy) === textOf(tracked)) copyFileSync(config.file, copy);
}

/** A stack file's settings, except lists and maps. All are read as strings, since a checksum can look like a number. */
export function scalarSettings(path: string): Map<string, string> {
  const file = readYaml(path, { schema: "failsafe", uniqueKeys: false }) as { config?: object } | null;
  const settings = Object.entries(file?.config ?? {});
  return new Map(settings.filter((entry): entry is [string, string] => typeof entry[1] === "string"));
}

const VERSION_KEY = "etcd-on-gce:etcdVersion";
const SUM_KEY = "etcd-on-gce:etcdSha256";

/**
 * Sets the checksum for the configured etcd version, because a release built here differs from the official one. A
 * checksum that the user set is left alone.
 *
 * @throws LabError when the mirror does not have the version.
 */
export function setMirrorChecksum(config: StackConfig): void {
  const text = readFileSync(config.file, "utf8");
  const settings = scalarSettings(config.file);
  const version = String(SETTINGS.etcdVersion.read(settings.get(VERSION_KEY) ?? ""));
  // Leave it to the program to refuse a missing version.
  if (version === "") return;
  const sums = mirrorSums();
  // The setting may be a whole line of SHA256SUMS, as `init` writes it.
  const current = settings.get(SUM_KEY)?.split(" ")[0];
  if (current && ![...sums.values()].includes(current)) return;
  const sum = sums.get(version);
  if (!sum) {
    const known = [...sums.keys()].join(", ") || "nothing";
    throw new LabError(
      `etcd ${version} is not in the lab's mirror, which has ${known}; run \`lab/bin/lab build etcd ${version}\``,
    );
  }
  if (current === sum) return;
  const kept = text.replace(new RegExp(`^ +${SUM_KEY}:.*\n`, "m"), "");
  writeFileSync(config.file, kept.replace(/^config:.*$/m, `config:\n  ${SUM_KEY}: ${sum}`), { mode: 0o600 });
}
