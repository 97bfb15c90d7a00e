import { at } from "../../core/json.ts";
import { printable } from "../../core/printable.ts";
import { deploymentIn, readStackExport, type StateResource, withOneCluster } from "../../core/stackExport.ts";
import type { Target } from "../../core/toolCommand.ts";
import { NO_PULUMI, pulumi } from "../pulumi.ts";
import { progress } from "../terminal.ts";
import { envFileOf } from "./environment.ts";
import { checkRelease } from "./olderCheckout.ts";
import { configuredProject, findProject } from "./projectFiles.ts";
import { keyWarning } from "./secretsKey.ts";
import { identifyStack } from "./stackName.ts";
import { CANNOT_DECRYPT, explainFailure } from "./wrongStack.ts";

// Every command reads the stack through this file, so this is where the tool decides whether it has the right one.

/** A value of the stack's configuration, or an empty string if it is not set. */
export function configValue(target: Target, key: string): string {
  const file = target.configFile ? ["--config-file", target.configFile] : [];
  try {
    return pulumi(target, ["config", "get", key, ...file]).trim();
  } catch (error) {
    if (/configuration key .* not found/.test((error as Error).message)) return "";
    throw error;
  }
}

/** The stack's whole state as JSON, with its secrets still encrypted. This needs no key. */
export function exportEncrypted(target: Target): string {
  return exportState(target);
}

/** The stack's whole state as JSON. It includes private keys, so it must stay in memory. */
export function exportStack(target: Target): string {
  try {
    return exportState(target, "--show-secrets");
  } catch (error) {
    const { message } = error as Error;
    // A state that has been moved to another key often cannot be decrypted here.
    const warning = CANNOT_DECRYPT.test(message) && keyWarning(exportEncrypted(target), target);
    throw warning ? new Error(`${warning}\n${message}`) : error;
  }
}

/** The stack's resources, without those of any cluster other than the target's. */
export function openStack(target: Target): StateResource[] {
  return readStackExport(exportStack(target), target.cluster);
}

/** Like {@link openStack}, and tells the user which stack it is. */
export function openAndAnnounce(target: Target): StateResource[] {
  const exported = exportStack(target);
  announceStack(exported, target);
  return readStackExport(exported, target.cluster);
}

/** Names the stack and its Google Cloud project on stderr, because every stack has a `controller-0`. */
export function announceStack(exported: string, target: Target): void {
  const { resources, stackUrn } = deploymentIn(exported);
  const { stack } = identifyStack(stackUrn, target);
  const own = target.cluster ? withOneCluster(resources, target.cluster) : resources;
  const project = projectsIn(own).join(" and ") || projectInFile(stack, target) || "unknown";
  const cluster = target.cluster ? `, cluster ${target.cluster}` : "";
  const note = own.some(isInGoogleCloud) ? "" : " (it has no cluster in this backend)";
  progress(printable(`Stack ${stack}${cluster}, Google Cloud project ${project}${note}`));
}

function exportState(target: Target, ...flags: string[]): string {
  let exported: string;
  try {
    exported = pulumi(target, ["stack", "export", ...flags]);
  } catch (error) {
    const { message } = error as Error;
    throw message === NO_PULUMI ? error : new Error(explainFailure(target, message));
  }
  requireOwnBackend(exported, target);
  checkRelease(exported);
  return exported;
}

/**
 * In a shell with the wrong env file, Pulumi offers to create the stack, and then selects it. Without `--stack`, that empty
 * namesake opens without an error.
 */
function requireOwnBackend(exported: string, target: Target): void {
  const { resources, stackUrn } = deploymentIn(exported);
  if (target.stack || resources.some(isInGoogleCloud)) return;
  const { stack } = identifyStack(stackUrn, target);
  const own = envFileOf({ ...target, stack })?.backend;
  if (own !== undefined && own !== (process.env.PULUMI_BACKEND_URL ?? ""))
    throw new Error(
      `the selected stack ${stack} has no cluster, and is in another backend than Pulumi.${stack}.env names. Add --stack ${stack}`,
    );
}

function isInGoogleCloud(resource: unknown): boolean {
  return String(at(resource, "type")).startsWith("gcp:");
}

/** Only the controllers' VMs and disks count, because a Shared VPC's resources are in another project. */
function projectsIn(resources: readonly unknown[]): string[] {
  const projects = resources
    .filter((resource) => /:ControllerVm\$gcp:compute\/(instance|disk):/.test(String(at(resource, "urn"))))
    .map((resource) => at(resource, "outputs", "project"));
  return [...new Set(projects.filter((project) => typeof project === "string"))];
}

function projectInFile(stack: string, { cwd }: Target): string | undefined {
  const project = findProject(cwd);
  return project && configuredProject(project, stack);
}
