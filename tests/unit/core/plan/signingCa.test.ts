import { planOf } from "../../../../core/plan/plan.ts";
import { runningCluster, settingsOf } from "./cases.ts";

const ca = (caTrusted: string, caActive: string) => ({ caTrusted, caActive });

test.each([
  ["trusts a second CA", ca("[1]", "1"), ca("[1,2]", "1"), 1],
  ["switches to the second CA", ca("[1,2]", "1"), ca("[1,2]", "2"), 1],
  ["switches back", ca("[1,2]", "2"), ca("[1,2]", "1"), 2],
  ["drops the first CA", ca("[1,2]", "2"), ca("[2]", "2"), 2],
])("a run that %s must keep the key of the CA that signed in the last run", (_, last, now, signingCa) => {
  expect(planOf(runningCluster(last), settingsOf(now))).toMatchObject({ refusals: [], signingCa });
});
