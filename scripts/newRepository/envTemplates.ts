// Up to 0.16.0, a new repository had a template of each stack's env file. Anyone could own the bucket that a template
// names, and whoever writes a stack's state can run code on the machines that use it.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { configuredProject, findProject } from "../../cli/stack/projectFiles.ts";
import { readText } from "../../cli/stack/textFile.ts";

const PLACEHOLDERS = ["my-dev-project", "my-prod-project"];
/** `exportsOf` would miss a template to which someone has added a line that it cannot follow. */
const PROJECT_LINE = /(?<=^\s*(?:export\s+)?PROJECT=["']?)[^\s"']+/gm;

/** The env files in a folder that still name a template's project, including copies that were made for other stacks. */
export function envTemplatesIn(dir: string): string[] {
  const project = findProject(dir);
  return readdirSync(dir).filter((name) => {
    const stack = /^Pulumi\.(.+)\.env$/.exec(name)?.[1];
    if (!stack) return false;
    const named = readText(join(dir, name)).match(PROJECT_LINE)?.at(-1) ?? "";
    return PLACEHOLDERS.includes(named) && named !== (project && configuredProject(project, stack));
  });
}
