import { assess } from "../../../../cli/health/health.ts";
import { stateRecordsIn } from "../../../../cli/restore/stateRecords.ts";
import { COMMAND_TYPE, renderPhase } from "../../../../core/controller/phases.ts";
import { GENERATION_LABEL } from "../../../../core/plan/generation.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { evidenceOf } from "../health/evidence.ts";
import { resource } from "../verify/computeResources.ts";
import type { Member } from "./member.ts";
import { Operator } from "./operator.ts";
import { NEW, OLD, World } from "./world.ts";

// Every disk is lost, so no controller can record the restore. Its `pulumi up` creates new disks, and then fails.

const printed = capturedOutput();
const CONTINUE = "npx --no etcd-on-gce restore --stack prod --continue";

const WITHOUT_KEY: Partial<Member> = { isSilent: true, failureKind: "host-key" };
const UNMOUNTED = { status: { data: "unknown", dataDisk: null, version: "" } } as const;

/** How far the run has got with each new VM. */
const FAILURES: [string, Partial<Member>[]][] = [
  ["before the VMs have their host keys", [WITHOUT_KEY, WITHOUT_KEY, WITHOUT_KEY]],
  ["to create the VMs", Array(3).fill({ isLost: true, data: "an empty disk" })],
  ["before the disks are mounted", [UNMOUNTED, UNMOUNTED, UNMOUNTED]],
  ["at another point on each VM", [{}, UNMOUNTED, WITHOUT_KEY]],
];

/** Makes every `pulumi up` fail, until {@link removeCause} is called. */
function failingWorld(left = [WITHOUT_KEY, WITHOUT_KEY, WITHOUT_KEY]): World {
  const world = new World("lost", "lost", "lost");
  world.afterVms = () => {
    for (const [index, member] of world.members.entries()) Object.assign(member, left[index]);
    throw new Error("it failed");
  };
  return world;
}

function removeCause(world: World): void {
  world.afterVms = () => {
    for (const member of world.members) Object.assign(member, { isSilent: false, status: {} });
  };
}

async function failedWorld(left?: Partial<Member>[]): Promise<World> {
  const world = failingWorld(left);
  await expect(world.restore(OLD)).rejects.toThrow("it failed");
  // A command that is killed has no chance to revoke its grant.
  world.canRead = true;
  removeCause(world);
  return world;
}

async function healthOf(world: World, pendingPhases: string[] = []) {
  const { members, machines, restore } = await world.operator.context({});
  return assess({ ...evidenceOf({ pendingPhases }), members, machines, restore });
}

describe.each(FAILURES)("a restore onto new disks that fails %s", (_, left) => {
  test("names only --continue, also when it fails again", async () => {
    const world = failingWorld(left);
    for (const source of [OLD, undefined])
      await expect(world.restore(source)).rejects.toThrow(
        /^(?!.*(--abort|SSH access|delete the VM)).*it failed.*restore --continue/s,
      );
  });

  test("is the next command of status, which offers no abort", async () => {
    const { nextCommand, findings } = await healthOf(await failedWorld(left));
    expect(nextCommand).toBe(CONTINUE);
    expect(findings.map(({ advice }) => advice).join("\n")).not.toContain("--abort");
  });

  test("is the only command that status offers", async () => {
    const { findings } = await healthOf(await failedWorld(left), ["member-0-install"]);
    expect(new Set(findings.flatMap(({ command }) => command ?? []))).toEqual(new Set([CONTINUE]));
    expect(findings.map(({ advice }) => advice).join("\n")).not.toMatch(/run `pulumi up/i);
  });

  test("is finished by --continue, which warns of no newer data, and revokes the grant", async () => {
    const world = await failedWorld(left);
    await world.restore();
    expect([world.last, world.canRead]).toEqual([OLD, false]);
    expect(printed()).not.toContain("may have newer data");
  });
});

test.each([
  ["the same backup from another checkout", OLD, (world: World) => new Operator(world)],
  ["another backup", NEW, (world: World) => world.operator],
])("restoring %s takes no new disk for a survivor, and revokes the grant", async (_, backup, operatorOf) => {
  const world = await failedWorld();
  await operatorOf(world).restore(backup);
  expect([world.last, world.canRead]).toEqual([backup, false]);
});

test.each([
  ["after it has created the disks", []],
  ["before it has recorded anything", ["it failed"]],
])("a `pulumi up` that fails %s leaves no grant behind", async (_, failures) => {
  const world = Object.assign(failingWorld(), { failures });
  await expect(world.restore(OLD)).rejects.toThrow("it failed");
  expect(world.canRead).toBe(false);
  removeCause(world);
  await world.restore();
  expect([world.last, world.canRead]).toEqual([OLD, false]);
});

test("an abort revokes the grant", async () => {
  const world = await failedWorld();
  await world.abort();
  expect([world.operator.configured, world.canRead]).toEqual(["", false]);
});

describe("the state's word that the disks are new", () => {
  test("does not count against a member that shows its data", async () => {
    const world = await failedWorld([{ data: "recovered by hand" }, WITHOUT_KEY, WITHOUT_KEY]);
    await expect(world.restore()).rejects.toThrow("data also exists on controller-0");
  });

  test("does not count against a disk that has been recreated from a snapshot since", async () => {
    const world = await failedWorld();
    Object.assign(world.members[0] as Member, { isLost: true, isDiskCopy: true, data: "from a snapshot" });
    expect((await healthOf(world)).nextCommand).not.toBe(CONTINUE);
    for (const source of [undefined, OLD, NEW])
      await expect(world.restore(source)).rejects.toThrow("a member may have newer data");
  });

  test("does not count for a restore that only the stack file names", async () => {
    const world = await failedWorld();
    world.operator.configured = NEW;
    await expect(world.restore()).rejects.toThrow("a member may have newer data");
  });
});

describe("the state shows only new disks", () => {
  const NAMES = ["controller-0", "controller-1"];
  const APPLIED = { vmFingerprints: {}, appliedVms: { "controller-0": { instanceId: "old" } } };

  /**
   * The state has no VMs, as after a refresh that has found them deleted.
   *
   * @param bootstrappedOn the ID of the VM on which the first member's `bootstrap` last ran, if it has run.
   */
  function hasOnlyNewDisks(outputs: object, generations: number[], bootstrappedOn?: string): boolean {
    const update = renderPhase("bootstrap", { instance: bootstrappedOn } as never);
    return stateRecordsIn([
      resource("pulumi:pulumi:Stack", "stack", {}, outputs),
      ...generations.map((generation, index) => {
        const labels = generation > 0 ? { [GENERATION_LABEL]: String(generation) } : {};
        return resource("gcp:compute:Disk", `${NAMES[index]}-data`, { labels }, { labels });
      }),
      ...(bootstrappedOn === undefined ? [] : [resource(COMMAND_TYPE, "member-0-bootstrap", { update })]),
    ]).hasOnlyNewDisks;
  }

  test.each<[string, boolean, Parameters<typeof hasOnlyNewDisks>]>([
    ["after every disk was lost", true, [APPLIED, [1, 1], "old"]],
    ["after that has happened twice", true, [{ ...APPLIED, generation: 1 }, [2, 2], "old"]],
    ["in a new stack", true, [{}, [0, 0]]],
    ["with the first disks", false, [APPLIED, [0, 0], "old"]],
    ["once a run has succeeded with them", false, [{ ...APPLIED, generation: 1 }, [1, 1], "old"]],
    ["if one comes from a snapshot, which has no labels", false, [APPLIED, [1, 0], "old"]],
    ["once a failed run has started a member on them", false, [APPLIED, [1, 1], "new"]],
    ["in a stack that has lost its outputs", false, [{}, [0, 0], "old"]],
    ["if it does not say where a member was started", false, [{}, [0, 0], ""]],
    ["if it has no disks, which Google may still have", false, [APPLIED, [], "old"]],
  ])("%s: %s", (_, expected, state) => expect(hasOnlyNewDisks(...state)).toBe(expected));
});
