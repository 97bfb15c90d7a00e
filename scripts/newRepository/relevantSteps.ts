// Leaves out the upgrade steps that a repository's own files rule out. Whatever they leave open keeps its step.

import { execFileSync } from "node:child_process";
import { basename, dirname, join, resolve } from "node:path";
import { readProgram } from "../../cli/init/observe/program.ts";
import { readModule } from "../../cli/init/observe/sourceText.ts";
import { projectSettings, type RawSettings, readYaml } from "../../cli/preflight/stackFile.ts";
import { findProject, type ProjectFiles } from "../../cli/stack/projectFiles.ts";
import { readText } from "../../cli/stack/textFile.ts";
import type { StackList } from "../../cli/workflows/stackList.ts";
import { settingNamed } from "../../core/settings/index.ts";
import { CONTROL_PLANE } from "./files.ts";
import type { RunRecord } from "./folder.ts";

/** A step, and the comment at its end that says whom it concerns. See docs/develop/release.md. */
const CONDITIONAL_STEP = /^(- .*) <!-- only if: (.*) -->\n/gm;
const SETTING_CONDITION = /^(\w+) is (set|unset)$/;
const STACK_FILE = /^Pulumi\..+\.(ya?ml|json)$/;

/** What a repository from `npm run new` has. */
export interface Contents {
  readonly hasWorkflows: boolean;
  /** The example's folder has a file of the team's, or their own code may be a copy of the example. */
  readonly usesExample: boolean;
  /**
   * The program does more than declare one cluster from the stack's settings, or there is another Pulumi project. A
   * stack that exports its SSH access is the only sign of a project that is kept elsewhere.
   */
  readonly hasOwnCode: boolean;
  /** Undefined if a stack's file cannot be found or read, or the program may set some in its code. */
  readonly settings: readonly RawSettings[] | undefined;
}

/** Call this before the upgrade overwrites any file. */
export function contentsOf(dir: string, last: RunRecord, stacks: StackList): Contents {
  const tracked = execFileSync("git", ["ls-files", "-z"], { cwd: dir, encoding: "utf8" }).split("\0");
  const theirs = tracked.filter((path) => !(path in last.ourFiles));
  const isInExample = (path: string) => path.startsWith(`${CONTROL_PLANE}/`);
  const stackFiles = theirs.filter((path) => STACK_FILE.test(basename(path)) && !isInExample(path));
  const settings = settingsOfPlainProgram(dir, stacks, stackFiles);
  const hasOtherProject = theirs.some(
    (path) => dirname(path) !== "." && /^Pulumi\.\w+$/.test(basename(path)),
  );
  const hasOwnCode = hasOtherProject || (settings?.some((stack) => isSet(stack.exportSshAccess)) ?? true);
  return {
    hasWorkflows: stacks.length > 0,
    usesExample: hasOwnCode || theirs.some(isInExample),
    hasOwnCode,
    settings,
  };
}

/** Returns UPGRADING.md without the steps that are ruled out, and without the comments. */
export function relevantSteps(upgrading: string, contents: Contents): string {
  return upgrading.replace(CONDITIONAL_STEP, (_, step: string, condition: string) =>
    mayHold(condition, contents) ? `${step}\n` : "",
  );
}

/** @throws Error if the condition is unknown, so that a misspelled one fails the tests. */
function mayHold(condition: string, { hasWorkflows, usesExample, hasOwnCode, settings }: Contents): boolean {
  const [, name = "", state] = SETTING_CONDITION.exec(condition) ?? [];
  if (settingNamed(name)) return settings?.some((stack) => isSet(stack[name]) === (state === "set")) ?? true;
  const known = {
    "not generated": false,
    workflows: hasWorkflows,
    example: usesExample,
    "own code": hasOwnCode,
  };
  if (condition in known) return known[condition as keyof typeof known];
  throw new Error(`UPGRADING.md has a step with the unknown condition "${condition}"`);
}

function isSet(value: unknown): boolean {
  return !["", "false"].includes(String(value ?? ""));
}

/**
 * Undefined unless the project's stack files have all settings. Pulumi.yaml and Pulumi ESC can supply some too, and
 * `--config-file` can name a file anywhere.
 */
function settingsOfPlainProgram(
  dir: string,
  listed: StackList,
  trackedStackFiles: readonly string[],
): RawSettings[] | undefined {
  try {
    const project = findProject(dir) as ProjectFiles;
    if (!isPlainProgram(project) || "config" in readYaml(join(dir, "Pulumi.yaml"))) return undefined;
    const found = project.stacks.map(project.stackFile);
    const expected = [
      ...listed.map(({ stack }) => project.stackFile(stack)),
      ...trackedStackFiles.map((path) => resolve(dir, path)),
    ];
    if (found.length === 0 || expected.some((path) => !found.includes(path))) return undefined;
    const files = found.map((path) => readYaml(path));
    if (files.some((file) => "environment" in file)) return undefined;
    return files.map(({ config }) => projectSettings(config, project.name));
  } catch {
    // The upgrade itself needs none of these files, and a step too many does no harm.
    return undefined;
  }
}

function isPlainProgram({ main }: ProjectFiles): boolean {
  const { code, imports } = readModule(readText(String(readProgram(main).entryPoint)));
  const declarations = code.match(/\bnew\b.*/g) ?? [];
  return (
    imports.every((path) => path === "etcd-on-gce") &&
    declarations.every((line) => /^new EtcdCluster\([^,]*, stackSettings\(\)\)/.test(line))
  );
}
