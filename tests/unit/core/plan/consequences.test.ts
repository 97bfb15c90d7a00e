import { judgePreview } from "../../../../cli/guard/judge";
import { renderMarkdown } from "../../../../cli/guard/markdown";
import { renderTerminal } from "../../../../cli/guard/terminal";
import { planOf } from "../../../../core/plan/plan";
import { NOT_KNOWN } from "../../../../core/settings/outputRules";
import { changes, preview, stack, step } from "../../cli/guard/steps";
import { type Raw, runningCluster, settingsOf } from "./cases";

const DEPLOYED = {
  etcdVersion: "3.6.17",
  backupBucket: "my-backups",
  apiServerSourceRanges: '["10.1.0.0/24", "10.2.0.0/24"]',
};

/** What a reviewer sees if the stack file differs from the deployed one in these settings. */
function reviewOf(raw: Raw, unknown: object = {}) {
  const plan = planOf(runningCluster(DEPLOYED), { ...settingsOf({ ...DEPLOYED, ...raw }), ...unknown });
  expect(plan.refusals).toEqual([]);
  const report = judgePreview(
    preview([stack(), step("update", "vm", "controller-0")], changes(...plan.changes)),
  );
  expect(report).toMatchObject({ verdict: "safe", exitCode: 0 });
  const text = renderTerminal(report, { isColoured: false });
  return { firstLine: text.split("\n")[1], text, comment: renderMarkdown(report) };
}

test.each<[Raw, string, string]>([
  [{ etcdVersion: "3.5.33" }, "downgrades etcd", "from 3.6.17 to 3.5.33: this is a downgrade"],
  [{ backupBucket: "" }, "stops the backups", "was my-backups, and is no longer set: backups stop"],
  [
    { apiServerSourceRanges: "[]" },
    "locks out the API servers",
    "10.1.0.0/24, 10.2.0.0/24 can no longer connect",
  ],
])("%j is not called safe, because it %s", (raw, summary, line) => {
  const { firstLine, text, comment } = reviewOf(raw);
  expect(firstLine).toBe(`! Take a second look: this run ${summary}.`);
  expect(text).toContain(line);
  expect(comment).toContain(`⚠️ **Take a second look: this run ${summary}.**`);
  expect(comment).not.toMatch(/Safe|✅/);
});

test("the first line names every consequence of a stale stack file", () => {
  expect(reviewOf({ etcdVersion: "3.5.33", backupBucket: "", apiServerSourceRanges: "[]" }).firstLine).toBe(
    "! Take a second look: this run downgrades etcd, stops the backups, and locks out the API servers.",
  );
});

test.each<Raw>([
  { etcdVersion: "3.6.14" },
  { etcdVersion: "3.7.1" },
  { backupBucket: "other-backups" },
  { apiServerSourceRanges: '["10.1.0.0/24"]' },
  { apiServerSourceRanges: '["10.3.0.0/24"]' },
  { machineType: "e2-standard-4" },
  { vmMetadata: '{"note": "backups stop"}' },
])("%j is an ordinary change", (raw) => {
  expect(reviewOf(raw).firstLine).toBe("✓ Safe.");
});

test("ranges that a preview does not know yet do not count as removed", () => {
  expect(reviewOf({}, { apiServerSourceRanges: [NOT_KNOWN] }).firstLine).toBe("✓ Safe.");
});

test("a cluster that has neither backups nor ranges loses nothing", () => {
  expect(planOf(runningCluster(), settingsOf()).changes).toEqual([]);
});
