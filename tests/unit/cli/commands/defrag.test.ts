import { runDefrag } from "../../../../cli/commands/defrag.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { ControllerError } from "../../../../client/errors.ts";
import { FakeClock } from "../../../fakeClock.ts";
import {
  capturedOutput,
  changingControllers,
  type FakeMember,
  failing,
  fakeControllers,
  progressLines,
  refusing,
  slowBy,
} from "./fakeControllers.ts";

const printed = capturedOutput();
const ALL = ["defrag 0", "defrag 1", "defrag 2"];
let calls: string[];
let clock: FakeClock;

beforeEach(() => {
  [calls, clock] = [[], new FakeClock()];
});

const run = (controllers: StackController[], options = {}) =>
  runDefrag({ yes: true, ...options }, controllers, clock);

test("under NOSPACE, it compacts, takes the leader last, and clears the alarm", async () => {
  await run(fakeControllers(calls, { role: "leader", alarms: ["NOSPACE"] }, {}, {}));
  expect(calls).toEqual(["compact 1", "defrag 1", "defrag 2", "defrag 0", "clear-nospace 1"]);
});

test("a database over its quota counts as full before the alarm is raised", async () => {
  const full = { sizeBytes: 2 ** 31, inUseBytes: 2 ** 31 };
  await run(fakeControllers(calls, full, full, full), { ifDue: true });
  expect(calls).toEqual(["compact 0", ...ALL, "clear-nospace 0"]);
});

test("if the data itself fills the quota, it fails and says how to make room", async () => {
  const [only] = fakeControllers(calls, { alarms: ["NOSPACE"] }) as [StackController];
  const ask = (async (request, ...rest) =>
    request === "clear-nospace"
      ? { fullMembers: ["controller-0"] }
      : only.ask(request, ...rest)) as StackController["ask"];
  await expect(run([{ ...only, ask }])).rejects.toThrow(/fills the quota on controller-0.*raise the quota/);
});

test("it touches nothing with a member down, or with --if-due when it is not due", async () => {
  await expect(run(fakeControllers(calls, {}, { state: "stopped" }, {}))).rejects.toThrow(
    "controller-1 is not healthy",
  );
  expect(clock.elapsedS).toBe(5);
  await run(fakeControllers(calls, {}, {}, {}), { ifDue: true });
  expect([calls, printed()]).toEqual([[], "No defragmentation is due.\n"]);
});

test("with --if-due, one member for which it is due is enough", async () => {
  await run(fakeControllers(calls, {}, { sizeBytes: 2 ** 30 }, {}), { ifDue: true });
  expect(calls).toEqual(ALL);
});

test("it touches nothing while two followers cannot reach each other", async () => {
  const cutFrom = (name: string) => ({ reaches: { [name]: { client: true, peer: false } } });
  const members = fakeControllers(
    calls,
    cutFrom("controller-2"),
    { role: "leader" },
    cutFrom("controller-0"),
  );
  await expect(run(members, { compact: true })).rejects.toThrow(
    /PEERS_DISCONNECTED.*controller-0 cannot connect to controller-2 on port 2380/,
  );
  expect(calls).toEqual([]);
});

test("it warns of a blocked path that does not put the quorum at risk", async () => {
  await run(fakeControllers(calls, { reaches: { "controller-2": { client: false, peer: true } } }, {}, {}));
  expect(printed()).toMatch(/^Warning: controller-0 cannot connect to controller-2 on port 2379/);
  expect(calls).toEqual(ALL);
});

describe("beside another run that restarts a member", () => {
  const LOCKED = { lockHolder: "pulumi-up/controller-2" };
  const DOWN: FakeMember[] = [{ state: "stopped" }, "lost", "lost", { state: "unhealthy" }];

  test.each<[string, FakeMember[], FakeMember[]]>([
    ["before it starts", [LOCKED, LOCKED, LOCKED, LOCKED, {}], [...DOWN, {}]],
    ["between two members", [{}, LOCKED, LOCKED, LOCKED, LOCKED, {}], [{}, ...DOWN, {}]],
    ["after the other run's lock has expired", [LOCKED, {}], [...DOWN, {}]],
    ["if the lock was read just before it was taken", [{}, LOCKED, {}], [...DOWN, {}]],
  ])("it waits for that member %s", async (_when, first, third) => {
    await run(changingControllers(calls, first, [{}], third));
    expect([calls, clock.elapsedS]).toEqual([ALL, 20]);
  });

  test("it gives up if the member does not come back", async () => {
    await expect(run(fakeControllers(calls, LOCKED, {}, "lost"))).rejects.toThrow(
      "controller-2 could not be reached: connection timed out",
    );
    expect([calls, clock.elapsedS]).toEqual([[], 900]);
  });

  test.each([
    ["wait", "STOP_IN_PROGRESS: another run is stopping a member"],
    ["no", "SELF_UNHEALTHY: this member is not healthy"],
  ])("it asks again after the answer %s (%s)", async (answer, reason) => {
    const [first, ...others] = fakeControllers(calls, {}, {}, {}) as [StackController];
    await run([refusing(first, [answer, reason]), ...others]);
    expect(calls).toEqual(["defrag 0", ...ALL]);
  });
});

describe("a request that fails", () => {
  function firstFails(error: ControllerError, times: number): StackController[] {
    const [first, ...others] = fakeControllers(calls, {}, {}, {}) as [StackController];
    return [failing(first, error, times), ...others];
  }

  test.each([
    new ControllerError("disconnected", "connection closed"),
    new ControllerError("port-closed", "connection refused"),
    new ControllerError("failed", "a check got no answer", "CHECK_INTERRUPTED"),
    new ControllerError("failed", "it was killed"),
  ])("is repeated if another run may have stopped that VM: %s", async (error) => {
    await run(firstFails(error, 1));
    expect(calls).toEqual(["defrag 0", ...ALL]);
  });

  test.each([
    [new ControllerError("disconnected", "connection closed"), 4],
    [new ControllerError("failed", "the defragmentation failed", "COMMAND_FAILED"), 1],
    [new ControllerError("time-limit", "no answer in time"), 1],
  ])("with %s ends the command after %i attempts", async (error, attempts) => {
    await expect(run(firstFails(error, 9))).rejects.toThrow(`${error.message}. No other member was stopped.`);
    expect(calls).toEqual(Array(attempts).fill("defrag 0"));
  });
});

test.each([
  ["DATA_DISK_FULL: no room", 1],
  ["MEMBER_UNHEALTHY: one is not healthy", 4],
])("the refusal %j ends it after %i attempts", async (reason, attempts) => {
  const [first, ...others] = fakeControllers(calls, {}, {}, {}) as [StackController];
  await expect(run([refusing(first, ...Array(9).fill(["no", reason])), ...others])).rejects.toThrow(reason);
  expect(calls).toEqual(Array(attempts).fill("defrag 0"));
});

test("a refusal is not repeated if one of its reasons will not pass by itself", async () => {
  const [first, ...others] = fakeControllers(calls, {}, {}, {}) as [StackController];
  const reasons = ["MEMBER_UNHEALTHY", "DATA_DISK_FULL"].map((code) => ({ code, message: "" }));
  const ask = (async (request, ...rest) => {
    const answer = await first.ask(request, ...rest);
    return request === "defrag" ? { answer: "no", reasons, warning: "" } : answer;
  }) as StackController["ask"];
  await expect(run([{ ...first, ask }, ...others])).rejects.toThrow("DATA_DISK_FULL");
  expect(calls).toEqual(["defrag 0"]);
});

test.each<[string, FakeMember, [string, string][]]>([
  ["a member that another run restarts", { state: "unhealthy", lockHolder: "pulumi-up/controller-0" }, []],
  ["the lock", {}, Array(999).fill(["wait", "STOP_IN_PROGRESS: busy"])],
])("slow answers do not prolong the 15 minutes that it waits for %s", async (_what, member, verdicts) => {
  const [first, second] = fakeControllers(calls, member, { lockHolder: "pulumi-up/controller-0" }) as [
    StackController,
    StackController,
  ];
  await expect(run([slowBy(20, clock, refusing(first, ...verdicts)), second])).rejects.toThrow(
    "controller-0",
  );
  expect(clock.elapsedS / 60).toBeGreaterThan(15);
  expect(clock.elapsedS / 60).toBeLessThan(18);
  expect(progressLines().filter((line) => line.startsWith("Waiting for")).length).toBeGreaterThan(15);
});
