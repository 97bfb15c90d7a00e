import { type Member, parseMemberList } from "../../core/contract/memberList.ts";
import { type Target, toolCommand } from "../../core/toolCommand.ts";
import type { Evidence } from "../health/evidence.ts";
import type { Finding } from "../health/finding.ts";
import { runPhases, SEE_TROUBLESHOOTING } from "./checks.ts";
import type { DeclaredCluster, DeclaredMember } from "./declared.ts";

/** Compares the member list that one member reports with the declared list. */
export function memberDifferences(cluster: DeclaredCluster, list: string, evidence: Evidence): Finding[] {
  const failed = (declared: string, problem: string, advice: string): Finding[] => [
    { id: "check-failed", row: ["member list", "member list", declared], problem, advice },
  ];
  if (list === "") return failed("an answer", "no answer", SEE_TROUBLESHOOTING);
  let live: readonly Member[];
  try {
    live = parseMemberList(list);
  } catch (error) {
    return failed(
      "a valid response",
      (error as Error).message,
      "see MEMBER_LIST_INVALID in docs/operate/error-codes.md",
    );
  }
  const declared = declaredMembers(cluster);
  if (lines(declared) === lines(live)) return [];
  const difference = {
    id: "member-list-differs",
    row: ["member list", "member list", lines(declared)],
    problem: lines(live),
  } as const;
  const command = peerUrlFixes(declared, live, evidence.target);
  if (command) return [{ ...difference, advice: "", command, traits: ["fixed-by-hand"] }];
  // Every member reports the same list, so the fix is for the member whose entry is wrong, and not for the reporter.
  const changed = declared.filter((member) => !live.some((each) => lines([each]) === lines([member])));
  const owner = cluster.members.find(({ controller }) => changed.some(({ name }) => name === controller));
  const hasStranger = live.some(
    (each) => !ownerOf(each, cluster) && !declared.some(({ id }) => id === each.id),
  );
  const fix = runPhases(owner?.install ?? cluster.membership, evidence);
  return [{ ...difference, ...fix, subject: owner?.controller, traits: hasStranger ? [] : ["left-by-run"] }];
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
