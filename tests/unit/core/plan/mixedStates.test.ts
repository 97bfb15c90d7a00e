import { nameConflictProblem } from "../../../../core/plan/foundations.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { oneGone, runningCluster, settingsOf, withControllers } from "./cases.ts";

// In these states, some controllers have a VM and others do not. Only such a state tells "all" from "any".

test("a network without this stack's description is its own if one of its VMs is left", () => {
  expect(nameConflictProblem({ ...oneGone(), isNetworkTaken: true }, settingsOf())).toBe("");
});

test("without outputs, the only member's disk is protected even if a leftover controller has no VM", () => {
  const single = { controllerCount: "1", etcdVersion: "3.5.33" };
  const observed = withControllers({ ...runningCluster(single), last: undefined }, { "controller-1": {} });
  const { refusals } = planOf(observed, settingsOf({ ...single, dataDiskType: "pd-balanced" }));
  expect(refusals.join()).toContain("acceptDataLoss");
});
