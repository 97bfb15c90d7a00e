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

/** The nightly check has no environment, because it cannot wait for an approval. */
export function environmentOf(job: Job, stack: string): string | undefined {
  return { preview: `preview-${stack}`, verify: undefined, up: stack }[job];
}

/** The stacks that a job's workflow names, in the nearest `.github/workflows` in this directory or above it. */
export function stacksNamedFor(job: Job, dir: string): string[] {
  const workflows = join(dir, ".github/workflows");
  if (!existsSync(workflows)) return dirname(dir) === dir ? [] : stacksNamedFor(job, dirname(dir));
  const file = join(workflows, WORKFLOW_OF[job]);
  if (!existsSync(file)) return [];
  return Object.values(record(readYaml(file, parse).jobs))
    .flatMap((one) => at(one, "strategy", "matrix", "stack") ?? at(one, "with", "stack") ?? [])
    .map(String)
    .filter((name) => /^\w[\w.-]*$/.test(name));
}
