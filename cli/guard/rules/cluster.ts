import { findOutputs, type Outputs } from "../../../core/contract/findOutputs.ts";
import { record } from "../../../core/json.ts";
import { DISK_REPLACED } from "../../../core/plan/messages.ts";
import { type Change, clusterProtectedBy, membersIn, TYPES } from "../changes.ts";
import { type RuleInput, subjectOf, type Violation } from "../violation.ts";

/** Protects what the members depend on: their data, VMs, addresses, network, CA, and the list of founding members. */
export function clusterRules(input: RuleInput): Violation[] {
  const { stack, changes, members } = input;
  if (members.length === 0) return [];
  const removed = new Set(removedMembers(changes));
  const stays = (member: string) => !removed.has(member);
  // In a stack with several clusters, each has its own name prefix.
  const remaining = new Set(members.filter(stays).map(prefixOf));
  const destroyed = new Set(members.filter((member) => !remaining.has(prefixOf(member))));
  if (destroyed.size > 0 && !changes.some(({ type, op }) => type === TYPES.vm && op === "create"))
    return [
      {
        rule: "cluster-destroyed",
        subject: subjectOf(stack),
        reason: `all ${destroyed.size} members and their data disks would be deleted`,
        safeWay:
          "first save a snapshot outside the VMs, and make sure that no control plane uses the cluster",
      },
    ];
  const destructive = changes.filter(({ op }) => op === "replace" || op === "delete");
  const ifNeverDeployed = neverDeployedWords(input);
  return [
    ...destructive.flatMap((change) => networkAndAddresses(change, stays, ifNeverDeployed)),
    ...dataDisks(input, destructive, (member) => stays(member) || destroyed.has(member), ifNeverDeployed),
    ...founders(changes),
    ...swappedCas(changes),
  ];
}

const prefixOf = (member: string) => member.replace(/controller-\d+$/, "");

/** Returns a function that gives what the last successful run exported for a cluster. */
function lastOutputs(changes: readonly Change[]): (cluster: string) => Outputs {
  const stack = record(changes.find(({ type }) => type === TYPES.stack)?.old?.outputs);
  return (cluster) => findOutputs(stack, cluster) ?? stack;
}

function removedMembers(changes: readonly Change[]): string[] {
  const outputsOf = lastOutputs(changes);
  return changes.flatMap(({ urn, type, op, member, old }) => {
    if (op !== "delete") return [];
    if (type === TYPES.vm) return member ?? [];
    // The preview of removing a protected cluster fails at this resource, and has no steps for the VMs behind it.
    const cluster = clusterProtectedBy(urn);
    return cluster !== undefined && old?.inputs?.input === true ? membersIn(outputsOf(cluster)) : [];
  });
}

/**
 * The words for a part of a controller that only a failed run has added. They promise nothing about its data, because
 * it may have joined before that run failed. Undefined for any other controller.
 */
type IfNeverDeployed = (
  member: string,
  whatHappens: string,
) => Pick<Violation, "reason" | "safeWay"> | undefined;

function neverDeployedWords({ recordedMembers }: RuleInput): IfNeverDeployed {
  const [recorded, prefixes] = [new Set(recordedMembers), new Set(recordedMembers.map(prefixOf))];
  return (member, whatHappens) => {
    if (!prefixes.has(prefixOf(member)) || recorded.has(member)) return undefined;
    return {
      reason: `${member}'s ${whatHappens}. No successful run has made ${member} a member`,
      safeWay:
        "if you are reverting a failed attempt to add it, and `status` shows no data on it, allow this",
    };
  };
}

function networkAndAddresses(
  { type, op, name, member }: Change,
  stays: (member: string) => boolean,
  ifNeverDeployed: IfNeverDeployed,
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
      ...ifNeverDeployed(member, `reserved address would be ${verb}`),
    },
  ];
}

/** @param needsData whether a member's data must be kept. It need not be if the member is removed and others remain. */
function dataDisks(
  input: RuleInput,
  destructive: readonly Change[],
  needsData: (member: string) => boolean,
  ifNeverDeployed: IfNeverDeployed,
): Violation[] {
  const disks = destructive.filter(({ type }) => type === TYPES.disk);
  const accepted = new Set(
    input.program.changes
      .filter((line) => line.endsWith(DISK_REPLACED))
      .map((line) => /- (.+?): /.exec(line)?.[1]),
  );
  return disks.flatMap(({ op, member }) => {
    if (!member || (op === "replace" && accepted.has(member)) || !needsData(member)) return [];
    return [
      {
        rule: op === "replace" ? "data-disk-replaced" : "data-disk-deleted",
        subject: subjectOf(member),
        reason: `${member}'s etcd data would be deleted with its disk`,
        safeWay: "keep the disk in the program, under the same name",
        ...ifNeverDeployed(member, `data disk would be ${op}d`),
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
  const outputsOf = lastOutputs(changes);
  const inState = new Set(
    cas.filter(({ op }) => op !== "create").map((ca) => `${ca.cluster}/${ca.generation}`),
  );
  const existed = (cluster: string, generation: string) =>
    generation in record(outputsOf(cluster).certificateExpiry) || inState.has(`${cluster}/${generation}`);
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
