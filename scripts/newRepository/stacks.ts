// Up to 0.14.0, a team named its stacks in three workflows, and up.yml was its own file.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { readYaml } from "../../cli/preflight/stackFile.ts";
import { configuredProject, findProject } from "../../cli/stack/projectFiles.ts";
import { LIST_FILE, LISTED_NAME, readStackList, type StackList } from "../../cli/workflows/stackList.ts";
import { renderUpWorkflow } from "../../cli/workflows/upWorkflow.ts";
import { at, record } from "../../core/json.ts";

/** The fingerprint of the up.yml that 0.14.0 wrote. Its record has none, because no upgrade was to replace that file. */
export const UP_WORKFLOW_OF_0_14 = "d8fc55a23dde0cf30aa35862da6ff90e6bbd9f20339de2815ce626bac2bf1640";

/** The folder's list of stacks. Without one, it is taken from the workflows, which a new folder does not have. */
export function stackListOf(dir: string): StackList {
  if (existsSync(join(dir, LIST_FILE))) return readStackList(dir);
  const jobs = jobsIn(dir, "up.yml");
  // A job's place in the file says nothing about when it runs.
  const depthOf = (id: unknown, seen: readonly unknown[] = []): number => {
    const needs = [at(jobs, String(id), "needs") ?? []].flat().filter((each) => !seen.includes(each));
    return Math.max(0, ...needs.map((each) => 1 + depthOf(each, [...seen, id])));
  };
  const deployed = Object.keys(jobs)
    .sort((a, b) => depthOf(a) - depthOf(b))
    .flatMap((id) => at(jobs, id, "with", "stack") ?? [])
    .map(String);
  const checked = matrixIn(dir, "nightly.yml");
  // The workflows named dev and prod whether or not a team had set them up.
  const project = findProject(dir);
  const isSetUp = (stack: string) => LISTED_NAME.test(stack) && project && configuredProject(project, stack);
  return [...new Set([...deployed, ...checked])]
    .filter(isSetUp)
    .map((stack) => ({ stack, deploy: deployed.includes(stack) }));
}

/** The stacks that the old workflows deployed without a preview, or previewed without deploying them. */
export function stacksWithOtherPreview(dir: string, list: StackList): string[] {
  const previewed = matrixIn(dir, "preview.yml");
  return list.flatMap(({ stack, deploy }) => (previewed.includes(stack) === deploy ? [] : stack));
}

/** Whether up.yml has a job that regenerating it would delete. */
export function hasOwnJob(dir: string, list: StackList): boolean {
  const generated = parse(renderUpWorkflow(list)).jobs;
  const isOwn = ([id, job]: [string, unknown]) => !(id in generated) && !at(job, "with", "stack");
  return Object.entries(jobsIn(dir, "up.yml")).some(isOwn);
}

function matrixIn(dir: string, workflow: string): string[] {
  return Object.values(jobsIn(dir, workflow))
    .flatMap((job) => at(job, "strategy", "matrix", "stack") ?? [])
    .map(String);
}

function jobsIn(dir: string, workflow: string): Readonly<Record<string, unknown>> {
  const path = join(dir, ".github/workflows", workflow);
  return existsSync(path) ? record(readYaml(path, parse).jobs) : {};
}
