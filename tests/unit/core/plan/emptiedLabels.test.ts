import type { Observed, ObservedDisk } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, runningCluster, settingsOf, withControllers, withVm } from "./cases.ts";

type Labels = Record<string, string>;

const warnings = (observed: Observed, labels: Labels) =>
  planOf(observed, settingsOf({ labels: JSON.stringify(labels) })).warnings.filter((text) =>
    text.startsWith("labels:"),
  );
const vmWith = (labels: Labels) => withVm(runningCluster(), 1, { labels });

test("emptying a label's value gets a warning with the two runs that do it", () => {
  expect(warnings(vmWith({ environment: "prod", team: "a" }), { environment: "", team: "b" })).toEqual([
    'labels: got "" for environment, but the provider cannot empty a label, so it stays "prod". ' +
      "Remove the label in one run, and add it with the empty value in the next. " +
      "If it is your only label, put another in its place for the first run",
  ]);
});

test("the warning stays for as long as a data disk has the old value, whatever the last run recorded", () => {
  const observed = runningCluster({ labels: '{"environment":""}' });
  const disk = {
    ...(observed.controllers["controller-1"]?.disk as ObservedDisk),
    labels: { environment: "prod" },
  };
  expect(warnings(withControllers(observed, { "controller-1": { disk } }), { environment: "" })).toHaveLength(
    1,
  );
});

test.each<[string, Observed, Labels]>([
  ["in a new cluster", NOTHING, { environment: "" }],
  ["that is added", vmWith({ team: "a" }), { constructor: "" }],
  ["that has always been empty", vmWith({ environment: "" }), { environment: "" }],
  ["that the program overrides", vmWith({ "etcd-stack": "abc" }), { "etcd-stack": "" }],
])("an empty label %s gets no warning", (_, observed, labels) => {
  expect(warnings(observed, labels)).toEqual([]);
});
