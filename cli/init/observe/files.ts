// Reads the Pulumi project's files, and the repository's.

import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { record } from "../../../core/json.ts";
import { SETTINGS, settingNamed } from "../../../core/settings/index.ts";
import { type Fact, known, unreadable } from "../../preflight/fact.ts";
import { parsePulumiYaml } from "../../preflight/pulumiYaml.ts";
import { inNamespace, isEncrypted, projectSettings, readYaml } from "../../preflight/stackFile.ts";
import { recordedBackend } from "../../stack/envFile.ts";
import { changesFor } from "../../stack/environment.ts";
import { findProject, type ProjectFiles } from "../../stack/projectFiles.ts";
import { readText } from "../../stack/textFile.ts";
import { findRepository, LIST_FILE, readStackList } from "../../workflows/stackList.ts";
import { UP_WORKFLOW } from "../../workflows/upWorkflow.ts";
import { envFileFor } from "../decide/stack/envFile.ts";
import type { Shell } from "../facts/facts.ts";
import type { StackTexts } from "../goal/copiedFile.ts";
import type { Goal } from "../goal/goal.ts";
import type { Checkout, LocalProject, StackFiles } from "../goal/localProject.ts";
import { type Program, readProgram } from "./program.ts";

const STACK_NAME = /^\w[\w.-]*$/;

/**
 * Finds the project as Pulumi does, in a directory or above it.
 *
 * @param text stands in for the stack's file, which a dry run does not write.
 * @throws Error if there is no project.
 */
export function readLocalProject(from: string, stack: string, text?: string): LocalProject {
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
  const program = readProgram(project.main);
  const others = project.stacks
    .filter((name) => name !== stack && STACK_NAME.test(name))
    .map((name) => [name, tryReading(() => readStackFiles(project, name, program))]);
  const { dir, name } = project;
  return {
    dir,
    name,
    stack,
    entryPoint: program.entryPoint && relative(realpathSync(dir), program.entryPoint),
    ...readStackFiles(project, stack, program, text),
    otherStacks: Object.fromEntries(others),
  };
}

function readStackFiles(project: ProjectFiles, stack: string, program: Program, text?: string): StackFiles {
  const path = project.stackFile(stack);
  const file = text ? record(parsePulumiYaml(text)) : existsSync(path) ? readYaml(path) : {};
  const { readsStackFile, hasOwnKeys } = program;
  // Only the program knows which keys are its own. It refuses a misspelled setting at its first preview.
  const isProgramKey = (key: string) => hasOwnKeys && !settingNamed(key);
  const inFile = projectSettings(file.config, project.name);
  const own = readsStackFile ? Object.entries(inFile) : [];
  const other =
    "encryptionsalt" in file ? "a passphrase" : isEncrypted(file.config) ? "Pulumi Cloud" : undefined;
  return {
    readsStackFile,
    asksForProtection: SETTINGS.deletionProtection.read(inFile.deletionProtection) === true,
    settings: Object.fromEntries(own.filter(([key, value]) => !isProgramKey(key) && !isEncrypted(value))),
    encryptedSettings: own.filter(([, value]) => isEncrypted(value)).map(([key]) => key),
    provider: inNamespace(file.config, "gcp"),
    secretsProvider: (file.secretsprovider as string | undefined) ?? other,
    envFile: textIfAny(project.envFile(stack)) ?? "",
  };
}

/** The files between which `--from` copies. */
export function readStackTexts({ dir, stack }: LocalProject, from: string): StackTexts {
  const { stackFile } = findProject(dir) as ProjectFiles;
  const path = stackFile(stack);
  return { old: readText(stackFile(from)), own: textIfAny(path) ?? "", path: relative(dir, path) };
}

/** Undefined unless the project is in a repository that has a list of stacks. */
export function readCheckout({ dir, stack }: LocalProject): Checkout | undefined {
  const [root, project] = [findRepository(dir), findProject(dir)];
  if (!root || !project || !existsSync(join(root, LIST_FILE))) return undefined;
  return {
    root,
    list: tryReading(() => readStackList(root)),
    upWorkflow: textIfAny(join(root, UP_WORKFLOW)),
    hasTestWorkflow: existsSync(join(root, ".github/workflows/test.yml")),
    hasCodeOwners: ["", ".github", "docs"].some((folder) => existsSync(join(root, folder, "CODEOWNERS"))),
    stackFiles: [project.stackFile(stack), project.envFile(stack)].map((path) => relative(root, path)),
  };
}

export function areFilesInMain({ root, stackFiles }: Checkout): boolean {
  const succeeds = (...args: string[]) =>
    spawnSync("git", [...args, "--", ...stackFiles, LIST_FILE, UP_WORKFLOW], { cwd: root }).status === 0;
  return succeeds("ls-files", "--error-unmatch") && succeeds("diff", "--quiet", "origin/main");
}

export function observeShell(goal: Goal): Shell {
  const text = envFileFor(goal);
  const backend = recordedBackend(text, goal.project);
  return {
    isInProject: relative(".", goal.local.dir) === "",
    hasStackEnvironment: backend !== undefined && changesFor({ text, backend }).length === 0,
  };
}

function textIfAny(path: string): string | undefined {
  return existsSync(path) ? readText(path) : undefined;
}

function tryReading<T>(read: () => T): Fact<T> {
  try {
    return known(read());
  } catch (error) {
    return unreadable((error as Error).message);
  }
}
