import { type GuardReport, judgePreview } from "../../cli/guard/judge";
import { renderMarkdown } from "../../cli/guard/markdown";
import { renderTerminal } from "../../cli/guard/terminal";
import { planOf } from "../../core/plan/plan";
import { changes, preview, stack, step } from "../unit/cli/guard/steps";
import { type Raw, runningCluster, settingsOf } from "../unit/core/plan/cases";

function newMachineType(deployed: Raw = {}): GuardReport {
  const plan = planOf(runningCluster(deployed), settingsOf({ machineType: "e2-standard-4" }));
  const steps = [
    stack(),
    ...[0, 1, 2].map((index) => step("update", "vm", `controller-${index}`)),
    ...[0, 1, 2].map((index) => step("update", "command", `member-${index}-converge`)),
    step("update", "command", "etcd-membership"),
  ];
  return judgePreview(preview(steps, changes(...plan.changes)));
}

export function pullRequestComment(): string {
  return renderMarkdown(newMachineType({ machineType: "e2-medium" }));
}

export function previewInLab(): string {
  return renderTerminal({ ...newMachineType(), stack: "lab" }, { isColoured: false });
}
