import { at, jsonOf } from "../../core/json.ts";
import { retry } from "../wait.ts";
import { revokeReporterRole } from "./alerts.ts";
import { buckets, findLeftovers, loginKeys } from "./leftovers.ts";
import type { Step } from "./steps.ts";
import type { Workspace } from "./workspace.ts";

/** Google refuses to delete what an interrupted step is still creating, and its lists lag behind deletions. */
const SETTLING = { limitS: 40, pauseS: 20, what: "Google to finish its pending operations" };

/** The steps that delete what a run has created. They work after any failure, and can be run again. */
export function cleanUpSteps(workspace: Workspace, signal: AbortSignal): Step[] {
  return [
    { title: "Revoke the role for the alerts", run: () => revokeReporterRole(workspace, signal) },
    { title: "Destroy the cluster", run: () => destroy(workspace, signal) },
    { title: "Delete the bucket", run: () => deleteBucket(workspace, signal) },
    { title: "Check that nothing is left", run: () => expectNothingLeft(workspace, signal) },
  ];
}

async function destroy(workspace: Workspace, signal: AbortSignal): Promise<string | undefined> {
  if (!workspace.hasStack) return "it was never created";
  // An engine that was killed leaves its lock behind, and may have created resources that the state lacks.
  await workspace.pulumi(["cancel", "--yes"], { signal });
  const pending = at(jsonOf(await workspace.exportState({ signal })), "deployment", "pending_operations");
  if (Array.isArray(pending) && pending.length > 0) await workspace.tool(["recover"], { signal });
  await retry({ ...SETTLING, signal }, () =>
    workspace.pulumi(["destroy", "--yes", "--skip-preview", "--refresh", "--suppress-outputs"], { signal }),
  );
  return undefined;
}

async function deleteBucket(workspace: Workspace, signal: AbortSignal): Promise<string | undefined> {
  const { footprint } = workspace;
  if ((await buckets(footprint)).length === 0) return "there is none";
  await workspace.gcloud(["storage", "rm", "--recursive", `gs://${footprint.bucket}`], { signal });
  return undefined;
}

function expectNothingLeft({ footprint }: Workspace, signal: AbortSignal): Promise<undefined> {
  return retry({ ...SETTLING, signal }, async () => {
    const left = [...(await findLeftovers(footprint)), ...(await loginKeys(footprint))];
    if (left.length === 0) return undefined;
    const commands = left.map(({ command }) => command).join("\n");
    throw new Error(
      `Google still lists ${left.length} of the selftest's resources. To delete them, run:\n${commands}`,
    );
  });
}
