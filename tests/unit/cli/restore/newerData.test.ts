import { capturedOutput } from "../commands/fakeControllers.ts";
import { step } from "../guard/steps.ts";
import { OWN_BACKUPS } from "../health/evidence.ts";
import { OWN_DATA } from "./member.ts";
import { NEW, OLD, World } from "./world.ts";

// The operator ends up with the data that they meant, although a newer backup or a newer survivor turns up.

const mockQuestion = jest.fn<Promise<string>, [string]>();
jest.mock("node:readline/promises", () => ({
  createInterface: () => ({
    question: mockQuestion,
    on: () => undefined,
    once: () => undefined,
    close: () => undefined,
  }),
}));

capturedOutput();
const warnings = () => jest.mocked(process.stderr.write).mock.calls.join("");
const { isTTY } = process.stdin;
beforeEach(() => {
  process.stdin.isTTY = true;
  mockQuestion.mockReset();
});
afterEach(() => {
  process.stdin.isTTY = isTTY;
});

function answer(...answers: string[]): void {
  for (const text of answers) mockQuestion.mockResolvedValueOnce(text);
}

describe("`restore latest` prints the command with the backup's URL", () => {
  test.each<[string, (world: World) => unknown, string]>([
    ["a VM is stopped", (world) => world.members[2]?.stopVm(), "is not running"],
    [
      "a disk may have newer data",
      (world) => world.members.map((member) => member.deleteVm()),
      "--ignore-survivors",
    ],
    [
      "a disk would be replaced",
      (world) => world.pending.push(step("replace", "disk", "controller-0-data")),
      "--allow-deletions",
    ],
    ["the stack is locked", (world) => Object.assign(world, { isLocked: true }), "lock"],
    ["the operator declines", () => undefined, "cancelled"],
  ])("if %s", async (_, change, reason) => {
    const world = new World({}, {}, {});
    change(world);
    answer(reason === "cancelled" ? "n" : "y");
    await expect(world.restore("latest", { yes: false, stack: "prod", grant: false })).rejects.toThrow(
      new RegExp(`${reason}.*npx --no etcd-on-gce restore --stack prod ${NEW} --no-grant$`, "s"),
    );
  });

  test("as a dry run, if that was refused", async () => {
    const world = new World({});
    world.members[0]?.stopVm();
    await expect(world.dryRun("latest")).rejects.toThrow(`restore ${NEW} --dry-run`);
  });

  test("unless that backup may have the damage that an unfinished restore is to undo", async () => {
    const world = await new World({}, {}, {}).killRestoreBefore("up");
    await expect(world.restore("latest")).rejects.toThrow(/^(?!.*restore gs:).*now means/s);
  });

  test("unless that backup may be another cluster's", async () => {
    const last = OLD.replace("controller-0", "controller-1");
    const world = new World({}, { backups: { ...OWN_BACKUPS, last } }, {});
    world.members[2]?.stopVm();
    await expect(world.restore("latest")).rejects.toThrow(/^(?!.*restore gs:).*is not running/s);
  });
});

describe("with --ignore-survivors, which a silent disk requires", () => {
  const ASK = { ignoreSurvivors: true, yes: false };
  const NEWER = "warning: controller-1 has newer data than controller-0 (revision 6, compared with 5)";
  let world: World;

  beforeEach(() => {
    world = new World({ revision: 5 }, { revision: 6 }, {}, "lost", "lost");
    world.members[2]?.deleteVm();
  });

  test.each([
    ["after a second question", ASK, 2],
    ["with --yes", { ...ASK, yes: true }, 0],
  ])("the older survivor is restored %s", async (_, options, questions) => {
    answer("y", "y");
    await world.restore("controller-0", options);
    expect(warnings()).toContain(NEWER);
    expect(mockQuestion).toHaveBeenCalledTimes(questions);
    expect(world.last).toContain("-controller-0-");
  });

  test("declining keeps the data, and prints the commands that go on", async () => {
    const options = { ...ASK, bucket: "bucket", bucketProject: "mine" };
    answer("y", "n", "y");
    await expect(world.restore("controller-0", options)).rejects.toThrow(
      /^(?!.*(nothing was changed|--continue)).*etcd is stopped.*restore controller-1 --ignore-survivors --bucket bucket --bucket-project mine\n.*restore --abort$/s,
    );
    expect(world.members[1]).toMatchObject({ data: OWN_DATA, isRunning: false });

    await world.restore("controller-1", options);
    expect(mockQuestion).toHaveBeenCalledTimes(3);
    expect(world.last).toContain("-controller-1-");
  });

  test("a signal ends the wait for the answer", async () => {
    answer("y");
    mockQuestion.mockImplementationOnce(() => {
      world.operator.interrupt.abort(new Error("Interrupted by SIGTERM."));
      return new Promise(() => undefined);
    });
    await expect(world.restore("controller-0", ASK)).rejects.toThrow(/etcd is stopped.*--abort/s);
  });

  test.each([
    ["does not answer", { refusals: { "stored-revision": "CHECK_INTERRUPTED: it was killed" } }],
    ["cannot read its database", { status: { revision: null } }],
  ])("a member that %s during the comparison only causes a warning", async (_, fault) => {
    Object.assign(world.members[1] ?? {}, fault);
    answer("y");
    await world.restore("controller-0", ASK);
    expect(warnings()).toContain("warning: the data of controller-1 could not be compared");
    expect(world.last).toContain("-controller-0-");
  });
});

test("without --ignore-survivors, a comparison that fails ends the restore", async () => {
  const world = new World({ revision: 5 }, { revision: 6 }, "lost", "lost", "lost");
  Object.assign(world.members[1]?.refusals ?? {}, { "stored-revision": "CHECK_INTERRUPTED: it was killed" });
  await expect(world.restore("controller-0")).rejects.toThrow("CHECK_INTERRUPTED");
});

test.each([
  ["is empty", 0],
  ["is damaged", null],
])("a survivor whose database %s is not restored", async (problem, revision) => {
  const world = new World({ revision }, "lost", "lost");
  await expect(world.restore("controller-0")).rejects.toThrow(`the database of controller-0 ${problem}`);
  expect(world.last).toBe("");
});
