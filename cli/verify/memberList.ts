import { type Member, parseMemberList } from "../../core/contract/memberList";
import { type Target, toolCommand } from "../../core/toolCommand";
import type { Evidence } from "../health/evidence";
import { type Difference, runPhases, SEE_TROUBLESHOOTING } from "./checks";
import type { DeclaredCluster, DeclaredMember } from "./declared";

/** Compares the member list that one member reports with the declared list. */
export function memberDifferences(cluster: DeclaredCluster, list: string, evidence: Evidence): Difference[] {
  const what = "member list";
  if (list === "")
    return [
      { id: "check-failed", what, declared: "an answer", found: "no answer", fix: SEE_TROUBLESHOOTING },
    ];
  const declared = declaredMembers(cluster);
  const live = parseMemberList(list);
  if (lines(declared) === lines(live)) return [];
  const difference = {
    id: "member-list-differs",
    what,
    declared: lines(declared),
    found: lines(live),
  } as const;
  const fix = peerUrlFixes(declared, live, evidence.target);
  if (fix) return [{ ...difference, fix, followsFrom: ["cluster-split"], mayCause: ["up-unfinished"] }];
  // Every member reports the same list, so the fix is for the member whose entry is wrong, and not for the reporter.
  const changed = declared.filter((member) => !live.some((each) => lines([each]) === lines([member])));
  const owner = cluster.members.find(({ controller }) => changed.some(({ name }) => name === controller));
  const hasStranger = live.some(
    (each) => !ownerOf(each, cluster) && !declared.some(({ id }) => id === each.id),
  );
  return [
    {
      ...difference,
      fix: runPhases(owner?.install ?? cluster.membership, evidence),
      followsFrom: hasStranger ? ["cluster-split"] : ["cluster-split", "up-unfinished"],
    },
  ];
}

function ownerOf({ peerUrls }: Member, { members }: DeclaredCluster): DeclaredMember | undefined {
  return members.find(({ ip }) => peerUrls.includes(`https://${ip}:2380`));
}

/** Returns the last `up`'s list with the declared names, because a member may have renamed itself before that run. */
function declaredMembers(cluster: DeclaredCluster): readonly Member[] {
  return cluster.memberList.map((member) => {
    const own = ownerOf(member, cluster);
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
