import { type ClusterParts, liveDriver } from "../../../../components/rollout/liveSteps.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type Raw, runningCluster, settingsOf } from "../../core/plan/cases.ts";

const MINUTE_MS = 60_000;

function driverFor(raw: Raw = {}) {
  const settings = settingsOf(raw);
  const plan = planOf(runningCluster(), settings);
  return liveDriver({ settings, plan, controllers: [] } as unknown as ClusterParts);
}

test("a VM has ten minutes to boot, or as long as the attempts of sshDialErrorLimit take", () => {
  expect(driverFor().bootLimitMs).toBe(10 * MINUTE_MS);
  expect(driverFor({ sshDialErrorLimit: "120" }).bootLimitMs).toBe(20 * MINUTE_MS);
});

test("each run has its own ID, so that it cannot take another run's stop lock for its own", () => {
  expect(driverFor().runId).not.toBe(driverFor().runId);
});
