// The team's list of the stacks that the workflows serve, in the order of their deployment.

import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { findProject } from "../stack/projectFiles.ts";
import { readText } from "../stack/textFile.ts";

export const LIST_FILE = ".github/stacks.json";
/** A stack's name becomes part of the names of GitHub's variables and environments. */
export const LISTED_NAME = /^[a-z0-9_]+$/;

const STACK_LIST = z
  .array(
    z.strictObject({
      stack: z.string().regex(LISTED_NAME, "use lower-case letters, digits and underscores"),
      /** False for a stack that is only checked every night. */
      deploy: z.boolean(),
    }),
  )
  .refine(
    (list) => new Set(list.map(({ stack }) => stack)).size === list.length,
    "list each stack only once",
  );

export type StackList = Readonly<z.infer<typeof STACK_LIST>>;

/** The nearest directory that has workflows: this one, or one above it. */
export function findRepository(from: string): string | undefined {
  const dir = resolve(from);
  if (existsSync(join(dir, ".github/workflows"))) return dir;
  return dirname(dir) === dir ? undefined : findRepository(dirname(dir));
}

/** @throws Error if the repository has no list, or an invalid one. */
export function readStackList(repository: string): StackList {
  const path = join(repository, LIST_FILE);
  try {
    return STACK_LIST.parse(JSON.parse(readText(path)));
  } catch (error) {
    const reason = error instanceof z.ZodError ? `\n${z.prettifyError(error)}` : (error as Error).message;
    throw new Error(
      `cannot read ${relative(".", path)}: ${reason}\n` +
        'Write a list such as [{ "stack": "prod", "deploy": true }]: docs/operate/github-actions.md#the-list-of-stacks',
    );
  }
}

/** @throws Error if a listed stack has no stack file. Its job would fail, and hold back every stack after it. */
export function requireStackFiles(repository: string, list: StackList): void {
  const project = findProject(repository);
  const unknown = list.find(({ stack }) => !project?.stacks.includes(stack));
  if (!project || !unknown) return;
  throw new Error(
    `${LIST_FILE} lists ${unknown.stack}, but there is no ${relative(repository, project.stackFile(unknown.stack))}. Nothing was changed. ` +
      `Correct the name or remove it from the list. The stacks that have a file are: ${project.stacks.join(", ") || "none"}. For a new stack, run init --github, which adds it to the list`,
  );
}

export function renderStackList(list: StackList): string {
  const lines = list.map(({ stack, deploy }) => `  { "stack": "${stack}", "deploy": ${deploy} }`);
  return list.length === 0 ? "[]\n" : `[\n${lines.join(",\n")}\n]\n`;
}

export function deployedIn(list: StackList): string[] {
  return list.filter(({ deploy }) => deploy).map(({ stack }) => stack);
}
