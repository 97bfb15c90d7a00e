import { record } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { pulumiCommand, type Target } from "../../core/toolCommand.ts";
import { deploy, type Finding } from "../health/finding.ts";
import { type Check, checksWhere } from "./checkTable.ts";
import { cloudFix } from "./cloudFixes.ts";
import { traitsOf } from "./cloudTraits.ts";
import type { ReadResource } from "./computeApi.ts";
import { apiPathOf, COMPUTE_KINDS, type ComputeKind } from "./computeKinds.ts";
import { consoleFindings } from "./console.ts";
import { compareInputs, describeValue } from "./differences.ts";
import { imageFindings, imagesOf } from "./image.ts";
import { metadataDifferences } from "./metadata.ts";

/** The changes that were made in Google Cloud outside Pulumi. */
export interface CloudResult {
  readonly differences: readonly Finding[];
  /** The checks that could not run, each with the reason. */
  readonly unchecked: Readonly<Record<string, string>>;
  /** What is worth knowing, but is not drift. */
  readonly notes?: readonly string[];
}

const VM_TYPE = "gcp:compute:Instance";

/** Compares the inputs that the state records for the cluster's Compute resources with Google's answers. */
export async function checkCloud(
  state: readonly StateResource[],
  read: ReadResource,
  target: Target = {},
): Promise<CloudResult> {
  // A plain `pulumi up` compares the settings with its state, and would not notice any of these changes.
  const refresh = pulumiCommand("up --refresh", target);
  const resources = state.filter(
    ({ type, urn, isExternal }) => type.startsWith("gcp:") && urn.includes(":EtcdCluster$") && !isExternal,
  );
  const vms = resources.filter(({ type }) => type === VM_TYPE);
  const compared = await Promise.all([
    ...Object.entries(COMPUTE_KINDS).flatMap(([type, kind]) =>
      resources
        .filter((one) => one.type === type)
        .map((resource) => checkResource(resource, kind, read, refresh)),
    ),
    ...imagesOf(vms).map((image) => resultOf("whether the image exists", imageFindings(image, read))),
    resultOf("whether the VMs' consoles can be read", consoleFindings(vms, read)),
  ]);
  return {
    differences: compared.flatMap(({ differences }) => differences),
    unchecked: Object.assign(notCompared(resources), ...compared.map(({ unchecked }) => unchecked)),
  };
}

/** The rows for which the stack has no resource, and the resources for which there is no row. */
function notCompared(resources: readonly StateResource[]): Record<string, string> {
  const compared = resources.flatMap(({ type }) => checksOf(type));
  const empty = checksWhere(
    ({ by, onlyWith }, check) => by === "cloud" && !onlyWith && !compared.includes(check),
  );
  const others = resources.filter(({ type }) => !COMPUTE_KINDS[type]).map(({ name }) => name);
  return {
    ...Object.fromEntries(empty.map((check) => [check, "the stack manages no such resources"])),
    ...(others.length > 0
      ? { IAM: `only Compute Engine resources are compared, not ${others.join(", ")}` }
      : {}),
  };
}

/** Reports the question as not checked if the search for findings fails. */
function resultOf(question: string, findings: Promise<Finding[]>): Promise<CloudResult> {
  return findings.then(
    (differences) => ({ differences, unchecked: {} }),
    ({ message }: Error) => ({ differences: [], unchecked: { [question]: message } }),
  );
}

function checksOf(type: string): Check[] {
  const kind = COMPUTE_KINDS[type];
  if (!kind) return [];
  return type === VM_TYPE ? [kind.check, "metadata"] : [kind.check];
}

async function checkResource(
  resource: StateResource,
  kind: ComputeKind,
  read: ReadResource,
  refresh: string,
): Promise<CloudResult> {
  const subject = `${kind.noun} ${resource.inputs.name}`;
  const checks = checksOf(resource.type);
  const member = controllerOf(resource);

  let live: Readonly<Record<string, unknown>> | undefined;
  try {
    live = await readLive(resource, kind, read);
  } catch (error) {
    return {
      differences: [],
      unchecked: Object.fromEntries(checks.map((check) => [check, (error as Error).message])),
    };
  }
  if (!live) {
    const deleted: Finding = {
      id: "cloud-resource-deleted",
      member,
      row: [kind.check, subject, "exists"],
      problem: "deleted",
      traits: traitsOf(resource),
      ...deploy(refresh),
    };
    return { differences: [deleted], unchecked: {} };
  }

  // The other inputs that are left out here tell the provider what to do, and are not properties of the resource.
  const { metadata, project, allowStoppingForUpdate, desiredStatus, deletionPolicy, ...inputs } =
    kind.declared?.(resource) ?? resource.inputs;
  const { differences, unanswered } = compareInputs(inputs, live, kind.unset);
  const fix = cloudFix(resource, differences, refresh);
  const ofMetadata = checks.includes("metadata")
    ? metadataDifferences(subject, metadata, live.metadata, refresh)
    : [];
  return {
    differences: [
      ...differences.map(
        ({ path, declared, found }): Finding => ({
          id: "cloud-property-differs",
          member,
          row: [kind.check, `${subject} (${path})`, describeValue(declared)],
          problem: describeValue(found),
          traits: traitsOf(resource, path),
          ...fix,
        }),
      ),
      ...ofMetadata.map((difference) => ({ ...difference, member })),
    ],
    unchecked: unanswered.length > 0 ? { [subject]: `Google's answer has no ${unanswered.join(", ")}` } : {},
  };
}

async function readLive(
  resource: StateResource,
  kind: ComputeKind,
  read: ReadResource,
): Promise<Readonly<Record<string, unknown>> | undefined> {
  const answer = await read(apiPathOf(resource));
  if (answer === undefined) return undefined;
  return kind.live ? kind.live(record(answer), resource, read) : record(answer);
}

/** A controller's resources are named after it, such as `controller-0-data`. */
function controllerOf({ urn, name }: StateResource): string | undefined {
  return urn.includes(":ControllerVm$") ? /^.*controller-\d+/.exec(name)?.[0] : undefined;
}
