// The team's list of the stacks that the workflows serve, in the order of their deployment.

import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { findProject } from "../stack/projectFiles.ts";
import { readText } from "../stack/textFile.ts";

export const LIST_FILE = ".github/stacks.json";
/**
 * A stack is deployed in the environment of its own name. With one of these prefixes, that could be the environment of
 * another stack's job, and the identity pool lets every branch claim one that begins with `preview-`.
 */
export const LISTED_NAME = /^(?!preview-|verify-)\w[\w.-]*$/i;

const STACK_LIST = z
  .array(
    z.strictObject({
      stack: z
        .string()
        .regex(
          LISTED_NAME,
          "use letters, digits, hyphens, underscores and dots, and do not begin with preview- or verify-",
        ),
      /** False for a stack that is only checked every night. */
      deploy: z.boolean(),
    }),
  )
  .superRefine((list, context) => {
    const names = list.map(({ stack }) => stack);
    const message =
      new Set(names).size < names.length ? "list each stack only once" : describeSharedVariables(names);
    if (message) context.addIssue(message);
  });

export type StackList = Readonly<z.infer<typeof STACK_LIST>>;

/** The end of the names of a stack's variables, in which GitHub allows no hyphens or dots, and ignores case. */
export function variableSuffix(stack: string): string {
  return stack.replace(/\W/g, "_").toUpperCase();
}

/** Undefined if each of these stacks has variables of its own. */
export function describeSharedVariables(stacks: readonly string[]): string | undefined {
  const [suffix, sharing] =
    [...Map.groupBy(stacks, variableSuffix)].find(([, group]) => group.length > 1) ?? [];
  return sharing && `the stacks ${sharing.join(" and ")} would share the variables that end in _${suffix}`;
}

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
