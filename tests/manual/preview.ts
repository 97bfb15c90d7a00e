import { judgePreview } from "../../cli/guard/judge.ts";
import { renderTerminal } from "../../cli/guard/terminal.ts";
import { planOf } from "../../core/plan/plan.ts";
import { changes, preview, stack, step } from "../unit/cli/guard/steps.ts";
import { runningCluster, settingsOf } from "../unit/core/plan/cases.ts";

/** The preview of a new machine type. */
export function previewInLab(): string {
  const plan = planOf(runningCluster(), settingsOf({ machineType: "e2-standard-4" }));
  const steps = [
    stack(),
    ...[0, 1, 2].map((index) => step("update", "vm", `controller-${index}`)),
    ...[0, 1, 2].map((index) => step("update", "command", `member-${index}-converge`)),
    step("update", "command", "etcd-membership"),
  ];
  const report = judgePreview(preview(steps, changes(...plan.changes)));
  return renderTerminal({ ...report, stack: "lab" }, { isColoured: false });
}
