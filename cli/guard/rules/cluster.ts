import { findOutputs, type Outputs } from "../../../core/contract/findOutputs";
import { record } from "../../../core/json";
import { DISK_REPLACED } from "../../../core/plan/messages";
import { type Change, clusterProtectedBy, membersIn, TYPES } from "../changes";
import { type RuleInput, subjectOf, type Violation } from "../violation";

/** Protects what the members depend on: their data, VMs, addresses, network, CA, and the list of founding members. */
export function clusterRules(input: RuleInput): Violation[] {
  const { stack, changes, members } = input;
  if (members.length === 0) return [];
  const removed = new Set(removedMembers(changes));
  const stays = (member: string) => !removed.has(member);
  // In a stack with several clusters, each has its own name prefix.
  const remaining = new Set(members.filter(stays).map(prefixOf));
  const destroyed = members.filter((member) => !remaining.has(prefixOf(member)));
  if (destroyed.length > 0 && !changes.some(({ type, op }) => type === TYPES.vm && op === "create"))
    return [
      {
        rule: "cluster-destroyed",
        subject: subjectOf(stack),
        reason: `all ${destroyed.length} members and their data disks would be deleted`,
        safeWay:
          "first save a snapshot outside the VMs, and make sure that no control plane uses the cluster",
      },
    ];
  const destructive = changes.filter(({ op }) => op === "replace" || op === "delete");
  return [
    ...destructive.flatMap((change) => networkAndAddresses(input, change, stays)),
    ...dataDisks(input, destructive, (member) => stays(member) || destroyed.includes(member)),
    ...founders(changes),
    ...swappedCas(changes),
  ];
}

const prefixOf = (member: string) => member.replace(/controller-\d+$/, "");

/** What the last successful run exported for a cluster. */
function outputsOf(cluster: string, changes: readonly Change[]): Outputs {
  const stack = record(changes.find(({ type }) => type === TYPES.stack)?.old?.outputs);
  return findOutputs(stack, cluster) ?? stack;
}

function removedMembers(changes: readonly Change[]): string[] {
  return changes.flatMap(({ urn, type, op, member, old }) => {
    if (op !== "delete") return [];
    if (type === TYPES.vm) return member ?? [];
    // The preview of removing a protected cluster fails at this resource, and has no steps for the VMs behind it.
    const cluster = clusterProtectedBy(urn);
    return cluster !== undefined && old?.inputs?.input === true ? membersIn(outputsOf(cluster, changes)) : [];
  });
}

/**
 * The words for a part of a controller that only a failed run has added. They promise nothing about its data, because
 * it may have joined before that run failed. Undefined for any other controller.
 */
function ifNeverDeployed(
  { recordedMembers }: RuleInput,
  member: string,
  whatHappens: string,
): Pick<Violation, "reason" | "safeWay"> | undefined {
  const recorded = recordedMembers.filter((other) => prefixOf(other) === prefixOf(member));
  if (recorded.length === 0 || recorded.includes(member)) return undefined;
  return {
    reason: `${member}'s ${whatHappens}. No successful run has made ${member} a member`,
    safeWay: "if you are reverting a failed attempt to add it, and `status` shows no data on it, allow this",
  };
}

function networkAndAddresses(
  input: RuleInput,
  { type, op, name, member }: Change,
  stays: (member: string) => boolean,
): Violation[] {
  const verb = `${op}d`;
  if (type === TYPES.network || type === TYPES.subnet) {
    const what = type === TYPES.network ? "network" : "subnet";
    return [
      {
        rule: "network-replaced",
        subject: subjectOf(name),
        reason: `the ${what} would be ${verb}, along with every VM in it`,
        safeWay: "keep it; to move to another network, create a new stack and restore a backup into it",
      },
    ];
  }
  if (type !== TYPES.address || !member || !stays(member)) return [];
  return [
    {
      rule: "address-replaced",
      subject: subjectOf(member),
      reason: `${member}'s reserved address would be ${verb}, but its certificate and the other members depend on that address`,
      safeWay: "keep the address",
      ...ifNeverDeployed(input, member, `reserved address would be ${verb}`),
    },
  ];
}

/** @param needsData whether a member's data must be kept. It need not be if the member is removed and others remain. */
function dataDisks(
  input: RuleInput,
  destructive: readonly Change[],
  needsData: (member: string) => boolean,
): Violation[] {
  const disks = destructive.filter(({ type }) => type === TYPES.disk);
  return disks.flatMap(({ op, member }) => {
    const isAccepted = input.program.changes.some(
      (line) => line.includes(`- ${member}: `) && line.endsWith(DISK_REPLACED) && op === "replace",
    );
    if (!member || isAccepted || !needsData(member)) return [];
    return [
      {
        rule: op === "replace" ? "data-disk-replaced" : "data-disk-deleted",
        subject: subjectOf(member),
        reason: `${member}'s etcd data would be deleted with its disk`,
        safeWay: "keep the disk in the program, under the same name",
        ...ifNeverDeployed(input, member, `data disk would be ${op}d`),
      },
    ];
  });
}

function founders(changes: readonly Change[]): Violation[] {
  const changed = changes.filter(
    ({ type, name, op }) => type === TYPES.stash && /-founders$/.test(name) && op !== "same",
  );
  return changed.map(({ name }) => ({
    rule: "founders-changed",
    subject: subjectOf(name),
    reason:
      "the record of the members that created the cluster would change, so a member with an empty disk could create a second cluster",
    safeWay:
      "leave the resource and its name as they are; to rename it, use `aliases`, and if it is missing from the state, import it",
  }));
}

/** Finds CA generations whose key or certificate is recreated under the same number. */
function swappedCas(changes: readonly Change[]): Violation[] {
  const cas = changes.flatMap(({ type, name, op }) => {
    const [, cluster = "", generation] = /^(.*)-pki-(ca-\d+)(?:-key)?$/.exec(name) ?? [];
    return type.startsWith("tls:") && generation ? [{ cluster, generation, op }] : [];
  });
  const existed = (cluster: string, generation: string) =>
    generation in record(outputsOf(cluster, changes).certificateExpiry) ||
    cas.some((ca) => ca.cluster === cluster && ca.generation === generation && ca.op !== "create");
  const swapped = cas.filter(
    ({ cluster, generation, op }) => op === "replace" || (op === "create" && existed(cluster, generation)),
  );
  return [...new Set(swapped.map(({ generation }) => generation))].map((generation) => ({
    rule: "ca-swapped",
    subject: generation,
    reason: `${generation} would be recreated with the same number, so restarted members and the remaining members would no longer trust each other`,
    safeWay: "keep this CA, and rotate to one with a new number: docs/operate/certificates.md",
  }));
}
