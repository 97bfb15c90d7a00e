// What the files of the checkout's other stacks say about a Google Cloud project.

import { hash } from "node:crypto";
import { recordedBackend } from "../../stack/envFile.ts";
import type { LocalProject, StackFiles } from "./localProject.ts";

/** With the longest project ID, this fills the 63 characters of a bucket's name. */
const MAX_SUFFIX_LENGTH = 25;
const HASH_LENGTH = 6;

/** Another stack in the same project. */
export interface Neighbour {
  readonly stack: string;
  /** Undefined if they cannot be read. The stack may then be in any project, and use anything. */
  readonly files: StackFiles | undefined;
}

/** A stack that has never been created may have a copy of another one's env file, and does not count. */
export function neighboursIn({ otherStacks }: LocalProject, project: string): Neighbour[] {
  const isInProject = ({ provider, secretsProvider, envFile }: StackFiles) =>
    provider.project === undefined
      ? secretsProvider !== undefined && recordedBackend(envFile, project) !== undefined
      : provider.project === project;
  return Object.entries(otherStacks).flatMap(([stack, { value: files }]) =>
    !files || isInProject(files) ? { stack, files } : [],
  );
}

/** Whether another stack in the project keeps its state in this bucket, or encrypts it with this key. */
export function isRecordedByAnother(
  local: LocalProject,
  project: string,
  used: { readonly bucket: string } | { readonly key: string },
): boolean {
  return neighboursIn(local, project).some(({ files }) => {
    if (!files) return true;
    if ("key" in used) return files.secretsProvider === `gcpkms://${used.key}`;
    // An env file may be missing because Git ignores it.
    const guess = files.secretsProvider?.startsWith("gcpkms://") ? `gs://${defaultBucketOf(project)}` : "";
    return (recordedBackend(files.envFile, project) ?? guess).replace(/\/$/, "") === `gs://${used.bucket}`;
  });
}

export function defaultBucketOf(project: string): string {
  return `${project}-pulumi`;
}

/** Derives the name of a bucket or key. A hash keeps two stacks apart if their names have to be shortened or respelled. */
export function withStackName(name: string, stack: string): string {
  if (/^[-_a-z0-9]*[a-z0-9]$/.test(stack) && stack.length <= MAX_SUFFIX_LENGTH) return `${name}-${stack}`;
  const start = stack
    .toLowerCase()
    .replaceAll(".", "-")
    .slice(0, MAX_SUFFIX_LENGTH - HASH_LENGTH - 1);
  return `${name}-${start}-${shortHash(stack)}`;
}

export function shortHash(stack: string): string {
  return hash("sha256", stack).slice(0, HASH_LENGTH);
}
