// Whether the members still form one cluster. Each part of a split cluster looks healthy by itself.

import { isDeepStrictEqual } from "node:util";
import { toolCommand } from "../../core/toolCommand";
import { type Reached, reached, type Surveyed, serving } from "../members/survey";
import type { Evidence } from "./evidence";
import type { Finding } from "./finding";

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
  // The smallest part is the one whose data is most likely to be discarded.
  const [smallest] = running.toSorted(
    (a, b) => (sizeOf(a) ?? members.length) - (sizeOf(b) ?? members.length),
  );
  const name = smallest?.controller.name;
  return [
    {
      id: "cluster-split",
      severity: "critical",
      problem: `The members belong to different clusters: ${running.map(describe).join("; ")}.`,
      advice:
        "Each part may have writes that the others lack. Stop the API servers, and save the data of every part before you change anything: docs/operate/repairs.md#a-split-cluster",
      command: name && toolCommand(`backup --on ${name} --output ~/${name}.db`, target),
    },
  ];
}

/** How many of the controllers this one lists as members. */
function sizeOf({ status: { memberIds } }: Reached): number | null {
  return memberIds && Object.keys(memberIds).length;
}

function describe(member: Reached): string {
  const { role, clusterId } = member.status;
  const verb = role === "leader" ? "leads" : "is in";
  return `${member.controller.name} ${verb} a cluster of ${sizeOf(member) ?? "?"} (ID ${clusterId ?? "?"})`;
}
