import { judgePreview } from "../../../../cli/guard/judge.ts";
import { renderMarkdown } from "../../../../cli/guard/markdown.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import type { Settings } from "../../../../core/settings/index.ts";
import { changes, preview, stack, step } from "../../cli/guard/steps.ts";

export const SAFE = "✓ Safe.";
export const secondLook = (loss: string) => `! Take a second look: this run ${loss}.`;
export const CURRENT = { etcdVersion: "3.6.17" };

/** What a reviewer sees, after setting `acceptDataLoss` if a refusal has asked for it. */
export function review(observed: Observed, settings: Settings, ...laterLines: string[]) {
  const [, acceptDataLoss = ""] =
    /acceptDataLoss (\w+)$/.exec(planOf(observed, settings).refusals.join()) ?? [];
  const plan = planOf(observed, { ...settings, acceptDataLoss });
  expect(plan.refusals).toEqual([]);
  const report = judgePreview(
    preview([stack(), step("update", "vm", "controller-0")], changes(...plan.changes, ...laterLines)),
  );
  expect(report).toMatchObject({ verdict: "safe", exitCode: 0 });
  const text = renderTerminal(report, { isColoured: false });
  return { firstLine: text.split("\n")[1], text, comment: renderMarkdown(report), warnings: plan.warnings };
}
