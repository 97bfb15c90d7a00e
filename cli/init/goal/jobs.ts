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
