// Leaves out the upgrade steps that a repository's own files rule out. Whatever they leave open, such as a script or a
// program that is kept elsewhere, keeps its step.

import { execFileSync } from "node:child_process";
import { basename, dirname, join } from "node:path";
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

/** What a repository from `npm run new` has. */
export interface Contents {
  readonly hasWorkflows: boolean;
  /** The example's folder has a file of the team's, such as a stack's settings. */
  readonly usesExample: boolean;
  /** The program does more than declare one cluster from the stack's settings, or there is another Pulumi project. */
  readonly hasOwnCode: boolean;
  /** Undefined if a file cannot be read, or the program may set some in its code. */
  readonly settings: readonly RawSettings[] | undefined;
}

/** Call this before the upgrade overwrites any file. */
export function contentsOf(dir: string, last: RunRecord, stacks: StackList): Contents {
  const tracked = execFileSync("git", ["ls-files", "-z"], { cwd: dir, encoding: "utf8" }).split("\0");
  const theirs = tracked.filter((path) => !(path in last.ourFiles));
  const settings = settingsOfPlainProgram(dir);
  const hasOtherProject = theirs.some(
    (path) => dirname(path) !== "." && /^Pulumi\.\w+$/.test(basename(path)),
  );
  return {
    hasWorkflows: stacks.length > 0,
    usesExample: theirs.some((path) => path.startsWith(`${CONTROL_PLANE}/`)),
    hasOwnCode: settings === undefined || hasOtherProject,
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
  const isSetIn = (stack: RawSettings) => !["", "false"].includes(String(stack[name] ?? ""));
  if (settingNamed(name)) return settings?.some((stack) => isSetIn(stack) === (state === "set")) ?? true;
  const known = {
    "not generated": false,
    workflows: hasWorkflows,
    example: usesExample,
    "own code": hasOwnCode,
  };
  if (condition in known) return known[condition as keyof typeof known];
  throw new Error(`UPGRADING.md has a step with the unknown condition "${condition}"`);
}

/** Undefined unless the stacks' files have all settings, which Pulumi.yaml and Pulumi ESC can supply too. */
function settingsOfPlainProgram(dir: string): RawSettings[] | undefined {
  try {
    const project = findProject(dir) as ProjectFiles;
    if (!isPlainProgram(project) || "config" in readYaml(join(dir, "Pulumi.yaml"))) return undefined;
    const files = project.stacks.map((stack) => readYaml(project.stackFile(stack)));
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
