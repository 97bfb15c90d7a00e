import { runReboot } from "../../../../cli/commands/reboot.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { ControllerError } from "../../../../client/errors.ts";
import { FakeClock } from "../../../fakeClock.ts";
import {
  capturedOutput,
  changingControllers,
  type FakeMember,
  failing,
  progressLines,
  refusing,
  slowBy,
} from "./fakeControllers.ts";

const printed = capturedOutput();
const DUE = { rebootReasons: ["a new kernel"] };

/** Runs the command. `verdicts` are controller-0's first answers to the request to reboot. */
async function run(timelines: FakeMember[][], ...verdicts: [string, string][]) {
  const calls: string[] = [];
  const [first, ...others] = changingControllers(calls, ...timelines);
  const controllers = [refusing(first as StackController, ...verdicts), ...others];
  const ended = await runReboot({}, controllers, new FakeClock()).then(
    () => "done",
    (error: Error) => error.message,
  );
  return { ended, calls };
}

test("controllers that need a reboot get one, one at a time and the leader last", async () => {
  const later: FakeMember[] = [{ ...DUE, isRebooting: true }, "lost", { ...DUE, state: "unhealthy" }, {}];
  expect(await run([[{}], [{ ...DUE, role: "leader" }, ...later], [DUE, ...later]])).toEqual({
    ended: "done",
    calls: ["reboot 2", "advance-log 2", "unlock 2", "reboot 1", "advance-log 1", "unlock 1"],
  });
  expect(printed()).toBe(`controller-2: restarting (a new kernel)
controller-2: healthy again
controller-1: restarting (a new kernel)
controller-1: healthy again
No controller needs a reboot.
`);
});

test("a member that is unhealthy after its reboot gets the request that advances an idle cluster's log", async () => {
  const unhealthy: FakeMember = { state: "unhealthy" };
  expect(await run([[DUE, "lost", unhealthy, unhealthy, {}], [{}], [{}]])).toEqual({
    ended: "done",
    calls: ["reboot 0", "advance-log 0", "advance-log 0", "unlock 0"],
  });
});

test("while two followers cannot reach each other, they may reboot, but the leader may not", async () => {
  const cutFrom = (name: string) => ({ reaches: { [name]: { client: true, peer: false } } });
  const follower = { ...DUE, ...cutFrom("controller-2") };
  expect(
    await run([[follower, follower, {}], [{ ...DUE, role: "leader" }], [cutFrom("controller-0")]]),
  ).toEqual({
    ended: expect.stringMatching(
      /PEERS_DISCONNECTED.*controller-0 cannot connect to controller-2 on port 2380/,
    ),
    calls: ["reboot 0", "unlock 0"],
  });
});

test("it waits while another run holds the lock, and skips a controller that this run has restarted", async () => {
  const wait: [string, string] = ["wait", "STOP_IN_PROGRESS: another run"];
  const { ended, calls } = await run([[DUE, DUE, "lost", {}], [{}], [{}]], wait, wait);
  expect([ended, calls]).toEqual(["done", ["reboot 0", "reboot 0", "unlock 0"]]);
  expect(progressLines()).toContain("Waiting for another run that is stopping a member...");
});

test("it waits for a controller that another run is rebooting when it starts", async () => {
  const locked = { lockHolder: "reboot-1/controller-1" };
  const { ended, calls } = await run([[locked, locked, locked, DUE, {}], ["lost", "lost", "lost", {}], [{}]]);
  expect([ended, calls]).toEqual(["done", ["reboot 0", "unlock 0"]]);
});

test.each([
  [new ControllerError("disconnected", "connection closed"), 4],
  [new ControllerError("time-limit", "no answer in time"), 4],
  [new ControllerError("failed", "a check got no answer", "CHECK_INTERRUPTED"), 4],
  [new ControllerError("failed", "systemd refused", "COMMAND_FAILED"), 1],
])("a request that keeps failing with %s ends the command after %i attempts", async (error, attempts) => {
  const calls: string[] = [];
  const [controller] = changingControllers(calls, [DUE]) as [StackController];
  await expect(runReboot({}, [failing(controller, error)], new FakeClock())).rejects.toThrow(error.message);
  expect(calls).toEqual(Array(attempts).fill("reboot 0"));
});

test("no controller reboots when none needs to", async () => {
  expect(await run([[{}], [{}], [{}]])).toEqual({ ended: "done", calls: [] });
});

test.each<[string, FakeMember[], [string, string][], string]>([
  [
    "the stop rule refuses",
    [DUE],
    [["no", "MEMBER_UNHEALTHY: one is not healthy"]],
    "controller-0 was not restarted:\nMEMBER_UNHEALTHY",
  ],
  [
    "it does not come back",
    [DUE, "lost"],
    [],
    "after its restart.\ncontroller-0 could not be reached: connection timed out",
  ],
  [
    "its etcd does not start",
    [DUE, { state: "stopped" }],
    [],
    "after its restart.\ncontroller-0 is not healthy",
  ],
  [
    "it still has the old kernel",
    [DUE],
    [],
    "controller-0 was rebooted, but still needs a reboot: a new kernel",
  ],
])("the others are left alone when %s", async (_what, timeline, verdicts, message) => {
  const { ended, calls } = await run([timeline, [{}], [DUE]], ...verdicts);
  expect(ended).toContain(message);
  expect(calls.filter((call) => call.startsWith("reboot"))).toEqual(["reboot 0"]);
});

test("an unreachable controller stops the command before any reboot", async () => {
  expect(await run([[DUE], ["lost"], [{}]])).toEqual({
    ended: expect.stringContaining("controller-1 could not be reached: connection timed out"),
    calls: [],
  });
});

test("a reboot without the stop lock prints the controller's warning", async () => {
  const [controller] = changingControllers([], [DUE, {}]) as [StackController];
  const ask: StackController["ask"] = async (request, ...rest) => ({
    ...(await controller.ask(request, ...rest)),
    ...(request === "reboot" ? { warning: "continuing without the lock" } : {}),
  });
  await runReboot({}, [{ ...controller, ask }], new FakeClock());
  expect(jest.mocked(process.stderr.write).mock.calls.join()).toContain(
    "warning: controller-0: continuing without the lock",
  );
});

test.each([
  [1, ["unlock 0", "unlock 1"], false],
  [3, ["unlock 0", "unlock 1", "unlock 2"], true],
])(
  "if %i controllers cannot release the lock, the next is asked, or it warns",
  async (count, asked, warns) => {
    const calls: string[] = [];
    const controllers = changingControllers(calls, [DUE, {}], [{}], [{}]).map((controller, index) => {
      const ask: StackController["ask"] = async (request, ...rest) => ({
        ...(await controller.ask(request, ...rest)),
        ...(request === "unlock" ? { isReleased: index >= count } : {}),
      });
      return { ...controller, ask };
    });
    await runReboot({}, controllers, new FakeClock());
    expect(calls).toEqual(["reboot 0", ...asked]);
    const errors = jest.mocked(process.stderr.write).mock.calls.join();
    expect(errors.includes("warning: the stop lock could not be released")).toBe(warns);
  },
);

describe("by the clock", () => {
  /** Runs the command with controller-0 as given, whose every answer takes 20 seconds. */
  async function runSlowly(timeline: FakeMember[], ...verdicts: [string, string][]) {
    const clock = new FakeClock();
    const [controller] = changingControllers([], timeline) as [StackController];
    const slow = slowBy(20, clock, refusing(controller, ...verdicts));
    const error = await runReboot({}, [slow], clock).catch(({ message }: Error) => message);
    return { error, minutes: clock.elapsedS / 60 };
  }

  test("it waits 15 minutes for a member that stays unhealthy, and keeps saying so", async () => {
    const { error, minutes } = await runSlowly([DUE, "lost", { state: "unhealthy" }]);
    expect(error).toContain("gave up waiting for controller-0 15 minutes after its restart");
    expect(minutes).toBeGreaterThan(15);
    expect(minutes).toBeLessThan(18);
    expect(progressLines().slice(0, 3)).toEqual([
      "Waiting for controller-0 to reboot...",
      "Waiting for etcd on controller-0 to become healthy... (45 s)",
      "Waiting for etcd on controller-0 to become healthy... (90 s)",
    ]);
  });

  test("it waits 15 minutes for the lock", async () => {
    const { error, minutes } = await runSlowly([DUE], ...Array(999).fill(["wait", "STOP_IN_PROGRESS: busy"]));
    expect(error).toContain("controller-0 was not restarted:\nSTOP_IN_PROGRESS");
    expect(minutes).toBeGreaterThan(15);
    expect(minutes).toBeLessThan(18);
  });
});
