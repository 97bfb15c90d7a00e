import { planOf } from "../../../../core/plan/plan.ts";
import { halfDone, NOTHING, oneGone, runningCluster, settingsOf } from "./cases.ts";
import { CHANGES, REPLACING } from "./settingChanges.ts";

describe.each(Object.entries(CHANGES))("changing %s", (name, { from = {}, to, says, refuses }) => {
  test("is allowed on a new stack", () => {
    expect(planOf(NOTHING, settingsOf(to))).toMatchObject({ refusals: [], changes: [], hasDisks: false });
  });

  test(`is ${REPLACING.includes(name) ? "" : "not "}stopped by deletion protection`, () => {
    const on = { deletionProtection: "true" };
    const { refusals } = planOf(runningCluster({ ...from, ...on }), settingsOf({ ...to, ...on }));
    expect(refusals.filter((text) => text.startsWith("deletionProtection: "))).toEqual(
      REPLACING.includes(name) ? [expect.stringContaining(`\n  - ${name}: got `)] : [],
    );
  });

  test.each([
    ["a running cluster", runningCluster(from)],
    ["one whose second member is gone", oneGone(from)],
    ["one that a run has left half done", halfDone(from)],
  ])(`is ${refuses ? "refused for" : "made on"} %s`, (_what, observed) => {
    const { refusals, changes } = planOf(observed, settingsOf(to));
    if (refuses) {
      expect(refusals).toEqual([expect.stringContaining(refuses)]);
      return;
    }
    expect(refusals).toEqual([]);
    const lines = changes.filter((line) => line.startsWith(`${name} `));
    expect(lines).toEqual(says ? [expect.stringContaining(`: ${says}`)] : []);
  });
});
