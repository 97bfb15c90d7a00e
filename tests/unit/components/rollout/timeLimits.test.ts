import type { Verdict } from "../../../../client/requests.ts";
import { type ControllerDriver, DrivenCluster } from "../../../../components/rollout/controllerSteps.ts";
import type { MemberState } from "../../../../components/rollout/queue.ts";
import type { ControllerSteps } from "../../../../components/rollout/rollout.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { runningCluster, settingsOf } from "../../core/plan/cases.ts";

const MINUTE_MS = 60_000;
const BOOT_LIMIT_MINUTES = 8;

type Answer = MemberState | Verdict | "silent";

/** The steps of controller-0, on a clock that each pause moves forward by a minute. */
function firstController(answerAt: (minute: number) => Answer) {
  const clock = { minute: 0 };
  const warnings: string[] = [];
  const controller: ControllerDriver = {
    client: {
      async ask() {
        const answer = answerAt(clock.minute);
        if (answer === "silent") throw new Error("timed out");
        return answer as never;
      },
    },
    inputsResolved: async () => undefined,
    applyVm: async () => "restarted",
    bootstrapped: async () => "",
    converge: async () => undefined,
    async pause() {
      // A loop that never yields to a timer would also keep Jest's time limit from firing.
      if (++clock.minute > 60) throw new Error("still waiting after an hour");
    },
    log: (level, message) => void (level === "warn" && warnings.push(message)),
  };
  const cluster = new DrivenCluster(planOf(runningCluster(), settingsOf()), {
    controllers: [controller, controller, controller],
    runId: "1",
    bootLimitMs: BOOT_LIMIT_MINUTES * MINUTE_MS,
    now: () => clock.minute * MINUTE_MS,
    repeat: () => async () => undefined,
    fail: (message) => Promise.reject(new Error(message)),
    failAtEnd(message) {
      throw new Error(message);
    },
  });
  return { steps: cluster.controllers[0] as ControllerSteps, clock, warnings };
}

const member = (state: MemberState["state"], hasData: boolean | null = true): MemberState => ({
  state,
  hasData,
  hasServed: true,
});

describe("after its VM has started, a member", () => {
  test.each<[string, number, (minute: number) => Answer, string]>([
    ["stays unhealthy", 5, () => member("unhealthy"), "etcd is unhealthy"],
    [
      "boots slowly and stays stopped",
      12,
      (at) => (at < 7 ? "silent" : member("stopped")),
      "etcd is stopped",
    ],
    ["answers only now and then", 5, (at) => (at % 2 ? "silent" : member("stopped")), "SSH failed"],
    ["never answers", BOOT_LIMIT_MINUTES, () => "silent", "SSH failed: timed out"],
    ["has no data", 0, () => member("stopped", false), "it has no data"],
    ["has no mounted disk", 0, () => member("stopped", null), "its data disk is not mounted"],
  ])("that %s ends the run after %i minutes", async (_, minutes, answerAt, problem) => {
    const { steps, clock } = firstController(answerAt);
    await expect(steps.waitUntilServing(true)).rejects.toThrow(new RegExp(`SELF_UNHEALTHY.*${problem}`));
    expect(clock.minute).toBe(minutes);
  });

  test("has five minutes from its first answer, however long the VM took to boot", async () => {
    const { steps, clock } = firstController((at) =>
      at < 7 ? "silent" : member(at < 11 ? "unhealthy" : "serving"),
    );
    expect([await steps.waitUntilServing(true), clock.minute]).toEqual([true, 11]);
  });

  test("that lacks only a quorum is not waited for, and does not end the run", async () => {
    const { steps, clock, warnings } = firstController(() => member("no-quorum"));
    expect([await steps.waitUntilServing(true), clock.minute, warnings]).toEqual([false, 0, []]);
  });

  test("that was down before and stays down causes only a warning", async () => {
    const { steps, warnings } = firstController(() => member("stopped"));
    expect(await steps.waitUntilServing(false)).toBe(false);
    expect(warnings).toEqual([expect.stringContaining("controller-0: SELF_UNHEALTHY")]);
  });

  test("that never answers counts as unknown, because it may be serving", async () => {
    expect(await firstController(() => "silent").steps.settledState()).toMatchObject({ state: "unknown" });
  });
});

test("a stop lock that another run keeps ends the run after five minutes", async () => {
  const reasons = [{ code: "STOP_IN_PROGRESS", message: "another run is stopping a member" }] as const;
  const { steps, clock } = firstController(() => ({ answer: "wait", reasons: [...reasons], warning: "" }));
  await expect(steps.requirePermissionToStop()).rejects.toThrow(/cannot be stopped safely.*another run/s);
  expect(clock.minute).toBe(5);
});
