import { createHash } from "node:crypto";
import { programFiles } from "../../components/nodeFiles";
import { runOnNode } from "../../components/ssh/runOnNode";
import { renderNodeBundle } from "../../core/node/nodeBundle";
import { renderSentRun } from "../../core/node/phases";
import type { StateResource } from "../../core/stackExport";
import { accessOf } from "../ssh/access";
import type { DeclaredMember } from "./declared";
import type { Answer } from "./report";

const TIMEOUT_S = 90;

/** Runs the checks on one controller, connecting the way Pulumi does. A failure is returned, not thrown. */
export async function observe(
  member: DeclaredMember,
  state: readonly StateResource[],
  timeoutS = TIMEOUT_S,
): Promise<Answer> {
  try {
    const access = accessOf(state, member.controller);
    const { stdout, status } = await runOnNode(access, checkScript(member), timeoutS * 1000);
    return status === 0 ? { report: stdout } : { error: `the check exited with code ${status}` };
  } catch (error) {
    return { error: (error as Error).message };
  }
}

/** Exported for its test. */
export function checkScript(member: DeclaredMember): string {
  const { ca, cert } = member.certificates;
  const files = Object.entries({ ...member.files, "ca.pem": ca, "kubernetes.pem": cert });
  const document = {
    name: member.controller,
    version: member.version,
    members: member.initialCluster,
    instance: member.instanceId,
    sha256: member.sha256,
    bucket: member.backupBucket,
    files: Object.fromEntries(files.map(([name, content]) => [name, sha256(content)])),
  };
  return renderNodeBundle(programFiles(), renderSentRun("check", document));
}

function sha256(content: string): string {
  return createHash("sha256").update(content).digest("hex");
}
