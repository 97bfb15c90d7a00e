import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { isInCrashLoop } from "../../../cli/health/crashes.ts";
import type { MemberStatus } from "../../../client/requests.ts";
import { differenceOf, patched } from "../../screens/difference.ts";
import { EditedAnswers, NAMES } from "../../screens/editedAnswers.ts";
import { normalised } from "../../screens/normalise/index.ts";
import { ANSWERS_DIR, answersTo, readRecording } from "../../screens/recording.ts";

const STATES = readdirSync(ANSWERS_DIR).map((file) => basename(file, ".json"));

function statusesOf({ recording }: EditedAnswers): MemberStatus[] {
  return answersTo(normalised(recording), "status-with-probes").map(({ answer }) => answer);
}

test.each(STATES)("%s has only fixed values", (name) => {
  const recording = readRecording(name);
  expect(normalised(recording)).toEqual(recording);
});

test("a slower run of a cluster with other IDs gives the same recording", () => {
  const answers = new EditedAnswers();
  const healthy = structuredClone(answers.recording);
  answers.recording.now = new Date((answers.nowS + 200) * 1000).toISOString();
  for (const name of NAMES)
    Object.assign(answers.status(name), {
      clusterId: "123456789abcdef",
      sizeBytes: 9e7,
      walFsync: { p99Ms: 60, samples: 7 },
    });
  const id = answers.status("controller-2").memberIds?.["controller-2"] as string;
  const text = JSON.stringify(answers.recording).replaceAll(id, "fedcba987654321");
  expect(normalised(JSON.parse(text))).toEqual(healthy);
});

test("different IDs stay different, a member stays behind, and an old backup stays old", () => {
  const answers = new EditedAnswers();
  Object.assign(answers.status("controller-0"), { clusterId: "123456789abcdef", revision: 40 });
  Object.assign(answers.status("controller-1"), { revision: 40 });
  Object.assign(answers.status("controller-2"), { revision: 7 });
  Object.assign(answers.status("controller-2").backups ?? {}, { ageSeconds: 5 * 3600 + 17 });
  const [first, second, third] = statusesOf(answers) as [MemberStatus, MemberStatus, MemberStatus];
  expect([first.clusterId === second.clusterId, second.clusterId === third.clusterId]).toEqual([false, true]);
  expect([first.revision === second.revision, Number(third.revision) < Number(second.revision)]).toEqual([
    true,
    true,
  ]);
  expect(third.backups?.ageSeconds).toBe(5 * 3600);
});

test.each([
  [[20, 14, 8, 2], true],
  [[52, 46, 40], false],
  [[900, 8, 2], false],
])("crashes %j seconds ago are a crash loop: %s", (ages, isLoop) => {
  const answers = new EditedAnswers();
  const failures = ages.map((ageS) => ({ time: answers.nowS - ageS, result: "signal" }));
  const crashes = {
    windowHours: 24,
    count: ages.length,
    last: { ...failures.at(-1) },
    areAcknowledged: false,
  };
  Object.assign(answers.status("controller-0"), { failures, crashes });
  const [status] = statusesOf(answers) as [MemberStatus];
  expect([isInCrashLoop(status), status.crashes?.count]).toEqual([isLoop, ages.length]);
});

test("a patch has only what differs, and keeps null apart from a missing key", () => {
  const base = {
    same: 1,
    emptied: { a: 1 },
    removed: null,
    shorter: [{ a: 1, b: 1 }, { a: 2 }],
    cleared: [{ a: 1 }],
  };
  const value = { same: 1, emptied: null, shorter: [{ a: 1, b: 2 }], cleared: [], added: { a: null } };
  const patch = differenceOf(base, value);
  expect(patch).toEqual({
    emptied: null,
    removed: "<absent>",
    shorter: { 0: { b: 2 }, 1: "<absent>" },
    cleared: [],
    added: { a: null },
  });
  expect(patched(base, patch)).toEqual(value);
});
