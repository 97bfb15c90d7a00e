import { assess } from "../../../../cli/health/health.ts";
import type { FailureKind } from "../../../../client/errors.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { evidenceOf } from "../health/evidence.ts";
import { type Member, OWN_DATA } from "./member.ts";
import { NEW, OLD, World } from "./world.ts";

// `status` and `restore` give the same advice for a VM that does not come back.

const printed = capturedOutput();
const GUIDE = "docs/operate/repairs.md#a-vm-does-not-come-back";
const NO_CAPACITY = "The zone does not have enough resources available to fulfill the request.";

async function statusOf(world: World) {
  const { members, machines, restore } = await world.operator.context({});
  const { findings, nextCommand } = assess({ ...evidenceOf({ target: {} }), members, machines, restore });
  return { advice: findings.map(({ advice }) => advice).join("\n"), nextCommand };
}

function errorOf(command: Promise<void>): Promise<string> {
  return command.then(
    () => Promise.reject(new Error("the command succeeded")),
    (error: Error) => error.message,
  );
}

function silence(world: World, count: number, failureKind: FailureKind): World {
  for (const member of world.members.slice(-count))
    Object.assign(member, { isSilent: true, isRunning: false, failureKind });
  return world;
}

describe("VMs that run but do not answer", () => {
  test.each(["latest", "controller-0", "controller-1"])(
    "are reset, and then recreated, before a restore of %s",
    async (source) => {
      const world = silence(new World({}, {}, {}), 2, "timeout");
      const { advice, nextCommand } = await statusOf(world);
      expect(nextCommand).toContain("get-serial-port-output controller-1");
      expect(advice).toContain("delete no data disk");
      const [beforeFlag] = (await errorOf(world.restore(source))).split("--ignore-survivors");
      for (const text of [advice, beforeFlag]) {
        expect(text).toMatch(/member is down, reset.*delete the VM, which keeps its data disk.*up --refresh/);
        expect(text).toContain(GUIDE);
      }
    },
  );

  test.each<[FailureKind, number, number]>([
    ["local", 2, 3],
    ["tunnel", 2, 3],
    ["bastion", 2, 3],
    ["key-refused", 2, 3],
    ["sudo-refused", 2, 3],
    ["host-key", 2, 3],
    ["failed", 2, 3],
    ["invalid-answer", 2, 3],
    ["timeout", 3, 3],
    ["timeout", 1, 1],
  ])("are left alone after the failure %s on %d of %d", async (kind, count, size) => {
    const cluster = () => new World(...Array(size).fill({}));
    const world = silence(cluster(), count, kind);
    const unfinished = silence(await cluster().killRestoreBefore("up"), count, kind);
    const texts = [
      (await statusOf(world)).advice,
      await errorOf(world.restore("latest")),
      await errorOf(unfinished.restore(undefined, { ignoreSurvivors: true })),
    ];
    expect(texts.join("\n")).not.toMatch(/reset|delete (?!no data disk)/i);
  });

  test("get a warning before a serving cluster is stopped, and the abort is named as the way back", async () => {
    const world = silence(new World({}, {}, {}), 1, "timeout");
    const error = await errorOf(world.restore(OLD));
    expect(printed()).toMatch(
      /^warning: controller-2 did not answer.*while the cluster is serving.*^Steps:/ms,
    );
    for (const text of [error, (await statusOf(world)).advice])
      expect(text).toMatch(/controller-2.*restore --abort` brings the cluster back into service/);
    await world.abort();
    expect(world.hasQuorum()).toBe(true);
  });

  test("still lead to the guide if none answers", async () => {
    expect((await statusOf(silence(new World({}, {}, {}), 3, "timeout"))).advice).toContain(GUIDE);
  });
});

describe("a VM that a failed update has left stopped", () => {
  function failUpdate(world: World, index: number): World {
    Object.assign(world.members[index] as Member, { hasFailedUpdate: true }).stopVm();
    return world;
  }

  test.each([
    ["the cluster is serving", OLD, {}],
    ["it may have newer data", OLD, { state: "stopped" }],
    ["it is the source", "controller-2", { state: "stopped" }],
  ] as const)("is started by a refresh if %s", async (_, source, other) => {
    const world = failUpdate(new World({}, other, {}), 2);
    expect((await statusOf(world)).nextCommand).toBe("pulumi up --refresh");
    const error = await errorOf(world.restore(source));
    expect(error).toContain("Run `pulumi up --refresh`");
    expect(error).not.toContain("instances start");
  });

  test("waits until a VM without a data disk is deleted, because the refresh would not set up its new disk", async () => {
    const world = failUpdate(new World({}, {}, {}), 0);
    world.members[1]?.deleteDisk();
    expect((await statusOf(world)).nextCommand).toContain("instances delete controller-1");
    expect(await errorOf(world.restore(OLD, { ignoreSurvivors: true }))).toMatch(
      /instances delete controller-1.*up --refresh/s,
    );
  });

  test("is started by hand once a restore has stopped the cluster", async () => {
    const world = failUpdate(await new World({}, {}, {}).killRestoreBefore("up"), 2);
    const { advice, nextCommand } = await statusOf(world);
    expect([nextCommand, advice]).toEqual([
      expect.stringContaining("restore --continue"),
      expect.not.stringContaining("--refresh"),
    ]);
    expect(await errorOf(world.restore(NEW))).toContain("instances start controller-2");
  });
});

describe("in a zone without capacity", () => {
  test("a stopped VM gets another machine type, and is not deleted", async () => {
    const world = new World({}, {}, {});
    world.members[2]?.stopVm();
    const { advice, nextCommand } = await statusOf(world);
    expect(nextCommand).toContain("instances start controller-2");
    for (const text of [advice, await errorOf(world.restore(OLD))]) {
      expect(text).toMatch(/no capacity.*machineType.*repairs\.md#the-zone-has-no-capacity/);
      expect(text).not.toMatch(/delete/i);
    }
  });

  test("a missing VM gets a warning before a serving cluster is stopped", async () => {
    const world = new World({}, {}, {});
    world.members[2]?.deleteVm();
    expect((await statusOf(world)).advice).toMatch(/no capacity.*machineType/);
    await world.restore(OLD);
    expect(printed()).toMatch(
      /^warning: The VM of controller-2 is gone.*`pulumi up --refresh` first.*^Steps:/ms,
    );
  });

  test("a missing VM gets no such warning if the cluster is down already", async () => {
    await new World("lost", "lost", "lost").restore(OLD);
    expect(printed()).not.toContain("is gone");
  });

  test("a restore that cannot create a VM names the abort as the way back to service", async () => {
    const world = Object.assign(new World({}, {}, {}), { failures: [NO_CAPACITY, NO_CAPACITY] });
    world.members[2]?.deleteVm();
    const errors = [await errorOf(world.restore(OLD)), await errorOf(world.restore())];
    const { advice, nextCommand } = await statusOf(world);
    expect(nextCommand).toContain("--continue");
    for (const text of [...errors, advice]) {
      expect(text).toMatch(/controller-2.*restore --abort` brings the cluster back into service/);
      expect(text).not.toMatch(/delete/i);
    }
    await world.abort();
    expect([world.hasQuorum(), world.members[0]?.data]).toEqual([true, OWN_DATA]);
  });

  test("a failure before `pulumi up` is not blamed on capacity", async () => {
    const world = new World({ revision: 5 }, { revision: 6 }, "lost", "lost", "lost");
    expect(await errorOf(world.restore("controller-0"))).toMatch(/^(?!.*capacity).*has newer data/s);
  });

  test.each([
    ["it is too late", "bootstrap phase 1", 1],
    ["too few members are left", "up", 2],
  ])("the abort is not promised to help if %s", async (_, step, lost) => {
    const world = await new World({}, {}, {}).killRestoreBefore(step);
    for (const member of world.members.slice(-lost)) member.deleteVm();
    world.failures = [NO_CAPACITY];
    const error = await errorOf(world.restore(undefined, { ignoreSurvivors: true }));
    expect(error).toContain("machineType");
    expect(error + (await statusOf(world)).advice).not.toContain("back into service");
  });
});
