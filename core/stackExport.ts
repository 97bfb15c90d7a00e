import { findOutputs, type Outputs } from "./contract/findOutputs.ts";
import { at, record } from "./json.ts";
import { parseUrn } from "./urn.ts";

/** One resource in Pulumi's state, with its secrets decrypted. */
export interface StateResource {
  readonly urn: string;
  /** Such as `command:remote:Command`. */
  readonly type: string;
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
  readonly outputs: Readonly<Record<string, unknown>>;
  /** True if the program only reads it, as it does an existing subnet. */
  readonly isExternal?: boolean;
  /** True if a run is updating or deleting it, or was killed while it did. */
  readonly isBeingChanged?: boolean;
  /** When a run created it. */
  readonly created?: string;
  /** When a run or a refresh last changed its entry. */
  readonly modified?: string;
}

/** The parts of an exported state that can be read without its key. */
export interface Deployment {
  readonly resources: readonly unknown[];
  /** The URN of the stack's own resource. Undefined if the state has no resources. */
  readonly stackUrn: string | undefined;
  readonly secretsProvider: unknown;
  /** What a run has begun and not finished. */
  readonly pendingOperations: readonly unknown[];
}

/** The key by which Pulumi marks a secret. With `--show-secrets`, the value is next to it in `plaintext`, as JSON. */
const SECRET_KEY = "4dabf18193072939515e22adb298388d";

/**
 * Parses the output of `pulumi stack export --show-secrets`.
 *
 * @param cluster for a stack with several clusters, the name of the one to keep.
 * @throws Error if the text is not such an export. The message never quotes the input, which contains private keys.
 */
export function readStackExport(text: string, cluster?: string): StateResource[] {
  const { resources, pendingOperations } = deploymentIn(text);
  // Pulumi keeps a pending create through later runs, so only the other operations say anything about the last one.
  const beingChanged = pendingOperations
    .filter((operation) => at(operation, "type") !== "creating")
    .map((operation) => at(operation, "resource", "urn"));
  return withOneCluster(resources, cluster).flatMap((resource) => {
    const urn = at(resource, "urn");
    // Skip resources that are pending deletion, because they are no longer declared.
    if (typeof urn !== "string" || at(resource, "delete") === true) return [];
    const { type, name } = parseUrn(urn);
    const created = at(resource, "created");
    const modified = at(resource, "modified");
    return [
      {
        urn,
        type: type.replace(/^(\w+):(\w+)\/\w+:/, "$1:$2:"),
        name,
        inputs: record(plain(at(resource, "inputs"))),
        outputs: record(plain(at(resource, "outputs"))),
        ...(at(resource, "external") === true ? { isExternal: true } : {}),
        ...(beingChanged.includes(urn) ? { isBeingChanged: true } : {}),
        ...(typeof created === "string" ? { created } : {}),
        ...(typeof modified === "string" ? { modified } : {}),
      },
    ];
  });
}

/** Parses the output of `pulumi stack export`. @throws Error, which never quotes the input, if it is something else. */
export function deploymentIn(text: string): Deployment {
  const deployment = record(at(parse(text), "deployment"));
  const resources = deployment.resources ?? [];
  if (!Array.isArray(resources)) throw new Error("the stack export has no list deployment.resources");
  const stackUrn = resources
    .map((resource) => String(at(resource, "urn")))
    .find((urn) => parseUrn(urn).type === "pulumi:pulumi:Stack");
  const pendingOperations = Array.isArray(deployment.pending_operations) ? deployment.pending_operations : [];
  return { resources, stackUrn, secretsProvider: deployment.secrets_providers, pendingOperations };
}

/** The stack's own outputs in an export. One that is still encrypted is left out. */
export function stackOutputsIn(text: string): Outputs {
  const { resources, stackUrn } = deploymentIn(text);
  const stack = resources.find((resource) => at(resource, "urn") === stackUrn);
  const entries = Object.entries(record(at(stack, "outputs")));
  return Object.fromEntries(
    entries.flatMap(([name, value]) => {
      try {
        return [[name, plain(value)]];
      } catch {
        return [];
      }
    }),
  );
}

/** The outputs of the state's cluster, wherever the program exports them. Empty before the first successful `up`. */
export function clusterOutputs(state: readonly StateResource[]): Outputs {
  const ofType = (wanted: string) => state.find(({ type }) => type === wanted);
  const stack = ofType("pulumi:pulumi:Stack")?.outputs ?? {};
  return findOutputs(stack, ofType("etcd-on-gce:index:EtcdCluster")?.name) ?? {};
}

/** The names of the `EtcdCluster` components among an export's resources. */
export function clusterNamesIn(resources: readonly unknown[]): string[] {
  return resources.filter(isCluster).map(nameOf);
}

function isCluster(resource: unknown): boolean {
  return at(resource, "type") === "etcd-on-gce:index:EtcdCluster";
}

function nameOf(resource: unknown): string {
  return parseUrn(String(at(resource, "urn"))).name;
}

/** Drops the other clusters and everything below them, so that their members are not taken for this cluster's. */
export function withOneCluster(resources: readonly unknown[], wanted: string | undefined): unknown[] {
  const clusters = resources.filter(isCluster);
  const names = clusters.map(nameOf);
  if (wanted === undefined && clusters.length > 1)
    throw new Error(
      `the stack has ${clusters.length} clusters (${names.join(", ")}); choose one with --cluster`,
    );
  if (wanted !== undefined && !names.includes(wanted))
    throw new Error(`--cluster: got ${wanted}; the stack has ${names.join(", ") || "no cluster"}`);
  const others = clusters.filter((each) => wanted !== undefined && nameOf(each) !== wanted);
  const dropped = new Set(others.map((each) => at(each, "urn")));
  // The state lists every parent before its children.
  for (const resource of resources) if (dropped.has(at(resource, "parent"))) dropped.add(at(resource, "urn"));
  return resources.filter((resource) => !dropped.has(at(resource, "urn")));
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error("the stack export is not JSON");
  }
}

/** Replaces secrets with their values, recursively. */
function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  if (SECRET_KEY in value) {
    const plaintext = at(value, "plaintext");
    if (typeof plaintext !== "string")
      throw new Error("the stack export has encrypted values; export it with --show-secrets");
    return plain(parse(plaintext));
  }
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, plain(inner)]));
}
