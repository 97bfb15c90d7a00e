import { judgePreview } from "../../../../cli/guard/judge.ts";
import type { PreviewStep } from "../../../../cli/guard/preview.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { restoreLine } from "../../../../core/plan/restore.ts";
import { runningCluster, settingsOf, withVm } from "../../core/plan/cases.ts";
import { changes, type Diagnostic, type Inputs, preview, stack, step } from "./steps.ts";

const PLAN = changes(...planOf(withVm(runningCluster(), 1, { isStopped: true }), settingsOf()).changes);
const VM = { machineType: "e2-standard-2", desiredStatus: "RUNNING" };

function judge(steps: PreviewStep[], ...diagnostics: Diagnostic[]) {
  const report = judgePreview(preview([stack(), ...steps], PLAN, ...diagnostics));
  return { ...report, firstLine: renderTerminal(report, { isColoured: false }).split("\n")[1] };
}

/** An update of controller-1, whose outputs in the state have this `desiredStatus`. */
function update(desiredStatus: string | undefined, changed: Inputs = {}): PreviewStep {
  const old = { ...VM, desiredStatus };
  return step("update", "vm", "controller-1", { old, new: { ...VM, ...changed }, outputs: old });
}

test.each<[string, PreviewStep[]]>([
  ["no step", []],
  ["only a step that changes nothing", [step("same", "vm", "controller-1")]],
  [
    "steps only for other resources",
    [step("update", "vm", "controller-0"), step("update", "disk", "controller-1-data")],
  ],
  ["only a new label, and a state that says it runs", [update("RUNNING", { labels: { team: "a" } })]],
])("if a stopped VM gets %s, the first line names --refresh, and the exit code stays 0", (_, steps) => {
  expect(judge(steps)).toMatchObject({
    firstLine: expect.stringMatching(/^! A member may stay down .*`pulumi up --refresh`/),
    program: { warnings: [expect.stringMatching(/^controller-1: Pulumi has no step that starts its VM/)] },
    verdict: "safe",
    exitCode: 0,
  });
});

test("the first line names --refresh even if the run has another warning too", () => {
  const other = { severity: "warning", message: "warning: something else\n", urn: stack().urn };
  expect(judge([], other)).toMatchObject({
    firstLine: expect.stringContaining("A member may stay down"),
    program: { warnings: [expect.any(String), expect.any(String)] },
  });
});

test.each<[string, PreviewStep]>([
  ["desiredStatus for the first time", update(undefined)],
  ["desiredStatus again after a refresh", update("TERMINATED")],
  ["another machine type", update("RUNNING", { machineType: "e2-standard-4" })],
  ["replaced", step("replace", "vm", "controller-1", { outputs: VM })],
])("a stopped VM that gets %s is safe", (_, vmStep) => {
  expect(judge([vmStep])).toMatchObject({ firstLine: "✓ Safe.", program: { warnings: [] } });
});

test("a preview with --refresh is judged by what the refresh has found", () => {
  const refresh = step("refresh", "vm", "controller-1", { old: VM, outputs: VM });
  expect(judge([refresh, update("TERMINATED")]).firstLine).toBe("✓ Safe.");
});

test("a preview that has failed says nothing about the steps that it lacks", () => {
  const report = judge([], { severity: "error", message: "error: the provider has crashed" });
  expect(report).toMatchObject({ verdict: "incomplete", program: { warnings: [] } });
});

test("another reason to read on does not hide --refresh", () => {
  const restore = changes(restoreLine("gs://b/20260131T120000Z-controller-0-3.5.33.db"));
  expect(judge([], restore).firstLine).toMatch(/discards data.*--refresh/);
});
