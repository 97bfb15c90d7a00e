import { existsSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import type { Target } from "../../core/toolCommand.ts";
import { IF_THE_CLUSTER_EXISTS } from "../clusterState.ts";
import { exportsOf, PLAIN_EXPORTS } from "./envFile.ts";
import { envFileOf, sourceCommand } from "./environment.ts";
import { findProject } from "./projectFiles.ts";
import { readText } from "./textFile.ts";

// Pulumi has no error codes, so these match its messages. They only choose the advice.
const NO_PROJECT = /no Pulumi\.yaml|fully.qualified/;
const NO_LOGIN = /PULUMI_ACCESS_TOKEN must be set/;
const NO_STACK = /no stack (named|selected)/;
const NO_GOOGLE_LOGIN = /invalid_grant|could not find default credentials/;
export const CANNOT_DECRYPT = /secrets manager|decrypt|passphrase/;

/** The stack that the user has named, without the organisation that Pulumi Cloud puts in front. */
function namedStack({ stack = process.env.PULUMI_STACK }: Target): string | undefined {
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

function likeliestCause(target: Target, message: string): string | undefined {
  if (NO_GOOGLE_LOGIN.test(message))
    return "Pulumi's Google login is missing or has expired. Run `gcloud auth login --update-adc`.";
  if (![NO_PROJECT, NO_LOGIN, NO_STACK].some((pattern) => pattern.test(message))) return undefined;
  const project = findProject(target.cwd);
  const stack = namedStack(target);
  if (!project)
    return `there is no Pulumi.yaml in ${resolve(target.cwd ?? ".")} or above it. Run the command in your Pulumi project's directory, or add --cwd.`;

  const hasEnvFiles = project.stacks.some(
    (each) => envFileOf({ ...target, stack: each }) || whyIgnored(project.envFile(each)),
  );
  const choices = `The Pulumi project in ${project.dir} has ${project.stacks.length > 0 ? `files for these stacks: ${project.stacks.join(", ")}` : "no stack files"}.`;
  const ignored = stack && whyIgnored(project.envFile(stack));
  if (ignored) return ignored;
  const isUnknown = !stack || !project.stacks.includes(stack);
  if (NO_LOGIN.test(message) && !(isUnknown && hasEnvFiles))
    return "Pulumi is not logged in to a backend. Run `pulumi login` for the one that has the stack. For a new stack, see docs/operate/first-cluster.md";
  if (!stack) return `no stack is selected. Add --stack. ${choices}`;
  if (isUnknown)
    return `${target.stack ? "--stack" : "PULUMI_STACK"}: got ${stack}; check the name and the directory. ${choices}`;
  return `this backend has no stack ${stack}. Check --stack against \`pulumi stack ls\`, and the backend with \`pulumi whoami --verbose\`.`;
}

/** Undefined unless the env file exists, and the tool cannot read the variables that choose the backend. */
function whyIgnored(envFile: string): string | undefined {
  if (!existsSync(envFile)) return undefined;
  const exported = exportsOf(readText(envFile));
  const unsure = ["PROJECT", "PULUMI_BACKEND_URL"].filter((name) => exported[name] === undefined);
  if (unsure.length === 0) return undefined;
  return `${relative(".", envFile)} was ignored, because this tool does not run the file, and cannot be sure of ${unsure.join(" or ")} in it. This command has used the shell's backend instead. Run \`${sourceCommand(envFile)}\` first, or change the file. ${PLAIN_EXPORTS}.`;
}
