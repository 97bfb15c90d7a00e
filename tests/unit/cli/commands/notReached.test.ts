import { makeBackup } from "../../../../cli/commands/backup.ts";
import { runDefrag } from "../../../../cli/commands/defrag.ts";
import { runReboot } from "../../../../cli/commands/reboot.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { ControllerError } from "../../../../client/errors.ts";
import { FakeClock } from "../../../fakeClock.ts";
import { OLD, World } from "../restore/world.ts";
import { capturedOutput, fakeControllers } from "./fakeControllers.ts";

// A controller that does not answer may have a healthy member, as it does when the operator's own login has expired.

capturedOutput();

const EXPIRED = new ControllerError("tunnel", "gcloud: Reauthentication failed");
const ALL = "controller-0, controller-1 and controller-2";
const messageOf = (run: Promise<unknown>) => run.then(String, (error: Error) => error.message);

const backup = (controllers: StackController[]) => makeBackup({ format: "text" }, controllers);
const defrag = (controllers: StackController[]) => runDefrag({ yes: true }, controllers, new FakeClock());
const reboot = (controllers: StackController[]) => runReboot({}, controllers, new FakeClock());

test.each(Object.entries({ backup, defrag, reboot }))(
  "%s prints the cause once if no controller can be reached",
  async (_name, command) => {
    const message = await messageOf(command(fakeControllers([], EXPIRED, EXPIRED, EXPIRED)));
    expect(message).toContain(`${ALL} could not be reached: ${EXPIRED.message}\n`);
    expect(message).not.toMatch(/healthy|--output/);
  },
);

test.each(Object.entries({ backup, defrag }))(
  "%s tells a member that is down from those that were not reached",
  async (_name, command) => {
    const message = await messageOf(command(fakeControllers([], EXPIRED, { state: "no-quorum" }, "lost")));
    expect(message.split("\n").slice(1, 4)).toEqual([
      "controller-1 is not healthy.",
      `controller-0 could not be reached: ${EXPIRED.message}`,
      "controller-2 could not be reached: connection timed out",
    ]);
  },
);

test("backup offers to copy the data of a member that has answered", async () => {
  await expect(backup(fakeControllers([], "lost", { state: "no-quorum" }, "lost"))).rejects.toThrow(
    "backup --on controller-1 --output",
  );
});

test("backup --on prints the cause for that controller", async () => {
  const run = makeBackup({ format: "text", on: "controller-1" }, fakeControllers([], {}, EXPIRED, {}));
  expect(await messageOf(run)).toContain(`\ncontroller-1 could not be reached: ${EXPIRED.message}`);
});

test("repeating a finished restore prints the cause if no controller can be reached", async () => {
  const world = new World({}, {}, {});
  await world.restore(OLD);
  for (const member of world.members) member.isSilent = true;
  const message = await messageOf(world.restore(OLD));
  expect(message).toContain(`${ALL} could not be reached: connection timed out`);
  expect(message).not.toContain("healthy");
});

test("an abort that loses the connection while it waits prints the cause", async () => {
  const world = await new World({}, {}, {}).killRestoreBefore("up");
  const answer = world.answer.bind(world);
  world.answer = (member, request, input) => {
    if (request === "status" && member.isRunning) throw EXPIRED;
    return answer(member, request, input);
  };
  await world.abort();
  const warnings = jest.mocked(process.stderr.write).mock.calls.join("");
  expect(warnings).toContain(`${ALL} could not be reached: ${EXPIRED.message}`);
  expect(warnings).not.toContain("not healthy");
});
