// Whether the members still form one cluster. Each part of a split cluster looks healthy by itself.

import { isDeepStrictEqual } from "node:util";
import { toolCommand } from "../../core/toolCommand.ts";
import { type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";

/**
 * The cluster ID alone is not enough, because `etcd --force-new-cluster` keeps it. Leaders and member lists count only
 * on healthy members: one that is cut off from the others still reports what it last knew.
 */
export function isSplit(members: readonly Surveyed[]): boolean {
  const healthy = serving(members).map(({ status }) => status);
  return (
    disagree(reached(members).map(({ status }) => status.clusterId)) ||
    disagree(healthy.map(({ memberIds }) => memberIds)) ||
    healthy.filter(({ role }) => role === "leader").length > 1
  );
}

function disagree(answers: readonly unknown[]): boolean {
  const known = answers.filter((answer) => answer !== null);
  return known.some((answer) => !isDeepStrictEqual(answer, known[0]));
}

export function splitFindings({ members, target }: Evidence): Finding[] {
  if (!isSplit(members)) return [];
  const running = reached(members).filter(({ status }) => status.state !== "stopped");
  const showsIds = disagree(running.map(({ status }) => status.clusterId));
  const backups = oneOfEachPart(running).map(
    ({ controller: { name } }) => `\`${toolCommand(`backup --on ${name} --output ~/${name}.db`, target)}\``,
  );
  return [
    {
      id: "cluster-split",
      severity: "critical",
      problem: `The members have split into separate clusters: ${running.map((member) => describe(member, showsIds)).join("; ")}.`,
      advice: `Stop the API servers first. Each part may have writes that the others lack, so then save the data of every part, with ${backups.join(" and ")}. Change nothing else before that: docs/operate/repairs.md#a-split-cluster`,
    },
  ];
}

/** Every leader, and one member of each part that has none. */
function oneOfEachPart(running: readonly Reached[]): Reached[] {
  const partOf = ({ status }: Reached) => [status.clusterId, status.memberIds];
  const chosen = running.filter(({ status }) => status.role === "leader");
  for (const member of running)
    if (!chosen.some((other) => isDeepStrictEqual(partOf(other), partOf(member)))) chosen.push(member);
  return chosen;
}

/** How many of the controllers this one lists as members. */
function sizeOf({ status: { memberIds } }: Reached): number | null {
  return memberIds && Object.keys(memberIds).length;
}

function describe(member: Reached, showsId: boolean): string {
  const { role, clusterId } = member.status;
  const verb = role === "leader" ? "leads" : "is in";
  const id = showsId ? ` (ID ${clusterId ?? "?"})` : "";
  return `${member.controller.name} ${verb} a cluster of ${sizeOf(member) ?? "?"}${id}`;
}
