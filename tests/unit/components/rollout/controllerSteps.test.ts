import {
  type ControllerDriver,
  DrivenCluster,
  type VmOutcome,
} from "../../../../components/rollout/controllerSteps.ts";
import type { ControllerSteps } from "../../../../components/rollout/rollout.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type Raw, runningCluster, settingsOf, withVm } from "../../core/plan/cases.ts";

// What the simulation takes for granted, or cannot see: the renewal of the lock, `--target`, and the messages.

interface Options {
  readonly observed?: Observed;
  readonly settings?: Raw;
  readonly silent?: readonly number[];
  readonly outcome?: VmOutcome;
  /** The controllers that answer over SSH, but cannot reach etcd to release the lock. */
  readonly cutOff?: readonly number[];
  readonly hasLock?: boolean;
}

/** The steps of controller-0, with a log of the requests and of the background task. */
function firstController({
  observed = runningCluster(),
  settings = {},
  silent = [],
  outcome = "untouched",
  cutOff = [],
  hasLock = true,
}: Options) {
  const log: string[] = [];
  const inputs: unknown[] = [];
  const warnings: string[] = [];
  const background: (() => Promise<void>)[] = [];
  const controller = (index: number): ControllerDriver => ({
    client: {
      async ask(request, ...[input]) {
        inputs.push(input);
        log.push(`${request} ${index}`);
        if (silent.includes(index)) throw new Error("timed out");
        if (request === "unlock") return { isReleased: !cutOff.includes(index) } as never;
        return { answer: "yes", reasons: [], warning: "", hasLock } as never;
      },
    },
    inputsResolved: async () => undefined,
    applyVm: async () => outcome,
    bootstrapped: async () => "",
    converge: async () => undefined,
    pause: async () => undefined,
    log: (level, message) => void (level === "warn" && warnings.push(message)),
  });
  const cluster = new DrivenCluster(planOf(observed, settingsOf(settings)), {
    controllers: [0, 1, 2].map(controller),
    runId: "1",
    bootLimitMs: 0,
    now: () => 0,
    repeat(_everyMs, task) {
      background.push(task);
      return async () => void log.push("stop repeating");
    },
    fail: (message) => Promise.reject(new Error(message)),
    failAtEnd: () => undefined,
  });
  return { steps: cluster.controllers[0] as ControllerSteps, log, inputs, warnings, background };
}

test.each([
  [[], ["renew-lock 1"]],
  [[1], ["renew-lock 1", "renew-lock 2"]],
])(
  "the lock is renewed through the first other controller that answers (silent: %j)",
  async (silent, renewals) => {
    const { steps, log, background } = firstController({ silent });
    await steps.requirePermissionToStop();
    await background[0]?.();
    await steps.releaseLock();
    expect(log).toEqual(["may-stop 0", ...renewals, "stop repeating", "unlock 0"]);
  },
);

test("before a data disk is replaced, the others are asked first, and each is told that data is deleted", async () => {
  const { steps, log, inputs } = firstController({
    settings: { dataDiskType: "pd-balanced" },
    silent: [1, 2],
  });
  await steps.requirePermissionToStop();
  expect(log).toEqual(["may-stop 1", "may-stop 2", "may-stop 0"]);
  expect(inputs).toMatchObject(log.map(() => ({ deletesData: true })));
});

test.each([
  [{ machineType: "e2-standard-4" }, true],
  [{}, false],
])(
  "a leader is asked to hand over only if the plan expects its VM to stop: %j",
  async (settings, expectsStop) => {
    const { steps, inputs } = firstController({ settings });
    await steps.requirePermissionToStop();
    expect(inputs).toMatchObject([{ expectsStop }]);
  },
);

test.each([
  ["its own does not answer", { silent: [0] }, [0, 1], 0],
  ["its own cannot reach etcd", { cutOff: [0] }, [0, 1], 0],
  ["none succeeds, which is a warning", { silent: [1], cutOff: [0, 2] }, [0, 1, 2], 1],
  ["etcd had no quorum to grant it, which is no warning", { hasLock: false, cutOff: [0, 1, 2] }, [0], 0],
])(
  "the controllers that are asked to release the lock if %s",
  async (_what, options, asked, warningCount) => {
    const { steps, log, warnings } = firstController(options);
    await steps.requirePermissionToStop();
    await steps.releaseLock();
    expect(log.filter((line) => line.startsWith("unlock"))).toEqual(asked.map((index) => `unlock ${index}`));
    // The rollout can release the lock twice.
    await steps.releaseLock();
    expect(warnings).toEqual(Array(warningCount).fill(expect.stringContaining("could not be released")));
  },
);

test("a lock that only a renewal has taken is released through the other controllers too", async () => {
  const { steps, log, background } = firstController({ hasLock: false, cutOff: [0] });
  await steps.requirePermissionToStop();
  await background[0]?.();
  await steps.releaseLock();
  expect(log).toEqual(["may-stop 0", "renew-lock 1", "stop repeating", "unlock 0", "unlock 1"]);
});

test.each(["not-running", "not-started", "left-out"] as const)(
  "a stopped VM that Pulumi does not start does not interrupt the rollout: %s",
  async (outcome) => {
    const { steps } = firstController({
      observed: withVm(runningCluster(), 0, { isStopped: true }),
      outcome,
    });
    await steps.applyVm();
    expect(await steps.waitUntilServing(false)).toBe(true);
  },
);

test.each(["not-running", "not-started"] as const)(
  "a VM that was running and is %s ends the run",
  async (outcome) => {
    const { steps } = firstController({ outcome });
    await expect(steps.applyVm()).rejects.toThrow(
      /controller-0: its VM is not running any more.*pulumi up --refresh/,
    );
  },
);

test("only in a stack without outputs does a refusal name the way out of a first up that never worked", async () => {
  const refusal = (observed: Observed) =>
    firstController({ observed, silent: [0, 1, 2] })
      .steps.requirePermissionToStop()
      .catch(String);
  expect(await refusal({ ...runningCluster(), last: undefined })).toMatch(/VM_NOT_REACHED.*delete its VMs/s);
  expect(await refusal(runningCluster())).not.toContain("delete its VMs");
});
