import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, type Raw, runningCluster, settingsOf } from "./cases.ts";

const firstRunWarnings = (raw: Raw) => planOf(NOTHING, settingsOf(raw)).warnings;

test("a first run into a new network warns that only machines inside it can connect, and names the setting", () => {
  expect(firstRunWarnings({})).toEqual([expect.stringMatching(/^sshReach is "internal".*sshReach: "iap"/)]);
});

test.each<Raw>([
  { sshReach: "iap" },
  { sshReach: "external", sshSourceRanges: "203.0.113.7" },
  { subnetwork: "projects/p/regions/us-west1/subnetworks/s" },
])("a first run with %j does not warn", (raw) => {
  expect(firstRunWarnings(raw)).toEqual([]);
});

test("once a run has reached the controllers, there is no warning", () => {
  expect(planOf(runningCluster(), settingsOf()).warnings).toEqual([]);
});
