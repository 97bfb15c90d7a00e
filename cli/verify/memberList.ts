import { type Member, parseMemberList } from "../../core/contract/memberList";
import { type Target, toolCommand } from "../../core/toolCommand";
import { type Difference, SEE_TROUBLESHOOTING } from "./checks";
import type { DeclaredCluster } from "./declared";

/** Compares the member list that one member reports with the declared list. */
export function memberDifferences(cluster: DeclaredCluster, list: string, target: Target): Difference[] {
  const what = "member list";
  if (list === "")
    return [
      { id: "check-failed", what, declared: "an answer", found: "no answer", fix: SEE_TROUBLESHOOTING },
    ];
  const declared = declaredMembers(cluster);
  const live = parseMemberList(list);
  const fix = peerUrlFixes(declared, live, target);
  const difference: Difference = {
    id: "member-list-differs",
    what,
    declared: lines(declared),
    found: lines(live),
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
function peerUrlFixes(declared: readonly Member[], live: readonly Member[], target: Target): string {
  return declared
    .filter(({ id, peerUrls }) => live.some((m) => m.id === id && `${m.peerUrls}` !== `${peerUrls}`))
    .map(({ id, peerUrls }) => toolCommand(`etcdctl member update ${id} --peer-urls=${peerUrls}`, target))
    .join(" && ");
}

function lines(members: readonly Member[]): string {
  return members
    .map((m) => `${m.id} ${m.name || "unstarted"} ${m.peerUrls.join(",")}${m.isLearner ? " (learner)" : ""}`)
    .sort()
    .join("; ");
}
