import { isObject } from "../../core/json.ts";
import { pulumiCommand, type Target } from "../../core/toolCommand.ts";
import { parseUrn } from "../../core/urn.ts";
import { IF_A_RESOURCE_EXISTS } from "../clusterState.ts";
import { defineCommand } from "../command.ts";
import { pulumi } from "../pulumi.ts";
import { announceStack, exportEncrypted } from "../stack/index.ts";
import { out } from "../terminal.ts";

export const recover = defineCommand({
  name: "recover",
  summary: "repair the stack's state after a killed `pulumi up`",
  description: `Repairs the stack's state after \`pulumi up\` was killed. Resources that were being created may exist in Google Cloud without being in the state. This adds them, so that \`pulumi up --refresh\` keeps those that exist and creates the rest. It also puts back the stack's outputs and the record of the founders, which a failed \`pulumi up --replace '**'\` leaves empty.

Exit code: 0 done, 1 failed.`,
  failureCode: 1,
  flags: (line) => line,
  run(options) {
    out(runRecover(options));
    return 0;
  },
});

interface Resource {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  readonly inputs?: Readonly<Record<string, unknown>>;
  readonly outputs?: Readonly<Record<string, unknown>>;
  readonly dependencies?: readonly string[];
  readonly created?: string | undefined;
  readonly delete?: boolean;
  readonly pendingReplacement?: boolean;
  readonly refreshBeforeUpdate?: boolean;
}

interface Export {
  readonly deployment: {
    readonly resources?: readonly Resource[];
    readonly pending_operations?: readonly { readonly type: string; readonly resource: Resource }[];
  };
}

/**
 * Builds the provider's ID for each resource type. IDs are full paths, because a bare name could resolve in
 * another project.
 */
const IDS: Readonly<Record<string, (of: (input: string) => string) => string>> = {
  "gcp:compute/instance:Instance": (of) =>
    `projects/${of("project")}/zones/${of("zone")}/instances/${of("name")}`,
  "gcp:compute/disk:Disk": (of) => `projects/${of("project")}/zones/${of("zone")}/disks/${of("name")}`,
  "gcp:compute/address:Address": (of) =>
    `projects/${of("project")}/regions/${of("region")}/addresses/${of("name")}`,
  "gcp:compute/network:Network": (of) => `projects/${of("project")}/global/networks/${of("name")}`,
  "gcp:compute/subnetwork:Subnetwork": (of) =>
    `projects/${of("project")}/regions/${of("region")}/subnetworks/${of("name")}`,
  "gcp:compute/firewall:Firewall": (of) => `projects/${of("project")}/global/firewalls/${of("name")}`,
  "gcp:compute/router:Router": (of) =>
    `projects/${of("project")}/regions/${of("region")}/routers/${of("name")}`,
  "gcp:compute/routerNat:RouterNat": (of) => `${of("project")}/${of("region")}/${of("router")}/${of("name")}`,
  "gcp:serviceaccount/account:Account": (of) =>
    `projects/${of("project")}/serviceAccounts/${of("accountId")}@${of("project")}.iam.gserviceaccount.com`,
};

/**
 * Adds resources whose creation was interrupted to an exported state, puts back emptied records, and lists the URNs of
 * both. Undefined if there is nothing to repair.
 */
export function recovered(exported: string): { state: string; urns: string[] } | undefined {
  const stack = JSON.parse(exported) as Export;
  const { resources = [], pending_operations: pending = [] } = stack.deployment;
  const project = resources.findLast(({ type }) => type === "pulumi:providers:gcp")?.inputs?.project;
  const refilled = resources.map((resource) =>
    // In formats before fe73b562, a resource that this command added has no outputs until it is refreshed.
    IDS[resource.type] ? withOutputs(resource, project) : withReplacedContent(resource, resources),
  );
  const records = refilled.filter((resource, index) => resource !== resources[index]);
  if (pending.length === 0 && records.length === 0) return undefined;
  const created = pending.flatMap(({ type, resource }) => {
    const idOf = IDS[resource.type];
    if (type !== "creating" || !idOf) return [];
    const inputs = { project, ...resource.inputs };
    return [withOutputs({ ...resource, id: idOf((input) => text(inputs, input, resource.urn)) }, project)];
  });
  const state = created.reduce<readonly Resource[]>(withResource, refilled);
  // Other pending operations can be dropped: their resources keep their old state, and phases and keys leave nothing behind.
  const deployment = { ...stack.deployment, resources: state, pending_operations: [] };
  const urns = [...records, ...created].map(({ urn }) => urn);
  return { state: JSON.stringify({ ...stack, deployment }), urns };
}

/**
 * Gives a resource that has no outputs its inputs as outputs, until a refresh reads the real ones. Google's provider
 * knows nothing about secrets, so Pulumi encrypts a refreshed output only if the old one was a secret. With empty
 * outputs, a refresh would write a VM's private host key, which formats up to f8d4cd7d have in its metadata, to the
 * state in plaintext.
 */
function withOutputs(resource: Resource, project: unknown): Resource {
  const { inputs, outputs = {} } = resource;
  if (Object.keys(outputs).length > 0) return resource;
  // Without the flag, an `up` that lacks `--refresh` would take these for the real outputs. The refresh clears it.
  return { ...resource, outputs: { project, ...inputs }, refreshBeforeUpdate: true };
}

/**
 * `--replace '**'` also replaces the stack itself and the record of the founders, before the program can refuse. The
 * replacements are empty, so the cluster looks unknown to the state. The old entries are still there, marked for
 * deletion.
 */
function withReplacedContent(resource: Resource, all: readonly Resource[]): Resource {
  if (resource.delete || !isEmptyRecord(resource)) return resource;
  const old = all.find((other) => other.urn === resource.urn && other.delete && !isEmptyRecord(other));
  if (!old) return resource;
  // With the replacement's date, `restore latest` would conclude that the cluster started over at that time.
  return { ...resource, inputs: old.inputs ?? {}, outputs: old.outputs ?? {}, created: old.created };
}

function isEmptyRecord({ type, outputs = {} }: Resource): boolean {
  if (type === "pulumi:pulumi:Stack") return Object.keys(outputs).length === 0;
  return type === "pulumi:index:Stash" && Array.isArray(outputs.output) && outputs.output.length === 0;
}

/**
 * Inserts the resource where the one it replaces was, or at the end. Dependencies on later resources are dropped
 * until the next run.
 */
function withResource(resources: readonly Resource[], created: Resource): Resource[] {
  const replaced = resources.findIndex(
    ({ urn, pendingReplacement }) => urn === created.urn && pendingReplacement,
  );
  const at = replaced < 0 ? resources.length : replaced;
  const before = resources.slice(0, at);
  const known = new Set(before.map(({ urn }) => urn));
  const { dependencies = [] } = created;
  const placed = {
    ...created,
    dependencies: dependencies.filter((urn) => known.has(urn)),
    propertyDependencies: {},
  };
  return [...before, placed, ...resources.slice(at + 1)];
}

function text(inputs: Readonly<Record<string, unknown>>, name: string, urn: string): string {
  const value = inputs[name];
  if (typeof value === "string") return value;
  throw new Error(
    `${urn}: its ${name} is ${isObject(value) ? "a secret or a map" : typeof value}, not a string`,
  );
}

/** Repairs the state and returns a message for the user. @throws Error if the state cannot be read or written. */
export function runRecover(target: Target): string {
  const exported = exportEncrypted(target);
  // The repair covers all of the stack's clusters.
  announceStack(exported, { ...target, cluster: undefined });
  const found = recovered(exported);
  // A killed restore also ends here, and a plain `pulumi up` would leave it unfinished.
  const next = `If a restore was killed, repeat that command. Otherwise run \`${pulumiCommand("up --refresh", target)}\`, with any other flags that the killed run had.`;
  if (!found) return `The state has no pending operations.\n${next}\n${IF_A_RESOURCE_EXISTS}\n`;
  // `stack import` fails while another run holds the stack's lock.
  pulumi(target, ["stack", "import"], found.state);
  const list = found.urns.map((urn) => `  ${parseUrn(urn).name}\n`).join("");
  return `Repaired in the state:\n${list || "  nothing\n"}${next}\n`;
}
