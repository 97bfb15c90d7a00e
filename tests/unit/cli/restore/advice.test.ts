import { assess } from "../../../../cli/health/health.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { evidenceOf } from "../health/evidence.ts";
import { type Member, OWN_DATA } from "./member.ts";
import { NEW, OLD, World } from "./world.ts";

// In every state of three VMs and their disks, one operator asks `status` and another types `restore latest`. Both must be
// offered the same first step, and the steps must lead to a serving cluster without losing a disk's data.

capturedOutput();

const VMS = ["running", "stopped", "deleted"] as const;
const DISKS = ["kept", "deleted"] as const;
const STATES = VMS.flatMap((vm) => DISKS.map((disk) => ({ vm, disk })));
type State = (typeof STATES)[number];

/** The controllers are interchangeable, so only their numbers in each state matter. */
const CLUSTERS = STATES.flatMap((first, i) =>
  STATES.slice(i).flatMap((second, j) => STATES.slice(i + j).map((third) => [first, second, third])),
).map((states) => [states.map(({ vm, disk }) => `${vm} VM, ${disk} disk`).join("; "), states] as const);

function worldOf(states: readonly State[], restoreFrom: string): World {
  const world = new World({}, {}, {});
  world.operator.configured = restoreFrom;
  states.forEach(({ vm, disk }, index) => {
    const member = world.members[index] as Member;
    if (disk === "deleted") member.deleteDisk();
    if (vm === "stopped") member.stopVm();
    if (vm === "deleted") member.deleteVm();
  });
  return world;
}

async function nextCommandOfStatus(world: World): Promise<string | undefined> {
  const { members, machines, restore } = await world.operator.context({});
  return assess({ ...evidenceOf({ target: {}, bucket: [NEW] }), members, machines, restore }).nextCommand;
}

/** An abort, a step by hand for each VM, `pulumi up`, and a restore. */
const MAX_STEPS = 6;
const RESTORE_LATEST = "npx --no etcd-on-gce restore latest";

/** The first command in the refusal of `restore latest`, or that command itself if it would go ahead. */
async function firstStepOfRestore(world: World): Promise<string | undefined> {
  world.operator.isKilled = true;
  const { message } = await world.restore("latest").then(
    () => new Error("it has restored"),
    (error: Error) => error,
  );
  world.operator.isKilled = false;
  if (message.startsWith("killed")) return RESTORE_LATEST;
  return /(?:npx|gcloud|pulumi up --refresh)[^`\n]*/.exec(message)?.[0];
}

/** What `pulumi up --refresh` does without a backup to restore. A member without data can only join a quorum. */
function refresh(world: World): void {
  for (const member of world.members) {
    member.recreate();
    member.isRunning = member.data !== "";
  }
  if (world.hasQuorum())
    for (const member of world.members.filter(({ isDiskDeleted }) => !isDiskDeleted))
      Object.assign(member, { data: OWN_DATA, isRunning: true });
}

async function type(command: string, world: World): Promise<void> {
  const [, started] = /^gcloud compute instances start controller-(\d) /.exec(command) ?? [];
  const [, source] = /^npx --no etcd-on-gce restore (\S+)$/.exec(command) ?? [];
  const [, deleted] = / && gcloud compute instances delete controller-(\d) /.exec(command) ?? [];
  if (deleted) return world.members[Number(deleted)]?.deleteVm();
  if (started) return world.members[Number(started)]?.startVm();
  if (source) return source === "--abort" ? world.abort() : world.restore(source);
  expect(command).toBe("pulumi up --refresh");
  if (!world.operator.configured) return refresh(world);
  // The refusal of a pending restore offers the abort first.
  await expect(world.operator.up()).rejects.toThrow(/^[^`]*`npx --no etcd-on-gce restore --abort`/);
  return world.abort();
}

test("the table has every combination, up to symmetry", () => expect(CLUSTERS).toHaveLength(56));

describe.each([
  ["not set", ""],
  ["forgotten", OLD],
])("with restoreFrom %s", (_, restoreFrom) => {
  test.each(CLUSTERS)("%s", async (_, states) => {
    const world = worldOf(states, restoreFrom);
    const typed: string[] = [];
    while (!world.members.every(({ isRunning }) => isRunning)) {
      const command = (await nextCommandOfStatus(world)) ?? "no command";
      // While the cluster is serving, a restore is a rollback that the operator wants, and not a repair.
      if (!world.hasQuorum())
        expect([...typed, await firstStepOfRestore(world)]).toEqual([...typed, command]);
      expect(typed.length).toBeLessThan(MAX_STEPS);
      typed.push(command);
      await type(command, world);
    }

    const kept = states.filter(({ disk }) => disk === "kept").length;
    const expected = [NEW, expect.stringContaining("/survivors/"), OWN_DATA, OWN_DATA][kept];
    expect(world.members.map(({ data }) => data)).toEqual([expected, expected, expected]);
  });
});
