import { existsSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import { shellQuote } from "../../core/controller/shell";
import type { Target } from "../../core/toolCommand";
import { IF_THE_CLUSTER_EXISTS } from "../clusterState";
import { recordedBackend } from "../init/envFile";
import { configuredProject, findProject, type ProjectFiles } from "./projectFiles";
import { canBeSourced, readText } from "./textFile";

// Pulumi has no error codes, so these match its messages. They only choose the advice.
const NO_PROJECT = /no Pulumi\.yaml|fully.qualified/;
const NO_LOGIN = /PULUMI_ACCESS_TOKEN must be set/;
const NO_STACK = /no stack (named|selected)/;
const NO_GOOGLE_LOGIN = /invalid_grant|could not find default credentials/;
export const CANNOT_DECRYPT = /secrets manager|decrypt|passphrase/;

/** The stack that the user has named, without the organisation that Pulumi Cloud puts in front. */
export function namedStack({ stack = process.env.PULUMI_STACK }: Target): string | undefined {
  return stack ? basename(stack) : undefined;
}

/** Puts the likeliest cause before Pulumi's own message. Lost state is the rarest one, so it comes last. */
export function explainFailure(target: Target, message: string): string {
  // `pulumi stack rm` also clears the selected stack.
  const lostState = NO_STACK.test(message) && IF_THE_CLUSTER_EXISTS;
  let cause: string | undefined;
  try {
    cause = likeliestCause(target, message);
  } catch (error) {
    cause = (error as Error).message;
  }
  return [cause, message, lostState].filter(Boolean).join("\n");
}

/** Says so if this shell points at the backend of another stack's env file, and not at this stack's own. */
export function otherStacksBackend(target: Target, stack: string): string | undefined {
  const project = findProject(target.cwd);
  return project && sourcedStacks(project).length > 0 ? envFileAdvice(project, stack) : undefined;
}

function likeliestCause(target: Target, message: string): string | undefined {
  if (NO_GOOGLE_LOGIN.test(message))
    return "Pulumi's Google login is missing or has expired. Run `gcloud auth login --update-adc`.";
  const project = findProject(target.cwd);
  const stack = namedStack(target);
  // A shell without any env file may have found the stack through `pulumi login`, and failed for another reason.
  if (![NO_PROJECT, NO_LOGIN, NO_STACK].some((pattern) => pattern.test(message)))
    return stack && otherStacksBackend(target, stack);
  const envFile = project && stack && envFileAdvice(project, stack);
  if (envFile) return envFile;
  if (!project)
    return `there is no Pulumi.yaml in ${resolve(target.cwd ?? ".")} or above it. Run the command in your Pulumi project's directory, or add --cwd.`;

  const hasEnvFiles = project.stacks.some((each) => backendOf(project, each));
  const choices = `The Pulumi project in ${project.dir} has ${project.stacks.length > 0 ? `files for these stacks: ${project.stacks.join(", ")}` : "no stack files"}.`;
  if (!stack && hasEnvFiles) {
    const [sourced] = sourcedStacks(project);
    const source = `\`${sourceCommand(project, "STACK")}\``;
    return sourced
      ? `no stack is selected. Add --stack ${sourced}, or for another stack, first run ${source}. ${choices}`
      : `this shell has not sourced an env file. Run ${source}, and add --stack STACK. ${choices}`;
  }
  const isUnknown = stack !== undefined && !project.stacks.includes(stack);
  if (NO_LOGIN.test(message) && !(isUnknown && hasEnvFiles))
    return "Pulumi is not logged in to a backend. Run `pulumi login` for the one that has the stack. For a new stack, see docs/operate/first-cluster.md";
  if (!stack) return `no stack is selected. Add --stack. ${choices}`;
  if (isUnknown)
    return `${target.stack ? "--stack" : "PULUMI_STACK"}: got ${stack}; check the name and the directory. ${choices}`;
  return `this backend has no stack ${stack}. Check --stack against \`pulumi stack ls\`, and the backend with \`pulumi whoami --verbose\`.`;
}

/** The URLs are not shown, because a backend's URL can contain a password. */
function envFileAdvice(project: ProjectFiles, stack: string): string | undefined {
  const wanted = backendOf(project, stack);
  if (wanted === undefined || wanted === shellBackend()) return undefined;
  const [other] = sourcedStacks(project);
  const problem = other
    ? `this shell has sourced the env file of stack ${other}, not that of ${stack}`
    : `this shell has not sourced the env file of stack ${stack}`;
  const run = canBeSourced(project.envFile(stack))
    ? "Run"
    : "A shell cannot read that file: save it as UTF-8 without a byte order mark and with LF line endings, then run";
  return `${problem}. ${run} \`${sourceCommand(project, stack)}\`.`;
}

/** Undefined without an env file, or with only the template that a fork has even if it uses Pulumi Cloud. */
function backendOf(project: ProjectFiles, stack: string): string | undefined {
  const [path, id] = [project.envFile(stack), configuredProject(project, stack)];
  if (!id || !existsSync(path)) return undefined;
  return recordedBackend(readText(path), id)?.replace(/\/$/, "");
}

function sourcedStacks(project: ProjectFiles): string[] {
  return shellBackend() ? project.stacks.filter((stack) => backendOf(project, stack) === shellBackend()) : [];
}

function shellBackend(): string {
  return (process.env.PULUMI_BACKEND_URL ?? "").replace(/\/$/, "");
}

function sourceCommand(project: ProjectFiles, stack: string): string {
  return `source ${shellQuote(relative(".", project.envFile(stack)))}`;
}
