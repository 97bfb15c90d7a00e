// Prints a stack's backend as a line for GitHub's GITHUB_ENV. Whoever chooses the state can run code with the job's
// login, so the backend comes from the reviewed Pulumi.STACK.env, and never from a repository variable.
//
// usage: stackBackend.ts STACK

import { existsSync } from "node:fs";
import { PLAIN_EXPORTS, recordedBackend } from "../cli/stack/envFile.ts";
import { configuredProject, findProject } from "../cli/stack/projectFiles.ts";
import { readText } from "../cli/stack/textFile.ts";

function backendOf(stack: string): string {
  const files = findProject();
  const project = files && configuredProject(files, stack);
  const envFile = `Pulumi.${stack}.env`;
  if (!project) throw new Error(`Pulumi.${stack}.yaml is missing, cannot be read, or has no gcp:project`);
  if (!existsSync(files.envFile(stack))) throw new Error(`${envFile} is missing`);
  // A file that was copied from another stack names that stack's bucket.
  const backend = recordedBackend(readText(files.envFile(stack)), project);
  if (backend === undefined)
    throw new Error(`${envFile} must export PULUMI_BACKEND_URL, and PROJECT=${project} as in gcp:project`);
  // The value is not shown, because another backend's URL can contain a password.
  if (!/^gs:\/\/\S+$/.test(backend)) throw new Error(`PULUMI_BACKEND_URL in ${envFile} must be a gs:// URL`);
  return backend;
}

const [stack = ""] = process.argv.slice(2);
try {
  console.log(`PULUMI_BACKEND_URL=${backendOf(stack)}`);
} catch (error) {
  const { message } = error as Error;
  const layout = message.includes("must export") ? `${PLAIN_EXPORTS}. ` : "";
  const fix = `${layout}Run init --github for ${stack}, and merge the stack's files. See docs/operate/github-actions.md#set-it-up-once`;
  console.error(`::error::${message}, so this job did not log in. ${fix}`);
  process.exitCode = 1;
}
