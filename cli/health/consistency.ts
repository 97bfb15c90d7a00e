// Whether the members have the same data. A member that has lost writes still passes every health check.

import type { DataHash } from "../../client/requests.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { countMembers, isMajority } from "../members/membership.ts";
import { namesOf, type Reached, type Surveyed, serving } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";
import { archiveAndRejoin } from "./memberData.ts";
import { isSplit } from "./split.ts";

/** The check's name, in `verify`'s table and in what was not checked. */
export const SAME_DATA = "same data";

const DOCS = "docs/operate/repairs.md#the-members-data-differs";
const FINDING = { id: "data-differs" } as const;

type Comparison = "same" | "different" | "unknown";

export function compareHashes(a: DataHash | undefined, b: DataHash | undefined): Comparison {
  if (!a || !b || a.revision !== b.revision || a.compactRevision !== b.compactRevision) return "unknown";
  return a.hash === b.hash ? "same" : "different";
}

/** Undefined if the two revisions could not be compared. */
export function isBehind({ status }: Reached, other: Reached): boolean | undefined {
  return status.isBehind?.[other.controller.name];
}

export function hasMemberBehind(members: readonly Surveyed[]): boolean {
  const healthy = serving(members);
  return healthy.some((member) => healthy.some((other) => isBehind(member, other)));
}

function compare(a: Reached, b: Reached, { hashes }: Evidence): Comparison {
  if (a === b) return "same";
  if (isBehind(a, b) || isBehind(b, a)) return "different";
  if (typeof hashes === "object") return compareHashes(hashes[a.controller.name], hashes[b.controller.name]);
  return isBehind(a, b) === false && isBehind(b, a) === false ? "same" : "unknown";
}

/** Names each member that differs from a majority that agrees. Without such a majority, no member is blamed. */
export function consistencyFindings(evidence: Evidence): Finding[] {
  const { members } = evidence;
  // The parts of a split cluster differ too, but a rejoin would discard one part's writes.
  if (isSplit(members)) return [];
  const healthy = serving(members);
  const those = (result: Comparison, member: Reached) =>
    healthy.filter((other) => compare(member, other, evidence) === result);
  const disputed = healthy.filter((member) => those("different", member).length > 0);
  if (disputed.length === 0) return [];
  const findings = disputed.flatMap((member) => {
    const others = those("different", member);
    const majority = others
      .map((other) => those("same", other).filter((each) => others.includes(each)))
      .find((group) => isMajority(group, evidence) && allAgree(group, evidence));
    return majority ? [differsFromMajority(member, majority, evidence)] : [];
  });
  if (findings.length > 0) return findings;
  return [
    {
      ...FINDING,
      problem: `The data differs between ${namesOf(disputed)}, and no majority is known to agree.`,
      traits: ["no-majority"],
      advice: `Any of them may have writes that the others lack. Save the data of each before you change anything: ${DOCS}`,
    },
  ];
}

function allAgree(group: readonly Reached[], evidence: Evidence): boolean {
  return group.every((a) => group.every((b) => compare(a, b, evidence) === "same"));
}

function differsFromMajority(member: Reached, majority: readonly Reached[], evidence: Evidence): Finding {
  const { name } = member.controller;
  const isAhead = majority.some((other) => isBehind(other, member));
  const lags = majority.some((other) => isBehind(member, other));
  const sign =
    isAhead || lags ? `its revision stays ${isAhead ? "ahead" : "behind"}` : "its hash is different";
  const finding = {
    ...FINDING,
    member: name,
    problem: `The data of ${name} differs from that of ${namesOf(majority)}: ${sign}.`,
  };
  if (!evidence.hashes)
    return {
      ...finding,
      advice: `Its clients and backups get different data. Compare the members' hashes before you repair it: ${DOCS}`,
      command: toolCommand("verify", evidence.target),
      onlyLooks: true,
    };
  if (isAhead)
    return {
      ...finding,
      advice: `It may have writes that the others lack. Save its data before it rejoins: ${DOCS}`,
    };
  if (!lags && majority.every(({ status }) => status.version !== member.status.version))
    return {
      ...finding,
      advice: `It also runs another version of etcd. Compare again once all members run the same one: ${DOCS}`,
    };
  if (majority.length < countMembers(evidence) - 1)
    return {
      ...finding,
      advice: `Let it rejoin only once every other running member is known to agree: ${DOCS}`,
    };
  return {
    ...finding,
    advice: `Move its data aside and let it rejoin. Do not rely on its backups: ${DOCS}`,
    command: archiveAndRejoin(name, evidence),
    takesDown: true,
    deploys: true,
    instead: `It has to rejoin afterwards. Do not rely on its backups: ${DOCS}`,
  };
}
