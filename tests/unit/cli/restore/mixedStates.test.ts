import { reached } from "../../../../cli/members/survey.ts";
import { commandTo } from "../../../../cli/restore/advice.ts";
import type { RestoreContext } from "../../../../cli/restore/context.ts";
import { describeNextSteps } from "../../../../cli/restore/describe.ts";
import { finishRestore } from "../../../../cli/restore/finish.ts";
import { unrecordedBackupRefusal } from "../../../../cli/restore/latest.ts";
import type { ReadAccess } from "../../../../cli/restore/readAccess.ts";
import { hasStartedOn, restoreProgress } from "../../../../cli/restore/stage.ts";
import { stateRecordsIn } from "../../../../cli/restore/stateRecords.ts";
import { restoreName } from "../../../../core/controller/phases.ts";
import { capturedOutput, type FakeMember, fakeControllers, HEALTHY } from "../commands/fakeControllers.ts";
import { backupAt, evidenceOf, OWN_BACKUPS, STOPPED } from "../health/evidence.ts";
import { OLD, World } from "./world.ts";

// In these states, something holds for some members and not for others. Only such a state tells "all" from "any".

capturedOutput();

const inProgress = { backup: OLD, source: OLD, beganMs: 1, configKey: null, grant: null };
const empty = { ...STOPPED, data: "absent" } as const;
const NO_RECORDS = stateRecordsIn([]);

/** @param silentAtStart the controllers that did not answer when the restore began. Format 8b7490b2 has no record. */
const stopped = (silentAtStart?: string[]): FakeMember => ({
  ...STOPPED,
  restore: { ...HEALTHY.restore, inProgress, isEtcdDisabled: true, silentAtStart },
});

const surveyed = (...members: FakeMember[]) => evidenceOf({ members }).members;
const progressOf = (...members: FakeMember[]) =>
  restoreProgress({ members: surveyed(...members), facts: NO_RECORDS, machines: new Map(), configured: OLD });
const stageOf = (...members: FakeMember[]) => progressOf(...members).stage;

test("a restore has been called off if one serving member has no marker", () => {
  const marked = { restore: { ...HEALTHY.restore, inProgress } };
  expect([stageOf(marked, marked, marked), stageOf(marked, marked, {})]).toEqual(["begun", "calledOff"]);
});

test.each<[string, FakeMember]>([
  ["is still enabled", STOPPED],
  ["is silent", "lost"],
])("without a marker, a restore is only requested while one member %s", (_, third) => {
  const disabled = { ...STOPPED, restore: { ...HEALTHY.restore, isEtcdDisabled: true } };
  expect([stageOf(disabled, disabled, disabled), stageOf(disabled, disabled, third)]).toEqual([
    "stopped",
    "requested",
  ]);
});

test("a restore does not revoke access that one silent controller may record as someone else's", () => {
  expect(progressOf(stopped(), stopped(), stopped()).ownsAccess).toBe(true);
  expect(progressOf(stopped(), stopped(), "lost").ownsAccess).toBe(false);
});

test("a backup in the outputs counts as started while one disk has data", () => {
  const facts = { ...NO_RECORDS, restoredBackups: [OLD] };
  expect(
    hasStartedOn(OLD, {
      members: surveyed(empty, STOPPED, empty),
      facts,
      machines: new Map(),
      configured: OLD,
    }),
  ).toBe(true);
});

test("--ignore-survivors is left to the marker if one controller can hold that", () => {
  const options = { configKey: "restoreFrom", grant: true, ignoreSurvivors: true };
  const context = { options, members: surveyed("lost", stopped(), "lost") } as RestoreContext;
  expect(commandTo("continue", context)).toMatch(/restore --continue$/);
});

test("a backup that its member has not recorded is refused, although another member has recorded a later one", () => {
  const recording = (last: string) => ({ backups: { ...OWN_BACKUPS, last } });
  const members = surveyed(recording(backupAt(3)), recording(backupAt(1, "controller-1")));
  const facts = { ...NO_RECORDS, controllers: members.map(({ controller }) => controller) };
  expect(unrecordedBackupRefusal(backupAt(2), { members, facts } as unknown as RestoreContext)).toContain(
    "no member of this cluster has a record of it",
  );
});

describe("a restore that has stopped only a minority", () => {
  test("has not stopped the cluster if, beside a silent member, one with data was left alone", () => {
    expect(stageOf(stopped(["controller-1"]), "lost", STOPPED)).toBe("downAnyway");
  });

  test("has stopped the cluster if one member's record says that the others were silent", () => {
    const others = ["controller-2", "controller-3", "controller-4"];
    expect(stageOf(stopped(others), stopped(), "lost", "lost", "lost")).toBe("stopped");
  });

  test("has not stopped the cluster if one member's record says that those with empty disks had answered", () => {
    expect(stageOf(stopped([]), stopped(), empty, empty, empty)).toBe("downAnyway");
  });
});

test("no member has started on a backup that one of them lacks, even if a failed run has added controllers", () => {
  const { members, joins } = evidenceOf({ members: Array(5).fill("lost"), deployed: 3 });
  function stageAfter(...restored: string[]) {
    const names = ["controller-0", ...restored.map((member) => restoreName(member, OLD))];
    const resources = names.map((name) => ({ name, urn: "" }));
    return restoreProgress({
      members,
      facts: { ...NO_RECORDS, joins, resources },
      machines: new Map(),
      configured: OLD,
    }).stage;
  }
  expect(stageAfter("member-0", "member-1")).toBe("maybeStopped");
  expect(stageAfter("member-0", "member-1", "member-2")).toBe("unknown");
});

test("a survivor is refused if one other member has newer data, although another has older data", async () => {
  const crashing = { state: "stopped", data: "unreadable" } as const;
  const world = new World({ revision: 5 }, { ...crashing, revision: 4 }, { ...crashing, revision: 6 });
  await expect(world.restore("controller-0")).rejects.toThrow(/controller-2 has newer data/);
});

test("a restore has not succeeded while one member runs on other data", async () => {
  const restored = { restore: { ...HEALTHY.restore, history: [OLD] } };
  const controllers = fakeControllers([], restored, {}, restored);
  const context = { options: {}, stack: { facts: () => ({ controllers }) } } as unknown as RestoreContext;
  const access = { release: async () => {} } as ReadAccess;
  await expect(finishRestore(OLD, access, context)).rejects.toThrow(`${OLD} was not restored`);
});

test.each<[string, FakeMember]>([
  ["revisions have moved backwards", { version: "3.4.10" }],
  ["Check that a backup", { backups: OWN_BACKUPS }],
])("the next steps say %j if that applies to one member", (step, member) => {
  const members = reached(surveyed({}, member, {}));
  expect(describeNextSteps(OLD, members, { options: {} } as RestoreContext)).toContain(step);
});
