import { existsSync, readdirSync } from "node:fs";
import { dirname, extname, join, resolve } from "node:path";
import { at } from "../../core/json.ts";
import { readYaml } from "../preflight/stackFile.ts";

const PROJECT_FILES = ["Pulumi.json", "Pulumi.yaml", "Pulumi.yml"];

/** Where a Pulumi project keeps its files. */
export interface ProjectFiles {
  readonly name: string;
  readonly dir: string;
  /** The program's entry point, or its directory. */
  readonly main: string;
  /** The stacks that have a stack file. */
  readonly stacks: readonly string[];
  stackFile(stack: string): string;
  envFile(stack: string): string;
}

/** Follows Pulumi's own search, in a directory and above it, because no Pulumi command prints these paths. */
export function findProject(from = "."): ProjectFiles | undefined {
  const dir = resolve(from);
  const file = PROJECT_FILES.map((name) => join(dir, name)).find(existsSync);
  if (!file) return dir === dirname(dir) ? undefined : findProject(dirname(dir));
  // A string in `config` is the older spelling of `stackConfigDir`.
  const {
    name,
    main = ".",
    config,
    stackConfigDir = typeof config === "string" ? config : "",
  } = readYaml(file);
  const stacksDir = join(dir, String(stackConfigDir));
  const stackFileName = new RegExp(`^Pulumi\\.(.+)${RegExp.escape(extname(file))}$`);
  const names = existsSync(stacksDir) ? readdirSync(stacksDir) : [];
  return {
    name: String(name),
    dir,
    main: resolve(dir, String(main)),
    stacks: names.flatMap((each) => stackFileName.exec(each)?.[1] ?? []),
    stackFile: (stack) => join(stacksDir, `Pulumi.${stack}${extname(file)}`),
    envFile: (stack) => join(dir, `Pulumi.${stack}.env`),
  };
}

/** The Google Cloud project in a stack's file. It only improves messages, so a missing or broken file is no error. */
export function configuredProject(project: ProjectFiles, stack: string): string | undefined {
  try {
    const id = at(readYaml(project.stackFile(stack)), "config", "gcp:project");
    return typeof id === "string" ? id : undefined;
  } catch {
    return undefined;
  }
}
