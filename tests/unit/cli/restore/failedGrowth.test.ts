import { assess } from "../../../../cli/health/health.ts";
import { restoreName } from "../../../../core/controller/phases.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { step } from "../guard/steps.ts";
import { evidenceOf } from "../health/evidence.ts";
import type { Member } from "./member.ts";
import { OLD, urnOf, World } from "./world.ts";

// Growing from three members to five has failed, and was reverted. The state still has the VM of controller-3.

const printed = capturedOutput();
const DOWN = { state: "stopped", revision: null, memberIds: null } as const;
const BLANK = { ...DOWN, data: "absent" } as const;
const START_THEM = "That is a majority, so start those members instead";

function afterFailedGrowth(...members: ConstructorParameters<typeof World>): World {
  const world = new World(...members);
  world.joins = { deployed: ["controller-0", "controller-1", "controller-2"], converged: [], untouched: [] };
  for (const member of world.members) if (member.status.data === "absent") member.data = "";
  return world;
}

async function statusOf(world: World) {
  const { members, machines, restore } = await world.operator.context({});
  return assess({ ...evidenceOf(), members, machines, restore, joins: world.joins }).findings;
}

const errorOf = (command: Promise<void>) => command.then(String, (error: Error) => error.message);
const stageOf = async (world: World) => (await world.operator.context({})).restore.stage;

describe("after one member has lost its data and two have stopped", () => {
  test("both commands say to start the two, and controller-3 is not told to rejoin", async () => {
    const world = afterFailedGrowth(DOWN, DOWN, BLANK, BLANK);
    const findings = await statusOf(world);
    expect(findings[0]?.problem).toContain("A quorum needs 2 of the 3 members");
    expect(await errorOf(world.restore(OLD))).toContain(START_THEM);
    const added = findings.find(({ member }) => member === "controller-3");
    expect(added?.problem).toBe("controller-3 has not joined the cluster yet.");
    expect([added?.advice, added?.command]).toEqual([expect.not.stringContaining("rejoin"), undefined]);
  });

  test("a restore from a survivor warns that it is not needed", async () => {
    await afterFailedGrowth(DOWN, DOWN, BLANK, BLANK).dryRun("controller-0");
    expect(printed()).toContain("needs no restore");
  });

  test("both count controller-3 if it had joined before it lost its data too", async () => {
    const world = afterFailedGrowth(DOWN, DOWN, BLANK, BLANK);
    world.joins = { ...world.joins, converged: ["controller-3"] };
    expect((await statusOf(world))[0]?.id).toBe("majority-data-lost");
    expect(await errorOf(world.restore(OLD))).toMatch(/To keep it, run: .*restore controller-0/);
  });

  test("both count controller-3 if it does not answer, and its disk is examined before any restore", async () => {
    const world = afterFailedGrowth(DOWN, DOWN, BLANK, BLANK);
    (world.members[3] as Member).stopVm();
    expect((await statusOf(world))[0]?.problem).toContain("A quorum needs 3 of the 4 members");
    for (const source of [OLD, "controller-0"])
      expect(await errorOf(world.restore(source))).toContain("instances start controller-3");
  });
});

test("data on controller-3 is compared with the source's", async () => {
  const world = afterFailedGrowth({ ...DOWN, revision: 5 }, BLANK, BLANK, { ...DOWN, revision: 6 });
  expect(await errorOf(world.restore("controller-0"))).toContain("controller-3 has newer data");
});

describe("a restore that has stopped etcd, and has lost controller-2 since", () => {
  let world: World;
  beforeEach(async () => {
    world = await afterFailedGrowth({}, {}, {}, BLANK).killRestoreBefore("up");
    (world.members[2] as Member).isSilent = true;
  });

  test("names the abort as the way back to service", async () => {
    for (const text of [(await statusOf(world))[0]?.advice, await errorOf(world.restore())])
      expect(text).toContain("brings the cluster back into service");
  });

  test("is aborted without a warning about the quorum", async () => {
    await world.abort();
    expect(jest.mocked(process.stderr.write).mock.calls.join()).not.toContain("too few members");
    expect(world.hasQuorum()).toBe(true);
  });
});

describe("whether a restore has caused the outage", () => {
  /** The other controllers have no record of the restore, as after an abort. */
  async function stoppedOnlyOn(...indexes: number[]): Promise<World> {
    const world = await afterFailedGrowth({}, {}, {}, BLANK).killRestoreBefore("up");
    for (const [index, member] of world.members.entries())
      if (!indexes.includes(index)) Object.assign(member, { marker: null, isDisabled: false });
    return world;
  }

  test("it has if it has stopped two of the three members", async () => {
    expect(await stageOf(await stoppedOnlyOn(0, 1))).toBe("stopped");
  });

  test("controller-3 does not make up a majority, so the other members' later writes are protected", async () => {
    const world = await stoppedOnlyOn(0, 3);
    expect(await stageOf(world)).toBe("downAnyway");
    expect(await errorOf(world.restore())).toContain(START_THEM);
  });
});

describe("a restore whose run has put the backup on the three members", () => {
  async function withSilent(...indexes: number[]): Promise<World> {
    const world = await afterFailedGrowth({}, {}, {}, BLANK).killRestoreBefore("up");
    for (const [index, member] of world.members.slice(0, 3).entries()) {
      member.replaceData(OLD);
      world.resources.add(urnOf("command:remote:Command", restoreName(`member-${index}`, OLD)));
    }
    for (const index of indexes) (world.members[index] as Member).isSilent = true;
    return world;
  }

  test.each([[[1]], [[1, 3]]])("cannot be aborted while %j may have started on it", async (silent) => {
    const world = await withSilent(...silent);
    expect(await errorOf(world.abort())).toContain("may have started on the restored data");
  });

  test("can be aborted while only controller-3 is silent", async () => {
    expect(await stageOf(await withSilent(3))).toBe("stopped");
  });
});

describe("a restore from the deployed commit deletes what the failed run has added", () => {
  const leftovers = (deletionProtection: boolean) => [
    step("delete", "vm", "controller-3", { outputs: { deletionProtection } }),
    step("delete", "disk", "controller-4-data"),
  ];
  const withPending = (...pending: World["pending"]) =>
    Object.assign(afterFailedGrowth(DOWN, BLANK, BLANK, BLANK), {
      pending,
      resources: new Set(pending.map(({ urn }) => urn)),
    });

  test.each([
    [true, /failed run has added controller-3\b.*no data.*--allow-deletions.*#deletion-protection/s],
    [false, /failed run has added controller-3 and controller-4.*no data.*--allow-deletions/s],
  ])("with protection %s, the refusal does not blame the checkout", async (isProtected, wayOut) => {
    const world = withPending(...leftovers(isProtected));
    const error = await errorOf(world.restore("controller-0"));
    expect(error).toMatch(wayOut);
    expect(error).not.toMatch(/check out|undeployed|revert/i);
    expect(world.calls).toEqual([]);
  });

  test.each([true, false])(
    "it still does for a deployed controller, with protection %s",
    async (isProtected) => {
      const deployed = step("delete", "vm", "controller-2", { outputs: { deletionProtection: isProtected } });
      const error = await errorOf(withPending(...leftovers(isProtected), deployed).restore("controller-0"));
      expect(error).toContain("check out the deployed commit");
      expect(error).toMatch(/failed run has added controller-3/);
    },
  );

  test("another cluster's controller is not taken for one of them", async () => {
    const world = withPending(step("delete", "vm", "green-controller-3"));
    world.resources.clear();
    expect(await errorOf(world.restore("controller-0"))).not.toContain("failed run");
  });
});
