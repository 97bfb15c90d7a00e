// Runs that have not finished. The tool cannot tell one that is still going from one that has failed or was killed.

import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { lockHolderOf } from "./service.ts";

export const KILLED_RUN_GUIDE = "docs/operate/troubleshooting.md#recover-from-a-killed-run";

export function isStopLockHeldByUp({ members }: Evidence): boolean {
  return lockHolderOf(members)?.startsWith("pulumi-up/") === true;
}

/** The fix while another run holds the stop lock. That lock expires by itself, but Pulumi's lock on the stack does not. */
export function waitForRun(evidence: Evidence): Fix {
  const ifKilled = isStopLockHeldByUp(evidence)
    ? ` If it was killed, recover from that: ${KILLED_RUN_GUIDE}`
    : "";
  return {
    advice: `Wait for that run, and check again in a few minutes.${ifKilled}`,
    command: toolCommand("status", evidence.target),
    onlyLooks: true,
  };
}

export function unfinishedUpFindings(evidence: Evidence): Finding[] {
  const { pendingPhases, beingChanged, restore, target } = evidence;
  // That run is the restore's own, and the restore's finding says how to finish it.
  if (restore.stage === "onNewDisks") return [];
  // A run that fails ends its operations first.
  const isOpen = beingChanged.length > 0;
  if (pendingPhases.length === 0 && !isOpen) return [];
  const finding = {
    id: "up-unfinished",
    problem: isOpen
      ? `The last \`pulumi up\` is still running, or was killed. It has not finished changing ${beingChanged.join(", ")}.`
      : `The last \`pulumi up\` is still running, or has failed. Phases left: ${pendingPhases.join(", ")}.`,
  } as const;
  if (isStopLockHeldByUp(evidence)) return [{ ...finding, traits: ["run-open"], ...waitForRun(evidence) }];
  const ifEnded = isOpen
    ? `Only if it was killed, release its lock on the stack, and recover from that run's commit: ${KILLED_RUN_GUIDE}`
    : `Only if it has failed, fix the cause, and run \`${pulumiCommand("up", target)}\` from that run's commit: docs/operate/repairs.md#a-run-has-not-finished`;
  return [
    {
      ...finding,
      traits: isOpen ? ["run-open"] : [],
      advice: `First find out whether it is still running: ask your colleagues, and look at the workflow's runs. If it is, wait, and start no other run. ${ifEnded}`,
    },
  ];
}
