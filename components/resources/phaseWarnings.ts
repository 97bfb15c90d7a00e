import * as pulumi from "@pulumi/pulumi";
import { warningsIn } from "../../core/controller/warnings.ts";
import type { MemberNode } from "./memberNode.ts";
import type { PhaseCommand } from "./phaseCommand.ts";

/**
 * Repeats each phase's warnings as Pulumi warnings when it succeeds, because its own log then disappears from the
 * terminal. A phase that fails has its whole log in its error.
 */
export function showPhaseWarnings(
  members: readonly MemberNode[],
  membership: PhaseCommand,
  cluster: pulumi.Resource,
): void {
  if (pulumi.runtime.isDryRun()) return;
  const runBegan = new Date();
  const phases = members.flatMap((member) => [
    member.install,
    member.restore,
    member.bootstrap,
    member.convergeCommand,
  ]);
  for (const command of [...phases, membership])
    command?.stderr.apply((stderr) => {
      for (const warning of warningsIn(stderr ?? "", runBegan)) void pulumi.log.warn(warning, cluster);
    });
}
