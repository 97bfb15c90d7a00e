import { type Member, parseMemberList } from "../../core/contract/memberList";
import type { Difference } from "./checks";
import type { DeclaredCluster } from "./declared";

/** Compares the member list that one member reports with the declared list. */
export function memberDifferences(cluster: DeclaredCluster, list: string): Difference[] {
  const declared = declaredMembers(cluster);
  const live = list === "" ? [] : parseMemberList(list);
  const fix = list === "" ? "see docs/operate/troubleshooting.md" : peerUrlFixes(declared, live);
  const difference: Difference = {
    id: "member-list-differs",
    what: "member list",
    declared: lines(declared),
    found: lines(live) || "no answer",
  };
  return difference.declared === difference.found ? [] : [{ ...difference, ...(fix ? { fix } : {}) }];
}

/** Returns the last `up`'s list with the declared names, because a member may have renamed itself before that run. */
function declaredMembers({ memberList, members }: DeclaredCluster): readonly Member[] {
  return memberList.map((member) => {
    const own = members.find(({ ip }) => member.peerUrls.includes(`https://${ip}:2380`));
    return own ? { ...member, name: own.controller } : member;
  });
}

/** Returns the commands that restore the declared peer URLs. No phase does this itself. */
function peerUrlFixes(declared: readonly Member[], live: readonly Member[]): string {
  return declared
    .filter(({ id, peerUrls }) => live.some((m) => m.id === id && `${m.peerUrls}` !== `${peerUrls}`))
    .map(({ id, peerUrls }) => `run \`etcdctl member update ${id} --peer-urls=${peerUrls}\` on a controller`)
    .join("; ");
}

function lines(members: readonly Member[]): string {
  return members
    .map((m) => `${m.id} ${m.name || "unstarted"} ${m.peerUrls.join(",")}${m.isLearner ? " (learner)" : ""}`)
    .sort()
    .join("; ");
}
