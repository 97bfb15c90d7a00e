import { assess } from "../../../../cli/health/health.ts";
import { withWayOut } from "../../../../cli/restore/advice.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { step } from "../guard/steps.ts";
import { evidenceOf } from "../health/evidence.ts";
import { NEW, OLD, World } from "./world.ts";

// What an unfinished restore leaves behind must not change the meaning of what happens later.

capturedOutput();
const serving = () => new World({}, {}, {});

function crashed(world: World): World {
  for (const member of world.members) member.isRunning = false;
  return world;
}

async function findingsIn(world: World): Promise<string[]> {
  const { members, restore } = await world.operator.context({});
  return assess({ ...evidenceOf(), members, restore }).findings.map(({ id }) => id);
}

describe("an outage that the restore has not caused", () => {
  test.each(["prepare-restore 0", "check-access 0"])(
    "is reported in full after a kill before %s",
    async (call) => {
      const world = crashed(await serving().killRestoreBefore(call));
      expect(await findingsIn(world)).toEqual(
        expect.arrayContaining(["no-quorum", "restore-unfinished", "member-stopped"]),
      );
    },
  );

  test("makes --continue check the survivors and the deletions, whatever was allowed before", async () => {
    const world = crashed(await serving().killRestoreBefore("prepare-restore 0"));
    for (const { marker } of world.members) Object.assign(marker ?? {}, { ignoreSurvivors: true });
    world.pending = [step("delete", "disk", "controller-2-data")];
    await expect(world.restore()).rejects.toThrow("start those members instead");
    await expect(world.restore(undefined, { ignoreSurvivors: true })).rejects.toThrow("--allow-deletions");
    await world.restore(undefined, { ignoreSurvivors: true, allowDeletions: true });
    expect(world.last).toBe(OLD);
  });

  test("is not blamed on a restore that only an outdated stack file names", async () => {
    const world = crashed(serving());
    world.operator.configured = OLD;
    await expect(world.restore()).rejects.toThrow("start those members instead");
  });
});

describe("a backup that the timer makes during `restore latest`", () => {
  const DAMAGED = "gs://bucket/20260131T130000Z-controller-2-3.5.33.db";

  test("does not take the place of the one that was chosen", async () => {
    const world = Object.assign(serving(), { failures: ["it failed"] });
    await expect(world.restore("latest")).rejects.toThrow("restore --continue");
    world.objects.push(DAMAGED);
    await expect(world.restore("latest", { ignoreSurvivors: true })).rejects.toThrow(
      new RegExp(`${NEW}.*now means ${DAMAGED}.*restore --continue`, "s"),
    );
    await world.restore();
    expect(world.last).toBe(NEW);
  });

  test("is warned of if the checks fail, which leaves no marker", async () => {
    const world = Object.assign(serving(), { isLocked: true });
    await expect(world.restore("latest")).rejects.toThrow(`restore ${NEW}`);
  });
});

test("every refusal names the way out if a controller stays silent after its restore phase", async () => {
  const world = await serving().killRestoreBefore("bootstrap phase 0");
  Object.assign(world.members[2] ?? {}, { isSilent: true });
  for (const command of [() => world.restore(), () => world.abort(), () => world.restore(NEW)])
    await expect(command()).rejects.toThrow(
      /controller-2 did not answer.*delete the VM.*continue the restore/,
    );
  world.members[2]?.deleteVm();
  await world.restore();
  expect(world.last).toBe(OLD);
});

test("a broken tunnel is no reason to delete a VM", async () => {
  const context = await serving().operator.context({});
  const members = context.members.map(({ controller }) => ({
    controller,
    error: "not authorized",
    kind: "tunnel" as const,
  }));
  expect(withWayOut("it failed", { ...context, members })).not.toMatch(/reset|delete/);
});

test("if no controller answers, the advice is to check SSH access", async () => {
  const world = await serving().killRestoreBefore("bootstrap phase 0");
  for (const member of world.members) member.isSilent = true;
  await expect(world.abort()).rejects.toThrow(/^(?!.*delete).*No controller answered.*SSH access/s);
});

test("a member that an abort has missed does not explain why the others have lost their data", async () => {
  const world = await serving().killRestoreBefore("up");
  for (const member of world.members.slice(0, 2))
    Object.assign(member, { marker: null, isDisabled: false, data: "" });
  expect(await findingsIn(world)).toContain("majority-data-lost");
});

test("VMs that the restore has recreated do not keep it from continuing, although their disks are not mounted yet", async () => {
  const world = Object.assign(new World("lost", "lost", {}), { failures: ["it failed"] });
  await expect(world.restore(OLD, { ignoreSurvivors: true })).rejects.toThrow("it failed");
  for (const member of world.members.slice(0, 2))
    Object.assign(member, { isLost: false, status: { data: "unknown", version: "" } });
  await world.restore();
  expect(world.last).toBe(OLD);
});

test("before the stop, the refusal of `latest` advises the abort", async () => {
  const world = await serving().killRestoreBefore("begin-restore 1");
  await expect(world.restore("latest")).rejects.toThrow(/now means.*restore --abort/s);
});
