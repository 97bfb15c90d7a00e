import { setImmediate } from "node:timers/promises";
import { ControllerError } from "../../../../client/errors.ts";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { repeat } from "../../../../components/rollout/liveSteps.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { MockCluster } from "../mockCluster.ts";
import { type Graph, graphOf, type Scenario } from "../mocks.ts";

// These tests run the real components against controllers that can refuse, and VMs that restart.

// A pause moves the clock forward instead of waiting, so a run that waits in vain reaches its deadline at once.
const mockClock = { skippedMs: 0 };
jest.mock("node:timers/promises", () => ({
  ...jest.requireActual("node:timers/promises"),
  async setTimeout(ms: number) {
    mockClock.skippedMs += ms;
    // Like a real timer, it keeps the run from finishing, and gives the rest of the program time to get ahead.
    const release = jest.requireActual("@pulumi/pulumi").runtime.rpcKeepAlive();
    for (let turn = 0; turn < 200; turn++) await new Promise(globalThis.setImmediate);
    release();
  },
}));
const realNow = Date.now;
jest.spyOn(Date, "now").mockImplementation(() => realNow() + mockClock.skippedMs);

const OTHER_TYPE = { machineType: "e2-standard-4" };
const [C0, C1, C2] = ["controller-0", "controller-1", "controller-2"];

const checkedStop = (name: string) => [`may-stop ${name}: yes`, ...uncheckedStop(name), `unlock ${name}`];
const uncheckedStop = (name: string) => [`apply ${name}`, `stop ${name}`, `serving ${name}`];

/** The controllers of which Pulumi got an address, the disk or the VM. Replacing any of them takes the member down. */
function touched({ resources }: Graph): string[] {
  const names = resources.flatMap(
    ({ type, name }) => (type.startsWith("gcp:") && /^controller-\d/.exec(name)) || [],
  );
  return [...new Set(names)];
}

/** Gives these verdicts about one controller, one for each question, and then leaves the answer to the cluster. */
function verdicts(target: string, ...answers: ("no" | "wait")[]): Scenario {
  return {
    answer(_controller, request, input) {
      const answer = request === "may-stop" && input.target === target ? answers.shift() : undefined;
      return (
        answer && {
          answer,
          reasons: [{ code: "ALARM_RAISED", message: "as the test says" }],
          warning: "",
          hasLock: false,
        }
      );
    },
  };
}

describe("a change that the plan predicts", () => {
  test("asks before each VM, and holds the lock until its member serves again", async () => {
    const cluster = new MockCluster();
    expect((await cluster.up(OTHER_TYPE)).error).toBeUndefined();
    expect(cluster.events).toEqual([C0, C1, C2].flatMap(checkedStop));
  });

  test.each([
    [C0, []],
    [C1, [C0]],
  ])(
    "ends at a no for %s, with the reason, and Pulumi gets nothing of that controller",
    async (name, before) => {
      const graph = await new MockCluster().up(OTHER_TYPE, verdicts(name, "no"));
      expect(graph.error).toMatch(
        new RegExp(`${name} cannot be stopped safely.*ALARM_RAISED: as the test says`, "s"),
      );
      expect(touched(graph)).toEqual(before);
    },
  );

  test("waits while another run holds the lock, and then asks again", async () => {
    const cluster = new MockCluster();
    await cluster.up(OTHER_TYPE, verdicts(C0, "wait", "wait"));
    const waits = Array(2).fill(`may-stop ${C0}: wait`);
    expect(cluster.events).toEqual([...waits, ...[C0, C1, C2].flatMap(checkedStop)]);
  });

  test("asks only once a slow input of the VM has resolved, so that the answer is fresh", async () => {
    const events: string[] = [];
    const labels = (async () => {
      // This is far longer than the program needs to get to the first question.
      for (let turn = 0; turn < 2000; turn++) await setImmediate();
      events.push("labels");
      return { team: "platform" };
    })();
    await graphOf(
      () => new EtcdCluster("etcd", { ...REQUIRED, ...OTHER_TYPE, labels }),
      outputsOf(),
      cloudOf(),
      {
        answer: (_controller, request) => void (request === "may-stop" && events.push(request)),
      },
    );
    expect(events).toEqual(["labels", "may-stop", "may-stop", "may-stop"]);
  });

  test("takes the lock under a name that no other run has, and that starts with converge's", async () => {
    const holders = new Set<unknown>();
    const answer: Scenario["answer"] = (controller, _request, { holder }) =>
      void (controller === C0 && holder && holders.add(holder));
    for (const _run of [1, 2]) await new MockCluster().up(OTHER_TYPE, { answer });
    expect([...holders]).toEqual(Array(2).fill(expect.stringMatching(/^pulumi-up\/controller-0\/\w+$/)));
  });

  test("takes silence for a no", async () => {
    const graph = await new MockCluster().up(OTHER_TYPE, {
      answer() {
        throw new ControllerError("timeout", "connection timed out");
      },
    });
    expect(graph.error).toContain("VM_NOT_REACHED");
    expect(touched(graph)).toEqual([]);
  });

  test("starts with a member that is already down", async () => {
    const cluster = new MockCluster();
    cluster.down.add(C2);
    await cluster.up(OTHER_TYPE);
    expect(cluster.events).toEqual([C2, C0, C1].flatMap(checkedStop));
  });

  test.each([C0, "member-0-bootstrap", "member-0-converge"])(
    "does not reach the next controller if %s fails under --continue-on-error",
    async (failing) => {
      const graph = await new MockCluster().up(OTHER_TYPE, {
        step: ({ name }) => (name === failing ? "failed" : undefined),
      });
      expect(graph.error).toMatch(/failed under --continue-on-error.*controller-0's/);
      expect(touched(graph)).toEqual([C0]);
    },
  );

  // Pulumi skips the certificate if, for example, a team's resource that provides extraSans has failed.
  test.each([
    ["etcd-pki-kubernetes", "failed"],
    ["etcd-pki-etcd-client", "failed"],
    ["etcd-pki-kubernetes", "left-out"],
  ] as const)("finishes if %s is %s, and only then fails the run", async (certificate, step) => {
    const cluster = new MockCluster();
    // The last member is still starting when its `converge` has finished.
    const whileStarting = [{ state: "stopped", hasData: true, hasServed: true }];
    const graph = await cluster.up(OTHER_TYPE, {
      step: ({ name }) => (name === certificate ? step : undefined),
      answer: (controller, request) =>
        controller === C2 && request === "member-state" && cluster.down.has(C2)
          ? whileStarting.pop()
          : undefined,
      onExit: () => cluster.events.push("exit"),
    });
    expect(cluster.events).toEqual([...[C0, C1, C2].flatMap(checkedStop), "exit"]);
    expect(graph.error).toMatch(/a certificate for the API servers.*outputs were left unchanged/);
  });
});

describe("a stop that nothing predicted", () => {
  test.each([
    ["a restart that leaves the VM's properties as they were", "restarted", true],
    ["such a restart, even if the Compute API cannot be called", "restarted", false],
    ["a replacement, even if the Compute API cannot be called", "replaced", false],
  ] as const)("is noticed, and every later VM asks first: %s", async (_what, surprise, reachesComputeApi) => {
    const cluster = Object.assign(new MockCluster(), { reachesComputeApi });
    for (const name of [C0, C1, C2]) cluster.surprises.set(name, surprise);
    expect((await cluster.up()).error).toBeUndefined();
    expect(cluster.events).toEqual([...uncheckedStop(C0), ...checkedStop(C1), ...checkedStop(C2)]);
  });

  test("ends the run if the member does not come back", async () => {
    const cluster = new MockCluster();
    cluster.surprises.set(C0, "replaced");
    cluster.losesItsData.add(C0);
    const graph = await cluster.up();
    expect(graph.error).toContain("controller-0: SELF_UNHEALTHY");
    expect(touched(graph)).toEqual([C0]);
  });
});

test("a run that cannot call the Compute API repairs a member that is down before it gets to the others", async () => {
  const cluster = Object.assign(new MockCluster(), { reachesComputeApi: false });
  cluster.down.add(C2);
  const graph = await cluster.up(
    {},
    { step: ({ name }) => void (name === "member-2-converge" && cluster.down.delete(C2)) },
  );
  expect(graph.error).toBeUndefined();
  expect(touched(graph)).toEqual([C2, C0, C1]);
});

describe("a restart for a setting", () => {
  const converges = ({ resources }: Graph) =>
    resources.flatMap(({ name }) => /^member-(\d)-converge/.exec(name)?.[1] ?? []);

  test.each([
    ["starts with a member that is down, once a bootstrap has run", { stdout: "run 2\n" }, ["2", "0", "1"]],
    ["asks nothing if none has run since the last successful up", undefined, ["0", "1", "2"]],
  ])("%s", async (_what, bootstrap, order) => {
    const cluster = new MockCluster();
    cluster.down.add(C2);
    const graph = await cluster.up(
      {},
      { step: ({ name }) => (name === "member-1-bootstrap" ? bootstrap : undefined) },
    );
    expect(converges(graph)).toEqual(order);
    expect(graph.questions).toHaveLength(bootstrap ? 3 : 0);
  });
});

test("a background task never overlaps itself, and ending it waits for its last round", async () => {
  const setTimer = jest.spyOn(globalThis, "setInterval");
  const rounds: (() => void)[] = [];
  const end = repeat(3_600_000, () => new Promise((resolve) => rounds.push(resolve)));
  const tick = setTimer.mock.calls[0]?.[0] as () => void;
  expect(setTimer.mock.results[0]?.value.hasRef()).toBe(false);
  setTimer.mockRestore();
  tick();
  tick();
  expect(rounds).toHaveLength(1);
  rounds[0]?.();
  await setImmediate();
  tick();
  const ended = end().then(() => "ended");
  expect(await Promise.race([ended, setImmediate("waiting")])).toBe("waiting");
  rounds[1]?.();
  expect(await ended).toBe("ended");
});
