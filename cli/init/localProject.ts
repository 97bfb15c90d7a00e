import { existsSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { settingNamed } from "../../core/settings/index.ts";
import {
  inNamespace,
  isEncrypted,
  projectSettings,
  type RawSettings,
  readYaml,
} from "../preflight/stackFile.ts";
import { findProject } from "../stack/projectFiles.ts";
import { readText } from "../stack/textFile.ts";

export const STACK_NAME = /^\w[\w.-]*$/;

/** What the Pulumi project's files say about a stack. */
export interface LocalProject {
  readonly dir: string;
  readonly name: string;
  readonly stack: string;
  /** Whether the program takes its settings from the stack's file. If not, they are arguments in its code. */
  readonly readsStackFile: boolean;
  /** The stack file's settings, without the encrypted ones. */
  readonly settings: RawSettings;
  /** The names of the encrypted ones. */
  readonly encryptedSettings: readonly string[];
  /** The stack file's configuration of Google's provider. */
  readonly provider: RawSettings;
  /** What encrypts the stack's secrets, if it has been created before. */
  readonly secretsProvider: string | undefined;
  /** The text of `Pulumi.STACK.env`, or an empty string. */
  readonly envFile: string;
}

/** Finds the project as Pulumi does, in a directory or above it. @throws Error if there is none. */
export function readLocalProject(from: string, stack: string): LocalProject {
  if (!STACK_NAME.test(stack))
    throw new Error(
      `--stack: got ${JSON.stringify(stack)}; use letters, digits, hyphens, underscores and dots`,
    );
  if (!existsSync(from)) throw new Error(`--cwd: ${from} does not exist`);
  const project = findProject(from);
  if (!project)
    throw new Error(
      `there is no Pulumi.yaml in ${resolve(from)} or above it; run init in your Pulumi project`,
    );
  const { dir, name, main } = project;
  const [stackPath, envPath] = [project.stackFile(stack), project.envFile(stack)];
  const file = existsSync(stackPath) ? readYaml(stackPath) : {};
  const source = programSource(main);
  const readsStackFile = /[sS]tackSettings\(/.test(source);
  // Only the program knows which keys are its own. It refuses a misspelled setting at its first preview.
  const isProgramKey = (key: string) => /\bownKeys\b/.test(source) && !settingNamed(key);
  const own = readsStackFile ? Object.entries(projectSettings(file.config, name)) : [];
  const other =
    "encryptionsalt" in file ? "a passphrase" : isEncrypted(file.config) ? "Pulumi Cloud" : undefined;
  return {
    dir,
    name,
    stack,
    readsStackFile,
    settings: Object.fromEntries(own.filter(([key, value]) => !isProgramKey(key) && !isEncrypted(value))),
    encryptedSettings: own.filter(([, value]) => isEncrypted(value)).map(([key]) => key),
    provider: inNamespace(file.config, "gcp"),
    secretsProvider: (file.secretsprovider as string | undefined) ?? other,
    envFile: existsSync(envPath) ? readText(envPath) : "",
  };
}

/** Whether the stack's file gives a setting a value, even one that is encrypted. */
export function isSetInFile({ settings, encryptedSettings }: LocalProject, name: string): boolean {
  return !!settings[name] || encryptedSettings.includes(name);
}

/** Whether the stack's file mentions a setting at all, even with an empty value. */
export function hasLine({ settings, encryptedSettings }: LocalProject, name: string): boolean {
  return name in settings || encryptedSettings.includes(name);
}

/** The text of the program's entry point and the files beside it. */
function programSource(main: string): string {
  const dir = /\.[cm]?[jt]s$/.test(main) ? dirname(main) : main;
  const sources = existsSync(dir) ? readdirSync(dir).filter((name) => /\.[cm]?[jt]s$/.test(name)) : [];
  return sources.map((name) => readText(join(dir, name))).join("\n");
}
