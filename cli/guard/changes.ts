import { exportedClusters } from "../../core/contract/findOutputs.ts";
import { isObject } from "../../core/json.ts";
import { parseUrn } from "../../core/urn.ts";
import type { PreviewStep, ResourceState } from "./preview.ts";

/** The overall operation on a resource, however many steps the engine needs for it. */
type ChangeOp = "same" | "create" | "update" | "replace" | "delete";

/** Everything that a preview says about one resource. */
export interface Change {
  readonly op: ChangeOp;
  readonly urn: string;
  readonly type: string;
  /** Logical name. */
  readonly name: string;
  /** For a VM, data disk or address, the controller that it belongs to, such as `controller-1`. */
  readonly member: string | undefined;
  readonly old: ResourceState | undefined;
  readonly new: ResourceState | undefined;
  /** The inputs for which the provider asks for a replacement. */
  readonly replaceReasons: readonly string[];
}

export const TYPES = {
  stack: "pulumi:pulumi:Stack",
  cluster: "etcd-on-gce:index:EtcdCluster",
  controller: "etcd-on-gce:index:ControllerVm",
  vm: "gcp:compute/instance:Instance",
  disk: "gcp:compute/disk:Disk",
  address: "gcp:compute/address:Address",
  network: "gcp:compute/network:Network",
  subnet: "gcp:compute/subnetwork:Subnetwork",
  firewall: "gcp:compute/firewall:Firewall",
  stash: "pulumi:index:Stash",
} as const;

/** Merges a preview's steps into one change per resource, in the preview's order. */
export function changesIn(steps: readonly PreviewStep[]): Change[] {
  // Deleting the leftover of an interrupted replacement is harmless, unless it is a disk.
  const isHarmless = ({ op, oldState, urn }: PreviewStep) =>
    op === "delete" && oldState?.delete === true && parseUrn(urn).type !== TYPES.disk;
  const byUrn = Map.groupBy(
    steps.filter((step) => !isHarmless(step)),
    ({ urn }) => urn,
  );
  return [...byUrn].map(([urn, own]) => {
    const { type, name } = parseUrn(urn);
    const belongsToMember =
      [TYPES.vm, TYPES.disk, TYPES.address].some((one) => one === type) && !isOutsideCluster(urn);
    return {
      op: overallOp(own.map(({ op }) => op)),
      urn,
      type,
      name,
      member: belongsToMember ? memberOf(name) : undefined,
      old: own.find(({ oldState }) => oldState)?.oldState,
      new: own.findLast(({ newState }) => newState)?.newState,
      replaceReasons: own.flatMap(({ replaceReasons }) => replaceReasons ?? []),
    };
  });
}

/** Returns the controller that a VM, data disk or address with this logical name belongs to, if any. */
export function memberOf(name: string): string | undefined {
  return /^((?:.*-)?controller-\d+)(-data|-address)?$/.exec(name)?.[1];
}

/** If this is the resource of components/resources/protection.ts, returns the name of its cluster. */
export function clusterProtectedBy(urn: string): string | undefined {
  if (!urn.includes(`${TYPES.cluster}$${TYPES.stash}::`)) return undefined;
  return /^(.*)-protection$/.exec(parseUrn(urn).name)?.[1];
}

/** Whether a team has added this resource to the program, beside its clusters or with one as its parent. */
export function isOutsideCluster(urn: string): boolean {
  const [, child] = urn.split(`${TYPES.cluster}$`);
  // The account is the cluster's only resource in Google Cloud that is not inside one of its components.
  return child === undefined || !/^(etcd-on-gce:|pulumi:|tls:|command:|gcp:serviceaccount\/)/.test(child);
}

/** What the last successful run has exported: the stack's outputs, and those of each cluster that is nested in them. */
export function recordedOutputs(changes: readonly Change[]): Readonly<Record<string, unknown>>[] {
  const stack = changes.find(({ type }) => type === TYPES.stack)?.old?.outputs ?? {};
  return [stack, ...exportedClusters(stack).map(({ outputs }) => outputs)];
}

/** The names of the members in a cluster's outputs. */
export function membersIn({ members }: Readonly<Record<string, unknown>>): string[] {
  return [members].flat().flatMap((one) => (isObject(one) ? [String(one.name)] : []));
}

function overallOp(ops: readonly string[]): ChangeOp {
  const has = (pattern: RegExp) => ops.some((op) => pattern.test(op));
  if (has(/^replace$|-replace(ment|d)$/)) return "replace";
  // A delete plus a create means that a refresh found the resource missing, or that a replacement was interrupted.
  if (has(/^(create|import)$/)) return "create";
  if (has(/^(delete|remove-pending-replace)$/)) return "delete";
  return has(/^update$/) ? "update" : "same";
}
