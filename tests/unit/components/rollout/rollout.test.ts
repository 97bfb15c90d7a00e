import type { MemberState } from "../../../../components/rollout/queue.ts";
import { type ControllerSteps, rollOut } from "../../../../components/rollout/rollout.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import {
  NOTHING,
  type Raw,
  runningCluster,
  settingsOf,
  withControllers,
  withVm,
} from "../../core/plan/cases.ts";

const OTHER_TYPE = { machineType: "e2-standard-4" };
const RESTORE = { restoreFrom: "gs://b/20260131T120000Z-controller-0-3.4.10.db" };
const STOPPED: MemberState = { state: "stopped", hasData: true, hasServed: true };
const BOOTSTRAPS = "bootstrap-0 bootstrap-1 bootstrap-2";
const FINISH = `${BOOTSTRAPS} converge-0 converge-1 converge-2`;

interface World {
  /** The controllers whose VM Pulumi stops when it gets them, whatever the plan says. */
  readonly stops?: readonly number[];
  readonly states?: Readonly<Record<number, MemberState>>;
  /** What a controller says once its VM has started, if that differs. */
  readonly afterBoot?: Readonly<Record<number, MemberState>>;
  /** The controllers whose member does not come back. */
  readonly staysDown?: readonly number[];
  /** Whether `bootstrap` has run since the last successful `up`. */
  readonly bootstraps?: boolean;
  /** The step that ends the run. */
  readonly fails?: string;
  readonly restoreBlockers?: readonly string[];
}

/** The steps of a run in order. Steps that overlap are joined by `+`. */
async function stepsOf(observed: Observed, raw: Raw = {}, world: World = {}): Promise<string> {
  const plan = planOf(observed, settingsOf(raw));
  let log = "";
  let applying = 0;
  const step = async (name: string) => {
    log += `${applying > 0 ? "+" : " "}${name}`;
    if (name === world.fails) throw new Error(name);
  };
  const converged = new Set<number>();
  const stateOf = (index: number): MemberState => {
    const isBack = converged.has(index) && !world.staysDown?.includes(index);
    return (!isBack && world.states?.[index]) || { ...STOPPED, state: "serving" };
  };
  const controllers = plan.controllers.map(
    (_, index): ControllerSteps => ({
      async applyVm() {
        const logged = step(`vm-${index}`);
        applying++;
        await logged.finally(() => applying--);
        return world.stops?.includes(index) ?? false;
      },
      bootstrapped: () => step(`bootstrap-${index}`).then(() => world.bootstraps ?? false),
      converge: () => step(`converge-${index}`).then(() => void converged.add(index)),
      memberState: () => step(`state-${index}`).then(() => stateOf(index)),
      settledState: () => step(`boot-${index}`).then(() => world.afterBoot?.[index] ?? stateOf(index)),
      requirePermissionToStop: () => step(`ask-${index}`),
      releaseLock: () => step(`unlock-${index}`),
      waitUntilServing: (required) =>
        step(`${required ? "require" : "await"}-${index}`).then(() => stateOf(index).state === "serving"),
    }),
  );
  const restoreBlockers = () => step("may-restore").then(() => world.restoreBlockers ?? []);
  const refuse = () => Promise.reject(new Error("refused"));
  await rollOut(plan, { controllers, restoreBlockers, refuse }).catch(() => {
    log += " END";
  });
  return log.trim();
}

const STATES = "state-0 state-1 state-2";
const change = (i: number) => `vm-${i} bootstrap-${i} converge-${i} require-${i}`;
const checkedChange = (i: number) => `ask-${i} ${change(i)} unlock-${i}`;

test("a new cluster is created in parallel, and converges after every bootstrap", async () => {
  expect(await stepsOf(NOTHING)).toBe(`vm-0+vm-1+vm-2 ${FINISH}`);
});

test.each<[string, Raw]>([
  ["no change", {}],
  ["an upgrade", { etcdVersion: "3.5.33" }],
  ["larger data disks", { dataDiskSizeGb: "100" }],
  ["public addresses", { sshReach: "external", sshSourceRanges: '["203.0.113.7/32"]' }],
])("with %s, VMs still go one at a time, and no controller is asked about them", async (_, raw) => {
  expect(await stepsOf(runningCluster(), raw)).toBe(`vm-0 vm-1 vm-2 ${FINISH}`);
});

test("a predicted change asks before every stop, and waits for each member", async () => {
  expect(await stepsOf(runningCluster(), OTHER_TYPE, { stops: [0, 1, 2] })).toBe(
    `${STATES} ${[0, 1, 2].map(checkedChange).join(" ")} ${FINISH}`,
  );
});

test("in an unpredicted change, only the first stop is unchecked", async () => {
  expect(await stepsOf(runningCluster(), {}, { stops: [1, 2] })).toBe(
    `vm-0 ${change(1)} ${checkedChange(2)} ${FINISH}`,
  );
});

test.each(["converge-0", "require-0", "ask-1"])(
  "if %s fails, the next VM is never applied",
  async (fails) => {
    const steps = await stepsOf(runningCluster(), {}, { stops: [0, 1, 2], fails });
    expect(steps).toMatch(new RegExp(`${fails} END$`));
    expect(steps).not.toContain("vm-1");
  },
);

test("a member that is down goes first", async () => {
  const steps = await stepsOf(runningCluster(), OTHER_TYPE, { stops: [0, 1, 2], states: { 2: STOPPED } });
  expect(steps).toContain(`${STATES} ask-2 vm-2 bootstrap-2 converge-2 await-2 unlock-2 ask-0`);
});

test("stopped members with data go before one that needs them to join", async () => {
  const states = {
    0: { ...STOPPED, hasData: false },
    1: STOPPED,
    2: { ...STOPPED, state: "no-quorum" as const },
  };
  const steps = await stepsOf(runningCluster(), OTHER_TYPE, { stops: [0, 1, 2], states });
  expect(steps.match(/vm-\d/g)).toEqual(["vm-1", "vm-0", "vm-2"]);
});

test("a stopped VM is serving again before Pulumi gets a running one, even if nothing is predicted", async () => {
  expect(await stepsOf(withVm(runningCluster(), 1, { isStopped: true }))).toBe(
    `vm-1 bootstrap-1 boot-1 state-0 state-2 vm-0 vm-2 ${FINISH}`,
  );
});

test("if its member does not come back, every later VM asks first", async () => {
  const world = { states: { 1: STOPPED }, staysDown: [1] };
  expect(await stepsOf(withVm(runningCluster(), 1, { isStopped: true }), {}, world)).toContain(
    "converge-1 await-1 ask-0 vm-0 unlock-0 ask-2 vm-2 unlock-2",
  );
});

test("so does every later VM if the started one never answers", async () => {
  const world = { states: { 1: { ...STOPPED, state: "unknown" as const } }, fails: "ask-0" };
  expect(await stepsOf(withVm(runningCluster(), 1, { isStopped: true }), {}, world)).toMatch(
    /state-2 ask-0 END$/,
  );
});

test("one of two started VMs that never answers is enough for that", async () => {
  const five = { controllerCount: "5" };
  const observed = withVm(withVm(runningCluster(five), 3, { isStopped: true }), 4, { isStopped: true });
  const world = { states: { 4: { ...STOPPED, state: "unknown" as const } }, fails: "ask-0" };
  expect(await stepsOf(observed, five, world)).toMatch(/ask-0 END$/);
});

test.each([
  [[3], "ask-0 vm-0 unlock-0"],
  [[4], "ask-0 vm-0 unlock-0"],
  [[], "vm-0 vm-1"],
])("of two started VMs, either member that stays down makes later VMs ask: %j", async (staysDown, next) => {
  const five = { controllerCount: "5" };
  const observed = withVm(withVm(runningCluster(five), 3, { isStopped: true }), 4, { isStopped: true });
  const world = { states: { 3: STOPPED, 4: STOPPED }, staysDown };
  expect(await stepsOf(observed, five, world)).toContain(`await-3 await-4 ${next}`);
});

test("a member without data joins only after the stopped member that it needs is serving", async () => {
  const observed = withControllers(runningCluster(), { "controller-1": { vm: undefined, disk: undefined } });
  const world = { stops: [0], states: { 0: STOPPED, 1: { ...STOPPED, hasData: false } } };
  expect(await stepsOf(observed, OTHER_TYPE, world)).toContain(
    "converge-0 await-0 unlock-0 bootstrap-1 converge-1",
  );
});

test("a member does not converge under the lock of another controller, for which it would wait", async () => {
  const world = { stops: [0], states: { 0: STOPPED, 1: STOPPED } };
  expect(await stepsOf(withVm(runningCluster(), 1, { isStopped: true }), OTHER_TYPE, world)).toContain(
    "ask-0 vm-0 unlock-0 bootstrap-1 bootstrap-0 converge-1 converge-0",
  );
});

test("a controller that has yet to join goes last even if its VM was stopped", async () => {
  const five = { controllerCount: "5" };
  const observed = withVm({ ...runningCluster(five), last: runningCluster().last }, 4, { isStopped: true });
  const steps = await stepsOf(observed, five, { states: { 4: { ...STOPPED, hasData: false } } });
  expect(steps.match(/(?<=converge-)\d/g)).toEqual(["0", "1", "2", "3", "4"]);
});

test("a stopped VM whose disk is to be replaced is not applied before the stop rule has agreed", async () => {
  const observed = withVm(runningCluster(), 1, { isStopped: true });
  const world = { states: { 1: STOPPED }, fails: "ask-1" };
  expect(await stepsOf(observed, { dataDiskType: "pd-balanced" }, world)).toBe(`${STATES} ask-1 END`);
});

test("a missing VM whose disk is replaced gets its member back before the next controller is asked", async () => {
  const observed = withControllers(runningCluster(), { "controller-1": { vm: undefined } });
  expect(await stepsOf(observed, { dataDiskType: "pd-balanced" }, { states: { 1: STOPPED } })).toContain(
    "ask-1 vm-1 bootstrap-1 converge-1 await-1 unlock-1 ask-0",
  );
});

test.each([
  ["unhealthy", "converge-1 await-1 ask-2"],
  ["stopped", "state-2 ask-2"],
] as const)(
  "a recovering member goes first only if the stop rule will look at it: the next is %s",
  async (state, steps) => {
    const observed = withVm(runningCluster(), 1, { isStopped: true });
    expect(
      await stepsOf(observed, OTHER_TYPE, { states: { 1: STOPPED, 2: { ...STOPPED, state } } }),
    ).toContain(steps);
  },
);

test("a member that did not answer may have been serving, so it must come back after its stop", async () => {
  const world = { stops: [0, 1, 2], states: { 1: { ...STOPPED, state: "unknown" as const } } };
  expect(await stepsOf(runningCluster(), OTHER_TYPE, world)).toContain(checkedChange(1));
});

test("once a bootstrap has run, members that are down converge first, and new ones last", async () => {
  const empty = { state: "stopped", hasData: false, hasServed: false } as const;
  const world = { bootstraps: true, states: { 1: empty, 2: STOPPED, 3: empty, 4: empty } };
  const steps = await stepsOf(runningCluster(), { controllerCount: "5" }, world);
  expect(steps).toMatch(/state-4 converge-2 converge-1 converge-0 converge-3 converge-4$/);
});

test("a member that an interrupted run left without data joins before Pulumi gets another VM", async () => {
  const observed = withVm(runningCluster(), 1, { instanceId: "replaced" });
  expect(await stepsOf(observed, {}, { states: { 1: { ...STOPPED, hasData: false } } })).toBe(
    `${STATES} vm-1 bootstrap-1 converge-1 state-1 vm-0 vm-2 ${FINISH}`,
  );
});

test("a lost majority starts together, and no member converges before every bootstrap has run", async () => {
  const observed = withControllers(runningCluster(), {
    "controller-0": { vm: undefined },
    "controller-1": { vm: undefined },
  });
  expect(
    await stepsOf(
      observed,
      {},
      { states: { 0: STOPPED, 1: STOPPED, 2: { ...STOPPED, state: "no-quorum" } } },
    ),
  ).toBe(`vm-0+vm-1 bootstrap-0 bootstrap-1 boot-0 boot-1 state-2 vm-2 ${FINISH}`);
});

test("new controllers are created at once, and join last", async () => {
  const steps = await stepsOf(
    runningCluster(),
    { ...OTHER_TYPE, controllerCount: "5" },
    { stops: [0, 1, 2] },
  );
  expect(steps).toContain(`vm-3+vm-4 ${STATES} ask-0`);
  expect(steps.indexOf("converge-3")).toBeGreaterThan(steps.indexOf("unlock-2"));
});

describe("disks without the outputs of a successful run", () => {
  const observed = { ...runningCluster(), last: undefined };
  const unused = { state: "stopped", hasData: false, hasServed: false } as const;

  test("count as a failed first up if no member has served, and the run finishes in parallel", async () => {
    const states = { 0: unused, 1: unused, 2: unused };
    expect(await stepsOf(observed, OTHER_TYPE, { states })).toBe(`${STATES} vm-0+vm-1+vm-2 ${FINISH}`);
  });

  test("count as an existing cluster if a member has served", async () => {
    expect(await stepsOf(observed, OTHER_TYPE, { stops: [0, 1, 2] })).toContain(
      `${STATES} ${checkedChange(0)}`,
    );
  });

  test("count as an existing cluster even if only one member has served", async () => {
    const world = { states: { 0: unused, 1: unused }, fails: "ask-0" };
    expect(await stepsOf(observed, OTHER_TYPE, world)).toBe(`${STATES} ${STATES} ask-0 END`);
  });

  test("are not deleted together if one is not mounted, because it may have data", async () => {
    const world = { states: { 0: unused, 1: unused, 2: { ...unused, hasData: null } }, fails: "ask-2" };
    expect(await stepsOf(observed, { dataDiskType: "pd-balanced" }, world)).toBe(
      `${STATES} ${STATES} ask-2 END`,
    );
  });

  test("are not deleted together if a VM is stopped, because its disk may have data", async () => {
    const oneStopped = withVm(observed, 2, { isStopped: true });
    const world = { states: { 0: unused, 1: unused, 2: unused }, fails: "ask-0" };
    expect(await stepsOf(oneStopped, { dataDiskType: "pd-balanced" }, world)).toBe(
      `${STATES} ${STATES} ask-0 END`,
    );
  });

  test.each([
    ["the stop rule is asked if that member has served", STOPPED, /ask-\d END$/],
    ["the run finishes if it has not", unused, /vm-1\+vm-2 .*converge-2$/],
  ])("are not deleted before a VM that keeps its disk has started: %s", async (_, member, end) => {
    const lost = withControllers(observed, {
      "controller-0": { vm: undefined },
      "controller-2": { vm: undefined },
    });
    const world = { states: { 0: unused, 1: unused, 2: unused }, afterBoot: { 0: member }, fails: "ask-2" };
    const steps = await stepsOf(lost, { zones: "us-west1-a,us-west1-b" }, world);
    expect(steps).toContain(`${STATES} vm-0 bootstrap-0 boot-0`);
    expect(steps).toMatch(end);
  });

  test("are not deleted unasked if one of two VMs that keep their disks has served", async () => {
    const lost = withControllers(observed, {
      "controller-0": { vm: undefined },
      "controller-1": { vm: undefined },
      "controller-2": { vm: undefined },
    });
    const world = { states: { 0: unused, 1: unused, 2: unused }, afterBoot: { 1: STOPPED }, fails: "ask-2" };
    expect(await stepsOf(lost, { zones: "us-west1-a,us-west1-b" }, world)).toMatch(/ask-2 END$/);
  });

  test("converge only once the stopped VMs have booted, because those may hold the quorum", async () => {
    const world = { states: { 0: unused, 1: unused, 2: unused } };
    expect(await stepsOf(withVm(observed, 2, { isStopped: true }), OTHER_TYPE, world)).toBe(
      `${STATES} vm-0+vm-1+vm-2 bootstrap-2 boot-2 ${FINISH}`,
    );
  });

  test.each([
    ["deleted", { dataDiskType: "pd-balanced" }],
    ["stopped", OTHER_TYPE],
  ])("are not %s together if their VMs cannot be asked", async (_, raw) => {
    const unknown = { ...unused, state: "unknown" } as const;
    const world = { states: { 0: unknown, 1: unknown, 2: unknown }, fails: "ask-0" };
    expect(await stepsOf(observed, raw, world)).toBe(`${STATES} ${STATES} ask-0 END`);
  });
});

describe("a restore", () => {
  const restoreBlockers = ["ETCD_RUNS"];

  test("changes all VMs together once etcd is stopped everywhere", async () => {
    expect(await stepsOf(runningCluster(), RESTORE)).toBe(`may-restore vm-0+vm-1+vm-2 ${FINISH}`);
  });

  test("stops no VM while etcd runs", async () => {
    expect(await stepsOf(runningCluster(), RESTORE, { restoreBlockers })).toBe("may-restore END");
  });

  test("touches no VM while etcd runs, even if only the last one has to stop", async () => {
    const raw = { ...RESTORE, backupBucket: "my-backups" };
    const observed = withVm(runningCluster({ backupBucket: "my-backups" }), 2, { fingerprint: "other" });
    expect(await stepsOf(observed, raw, { restoreBlockers })).toBe("may-restore END");
  });

  test("that has started some members also starts a stopped VM, after the running ones", async () => {
    const raw = { ...RESTORE, backupBucket: "my-backups" };
    const observed = withVm(runningCluster({ backupBucket: "my-backups" }), 0, { isStopped: true });
    expect(await stepsOf(observed, raw, { restoreBlockers })).toBe(`may-restore vm-1 vm-2 vm-0 ${FINISH}`);
  });

  test("that has started its members can finish, unless Pulumi stops a VM", async () => {
    const observed = runningCluster({ backupBucket: "my-backups" });
    const raw = { ...RESTORE, backupBucket: "my-backups" };
    expect(await stepsOf(observed, raw, { restoreBlockers })).toBe(`may-restore vm-0 vm-1 vm-2 ${FINISH}`);
    expect(await stepsOf(observed, raw, { restoreBlockers, stops: [0, 1] })).toBe("may-restore vm-0 END");
  });
});
