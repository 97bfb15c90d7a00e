import { extname } from "node:path";
import type { CheckReport } from "../../client/requests.ts";
import { pulumiCommand, type Target, toolCommand } from "../../core/toolCommand.ts";
import type { FindingId } from "../health/catalogue.ts";
import { expiredOn } from "../health/certificates.ts";
import type { Evidence } from "../health/evidence.ts";
import { deploy, type Finding, type Fix, type Trait } from "../health/finding.ts";
import { isPending } from "../health/pendingPhases.ts";
import { hasQuorum } from "../health/service.ts";
import { unfinishedUpFindings } from "../health/unfinishedRun.ts";
import { namesOf, reached, serving } from "../members/survey.ts";
import type { Check } from "./checkTable.ts";
import type { DeclaredMember } from "./declared.ts";

export const SEE_TROUBLESHOOTING = "see docs/operate/troubleshooting.md";

/** The differences that a controller reports for one check. A check that it leaves out does not pass. */
export function nodeDifferences(
  check: Check,
  { differences }: CheckReport,
  member: DeclaredMember,
  evidence: Evidence,
): Finding[] {
  const reported = differences[check] ?? [["check-failed", check, "an answer", "none"]];
  const status = evidence.members.find(({ controller }) => controller.name === member.controller)?.status;
  return reported.map(([id, what, declared, found]): Finding => {
    const fix = fixOf(id, member, evidence.target) ?? fixAfterUnfinishedRun(check, id, member, evidence);
    const traits: Trait[] = [];
    // An unfinished run explains whatever its remaining phases set up. What needs a fix by hand may have stopped it.
    if (fix && id !== "check-failed") traits.push("fixed-by-hand");
    else if (isPending(member.controller, evidence.pendingPhases)) traits.push("left-by-run");
    // These are systemd's values for a running unit.
    if (id === "unit-state" && ["active", "running"].includes(declared)) traits.push("run-state");
    // Here `what` is a path. etcd starts without sshd's settings, and without the program's modules.
    if (id === "file-changed" && check !== "hardening" && extname(what) !== ".py")
      traits.push("read-at-start");
    if (id === "certificate-invalid" && status) traits.push(...expiredOn(status, evidence.now));
    return {
      id,
      member: member.controller,
      row: [check, what, declared || "none"],
      problem: found || "nothing",
      traits,
      ...(fix ?? runPhases(member.install, evidence)),
    };
  });
}

/** Chooses the fix here, not on the node: root on a controller could otherwise trick an operator into running a command. */
function fixOf(id: FindingId, { controller }: DeclaredMember, target: Target): Fix | undefined {
  switch (id) {
    case "unit-drop-in":
      return {
        advice:
          "on the controller, remove the drop-in and run `sudo systemctl daemon-reload`; `pulumi up` does not remove drop-ins",
      };
    // `install` restores the rules too, but only while root can still reach the metadata server.
    case "metadata-rule-missing":
      return {
        advice: "",
        command: toolCommand(`ssh ${controller} sudo systemctl restart etcd-node-metadata`, target),
      };
    case "marked-as-removed":
      return { advice: "before you upgrade to 3.6, see docs/operate/upgrade.md#members-marked-as-removed" };
    case "exited-as-removed":
      return {
        advice:
          "if the member was removed by hand, see docs/operate/member-down.md#the-member-has-no-data; after an upgrade, see docs/operate/upgrade.md#roll-back-a-failed-upgrade",
      };
    // No phase can fix this while the cause remains: a partition, or a frozen or starved machine.
    case "check-failed":
      return { advice: `run \`${toolCommand("status", target)}\`, and ${SEE_TROUBLESHOOTING}` };
    default:
      return undefined;
  }
}

/** Only `install` sets up the hardening and the data disk, and a run that has got past it does not repeat it. */
function fixAfterUnfinishedRun(
  check: Check,
  id: FindingId,
  { install }: DeclaredMember,
  { pendingPhases, target }: Evidence,
): Fix | undefined {
  const needsInstall = check === "hardening" || (check === "data disk" && id === "file-changed");
  const isPastInstall = pendingPhases.length > 0 && !pendingPhases.some((phase) => install.endsWith(phase));
  if (!needsInstall || !isPastInstall) return undefined;
  const replace = pulumiCommand(`up --replace '**::${install}'`, target);
  return { ...deploy(replace), advice: "Do this only once no other run is going." };
}

/** The usual fix: replacing a phase's Command runs that phase again, and every phase after it. */
export function runPhases(command: string, evidence: Evidence): Fix {
  // An `up` that stopped halfway leaves differences on every member, and has to finish before anything is replaced.
  const [unfinished] = unfinishedUpFindings(evidence);
  if (unfinished) return { advice: unfinished.advice, command: unfinished.command };
  const replace = pulumiCommand(`up --replace '**::${command}'`, evidence.target);
  return {
    ...deploy(replace),
    holdReason: hasQuorum(evidence) === false ? "the cluster has no quorum" : undefined,
  };
}

/** Names what differs in a split cluster. It goes by the confirmed survey, because an election can come between two answers. */
export function clusterDifferences({ members }: Evidence): Finding[] {
  const ids = reached(members).filter(({ status }) => status.clusterId !== null);
  const leaders = serving(members).filter(({ status }) => status.role === "leader");
  const advice = "see docs/operate/repairs.md#a-split-cluster";
  const findings: Finding[] = [];
  if (new Set(ids.map(({ status }) => status.clusterId)).size > 1) {
    const problem = ids.map(({ controller, status }) => `${controller.name}: ${status.clusterId}`).join(", ");
    findings.push({ id: "cluster-id-differs", problem, advice });
  }
  if (leaders.length > 1)
    findings.push({ id: "leader-differs", problem: `${namesOf(leaders)} are leaders`, advice });
  return findings;
}

/** Only the stack's outputs say when the API servers' certificates expire, so missing dates must not pass. */
export function missingExpiry(recordedExpiry: Readonly<Record<string, string>>): Finding[] {
  if (Object.keys(recordedExpiry).length > 0) return [];
  return [
    {
      id: "expiry-unknown",
      problem: "no dates to check",
      advice: "export the cluster's outputs(), and run `pulumi up` until it succeeds",
    },
  ];
}
