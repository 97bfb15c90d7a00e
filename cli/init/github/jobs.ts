import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { at, record } from "../../../core/json";
import { readYaml } from "../../preflight/stackFile";

/** The jobs that log in to Google. Each has a service account of its own. */
export const JOBS = ["preview", "verify", "up"] as const;
export type Job = (typeof JOBS)[number];

export const WORKFLOW_OF: Readonly<Record<Job, string>> = {
  preview: "preview.yml",
  verify: "nightly.yml",
  up: "up.yml",
};

export function accountOf(job: Job, project: string): string {
  return `etcd-${job}@${project}.iam.gserviceaccount.com`;
}

/** A job's token names its environment, which is how Google tells one stack's jobs from another's. */
export function environmentOf(job: Job, stack: string): string {
  return { preview: `preview-${stack}`, verify: `verify-${stack}`, up: stack }[job];
}

/** The path of a file in the nearest `.github/workflows` in this directory or above it, if that has the file. */
export function findWorkflow(name: string, dir: string): string | undefined {
  const workflows = join(dir, ".github/workflows");
  if (!existsSync(workflows)) return dirname(dir) === dir ? undefined : findWorkflow(name, dirname(dir));
  const file = join(workflows, name);
  return existsSync(file) ? file : undefined;
}

/** The stacks that a job's workflow names. */
export function stacksNamedFor(job: Job, dir: string): string[] {
  const file = findWorkflow(WORKFLOW_OF[job], dir);
  if (!file) return [];
  return Object.values(record(readYaml(file, parse).jobs))
    .flatMap((one) => at(one, "strategy", "matrix", "stack") ?? at(one, "with", "stack") ?? [])
    .map(String)
    .filter((name) => /^\w[\w.-]*$/.test(name));
}
