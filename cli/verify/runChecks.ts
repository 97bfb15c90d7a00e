import { createHash } from "node:crypto";
import type { Identity } from "../../client/controller.ts";
import type { CheckReport, InputOf } from "../../client/requests.ts";
import type { StackController } from "../members/stackController.ts";
import type { DeclaredMember } from "./declared.ts";

/** A controller's report, or the reason why there is none. */
export type Answer = { readonly report: CheckReport } | { readonly error: string };

/** Runs the checks on one controller. A failure is returned, not thrown. */
export async function runChecks(
  member: DeclaredMember,
  controllers: readonly StackController[],
): Promise<Answer> {
  const controller = controllers.find(({ name }) => name === member.controller) as StackController;
  try {
    return { report: await controller.ask("check", checkInput(member)) };
  } catch (error) {
    return { error: (error as Error).message };
  }
}

/** The member's own version and member list replace the cluster's, because they differ after an `up` that failed. */
export function checkInput(member: DeclaredMember): InputOf<"check"> & Identity {
  const { ca, cert } = member.certificates;
  const files = Object.entries({ ...member.files, "ca.pem": ca, "kubernetes.pem": cert });
  return {
    name: member.controller,
    version: member.version,
    members: member.initialCluster,
    instance: member.instanceId,
    sha256: member.sha256,
    files: Object.fromEntries(files.map(([name, content]) => [name, sha256(content)])),
  };
}

function sha256(content: string): string {
  return createHash("sha256").update(content).digest("hex");
}
