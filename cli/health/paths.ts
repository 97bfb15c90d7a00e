// Whether the members can reach each other. A member's own health check uses loopback, and cannot tell.

import { toolCommand } from "../../core/toolCommand.ts";
import { namesOf, type Reached, type Surveyed, serving } from "../members/survey.ts";
import { checkOf, type Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { lockHolderOf } from "./service.ts";

/** The check's name, in `verify`'s table and in what was not checked. */
export const PATHS = "network paths";

const PORTS = [
  ["client", 2379],
  ["peer", 2380],
] as const;

interface Path {
  readonly from: Reached;
  readonly to: Reached;
  readonly port: number;
  readonly isOpen: boolean | null;
}

/** Leaves out members that are down or joining, which have findings of their own, and one that is being restarted. */
export function probedMembers(members: readonly Surveyed[]): Reached[] {
  const restarting = lockHolderOf(members)?.split("/") ?? [];
  return serving(members).filter(
    ({ controller, status }) => status.role !== "learner" && !restarting.includes(controller.name),
  );
}

function pathsBetween(members: readonly Surveyed[]): Path[] {
  const ends = probedMembers(members);
  const pathsOf = (from: Reached, to: Reached) =>
    PORTS.map(([kind, port]) => ({
      from,
      to,
      port,
      isOpen: from.status.reaches?.[to.controller.name]?.[kind] ?? null,
    }));
  return ends.flatMap((from) => ends.flatMap((to) => (to === from ? [] : pathsOf(from, to))));
}

export function hasBlockedPath(members: readonly Surveyed[]): boolean {
  return pathsBetween(members).some(({ isOpen }) => isOpen === false);
}

export function areAllPathsOpen(members: readonly Surveyed[]): boolean {
  return pathsBetween(members).every(({ isOpen }) => isOpen);
}

/** A path is open if either survey got through, and blocked only if both found it so. */
export function withConfirmedPaths(member: Surveyed, earlier: Surveyed | undefined): Surveyed {
  if (!member.status?.reaches) return member;
  const confirmed = (now: boolean | null, before?: boolean | null) =>
    now || before || (now === before ? now : null);
  const entries = Object.entries(member.status.reaches).map(([name, { client, peer }]) => {
    const before = earlier?.status?.reaches?.[name];
    return [name, { client: confirmed(client, before?.client), peer: confirmed(peer, before?.peer) }];
  });
  return { ...member, status: { ...member.status, reaches: Object.fromEntries(entries) } };
}

/** The stop rule only knows of a cut once etcd has noticed it, which can take minutes. New connections show it at once. */
export function requireQuorumWithout(name: string, members: readonly Surveyed[]): void {
  if (!holdsQuorumTogether(name, members)) return;
  const problems = pathFindings({ members }).map(({ problem }) => problem);
  throw new Error(
    `${name} was not restarted:\nPEERS_DISCONNECTED: the other members would have no quorum. ${problems.join(" ")}\n` +
      "Open port 2380 between them, and run the command again: docs/operate/repairs.md#a-blocked-path",
  );
}

/** Whether no other member could lead a quorum without this one. remote/cluster/stop_rule.py asks etcd the same. */
function holdsQuorumTogether(name: string, members: readonly Surveyed[]): boolean {
  const blocked = pathsBetween(members).filter(({ port, isOpen }) => port === 2380 && isOpen === false);
  const isBlocked = (a: Surveyed, b: Surveyed) => blocked.some(({ from, to }) => from === a && to === b);
  const remaining = members.filter(({ controller }) => controller.name !== name);
  const votesFor = (a: Surveyed) => remaining.filter((b) => !isBlocked(a, b) || !isBlocked(b, a)).length;
  return members.length > 2 && remaining.every((member) => votesFor(member) <= members.length / 2);
}

export function uncheckedPaths(members: readonly Surveyed[]): Evidence["unchecked"] {
  return Object.fromEntries(
    pathsBetween(members)
      .filter(({ isOpen }) => isOpen === null)
      .map(({ from, to, port }) => [
        checkOf(PATHS, to.controller.name),
        `a request from ${from.controller.name} to port ${port} gave no result`,
      ]),
  );
}

/** Only `verify` looks at the firewall rules, so it comes next when connections fail. Undefined in `verify` itself. */
export function checkFirewall({
  target,
  isCloudCompared,
}: Partial<Pick<Evidence, "target" | "isCloudCompared">>): Omit<Fix, "advice"> | undefined {
  return isCloudCompared ? undefined : { command: toolCommand("verify", target), onlyLooks: true };
}

/** One finding for the ports that are blocked everywhere, and one for each member that other blocked paths share. */
export function pathFindings(evidence: Pick<Evidence, "members"> & Partial<Evidence>): Finding[] {
  const paths = pathsBetween(evidence.members);
  const blocked = paths.filter(({ isOpen }) => isOpen === false);
  const everywhere = blocked.filter(({ port }) =>
    paths.every((path) => path.port !== port || path.isOpen === false),
  );
  const finding = {
    id: "path-blocked",
    ...checkFirewall(evidence),
    advice:
      "Check the controllers' own firewalls, and the VPC's firewall rules and routes. Do not restart any member until the path is open: docs/operate/repairs.md#a-blocked-path",
    instead:
      "The cluster is split, so leave the path closed until you have saved the data of every part. Open it before you restore the cluster: docs/operate/repairs.md#a-split-cluster",
  } as const;
  const findings: Finding[] = [];
  if (everywhere.length > 0)
    findings.push({
      ...finding,
      problem: `No controller can connect to another member on ${portsOf(everywhere)}.`,
    });
  let unexplained = blocked.filter((path) => !everywhere.includes(path));
  while (unexplained.length > 0) {
    const suspect = mostInvolved(unexplained);
    const own = involving(suspect, unexplained);
    findings.push({ ...finding, member: suspect.controller.name, problem: describe(own) });
    unexplained = unexplained.filter((path) => !own.includes(path));
  }
  return findings;
}

function involving(member: Reached, paths: readonly Path[]): Path[] {
  return paths.filter(({ from, to }) => from === member || to === member);
}

/** In a tie, this prefers a destination, because most firewalls filter incoming connections. */
function mostInvolved(paths: readonly Path[]): Reached {
  const count = (member: Reached) => involving(member, paths).length;
  const ends = [...paths.map(({ to }) => to), ...paths.map(({ from }) => from)];
  return ends.reduce((best, member) => (count(member) > count(best) ? member : best));
}

/** Controllers that miss the same ports of the same member share a sentence. */
function describe(paths: readonly Path[]): string {
  const sources = new Map<string, Set<Reached>>();
  for (const { from, to } of paths) {
    const ports = portsOf(paths.filter((path) => path.from === from && path.to === to));
    const destination = `${to.controller.name} on ${ports}`;
    sources.set(destination, (sources.get(destination) ?? new Set<Reached>()).add(from));
  }
  return [...sources]
    .map(([destination, from]) => `${namesOf([...from])} cannot connect to ${destination}.`)
    .join(" ");
}

function portsOf(paths: readonly Path[]): string {
  const ports = [...new Set(paths.map(({ port }) => port))];
  return `${ports.length === 1 ? "port" : "ports"} ${ports.join(" and ")}`;
}
