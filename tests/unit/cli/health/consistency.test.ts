import { withHashes } from "../../../../cli/health/gatherHashes.ts";
import { assess } from "../../../../cli/health/health.ts";
import { ControllerError } from "../../../../client/errors.ts";
import type { DataHash } from "../../../../client/requests.ts";
import { MAX_HASHED_BYTES } from "../../../../core/limits.ts";
import { FakeClock } from "../../../fakeClock.ts";
import { type FakeMember, HEALTHY } from "../commands/fakeControllers.ts";
import { verified } from "../verify/verified.ts";
import { evidenceOf, STOPPED } from "./evidence.ts";

const A = { revision: 52, compactRevision: 0, hash: 1 };
const B = { ...A, hash: 2 };
const C = { ...A, hash: 3 };
const THREE = [{}, {}, {}];
const REJOIN = expect.stringMatching(
  /controller-1 sudo mv .* && pulumi up --replace '\*\*::member-1-converge'/,
);

const behind = (...indexes: number[]) => ({
  isBehind: {
    ...HEALTHY.isBehind,
    ...Object.fromEntries(indexes.map((index) => [`controller-${index}`, true])),
  },
});

/** Each member's hash, or the reason why it gave none. */
type Round = (DataHash | string)[];

/** Judges these members as `verify` does. A request for hashes gets the next round, and fails if none is left. */
async function compared(members: FakeMember[], ...rounds: Round[]) {
  const ask = jest.fn().mockRejectedValue(new ControllerError("time-limit", "no answer in time"));
  for (const round of rounds) {
    const entries = round.map((answer, index) => [`controller-${index}`, answer] as const);
    const ofType = (type: string) =>
      Object.fromEntries(entries.filter(([, answer]) => typeof answer === type));
    ask.mockResolvedValueOnce({ hashes: ofType("object"), failures: ofType("string") });
  }
  const surveyed = evidenceOf({ members });
  for (const { controller } of surveyed.members) controller.ask = ask;
  const evidence = await withHashes(surveyed, new FakeClock());
  const findings = assess(evidence).findings.filter(({ id }) => id === "data-differs");
  return { findings, unchecked: evidence.unchecked, requests: ask.mock.calls.length };
}

test("equal hashes take one round", async () => {
  expect(await compared(THREE, [A, A, A])).toEqual({ findings: [], unchecked: {}, requests: 1 });
});

test("a member whose hash differs from the majority's twice is told to rejoin", async () => {
  const { findings } = await compared(THREE, [A, B, A], [A, B, A]);
  expect(findings).toMatchObject([{ member: "controller-1", command: REJOIN }]);
});

test("a mismatch that the second round does not repeat is no finding", async () => {
  expect(await compared(THREE, [A, B, A], [A, A, A])).toEqual({ findings: [], unchecked: {}, requests: 2 });
});

test.each<[string, Round[], string]>([
  ["another compact revision", [[A, { ...B, compactRevision: 40 }, A]], "same data of controller-1"],
  ["another revision", [[A, { ...B, revision: 53 }, A]], "same data of controller-1"],
  ["a member's timeout", [[A, "timed out", A]], "same data of controller-1"],
  ["a request that fails", [], "same data"],
  ["a second round that fails", [[A, B, A]], "same data"],
  [
    "a mismatch that moves",
    [
      [A, B, A],
      [A, A, B],
    ],
    "same data",
  ],
])("%s is not checked, and is no finding", async (_, rounds, check) => {
  const { findings, unchecked } = await compared(THREE, ...rounds);
  expect([findings, Object.keys(unchecked)]).toEqual([[], [check]]);
  expect(verified({ unchecked }).text).toMatch(/^same data +\S+ +- /m);
});

test.each<[string, FakeMember[], Round]>([
  ["all three differ", THREE, [A, B, C]],
  ["the third is down", [{}, {}, STOPPED], [A, B]],
  ["only two of five agree", [...THREE, STOPPED, STOPPED], [A, B, A]],
  ["one is behind, and the others differ", [{}, behind(0, 2), {}], [A, "behind", B]],
])("no rejoin is advised if %s", async (_, members, round) => {
  const { findings } = await compared(members, round, round);
  expect(findings).toMatchObject([{ problem: expect.stringContaining("no majority") }]);
  expect(JSON.stringify(findings)).not.toMatch(/rejoin|converge/);
});

test.each<[string, FakeMember[]]>([
  ["a path is blocked", [{ reaches: { "controller-2": { client: true, peer: false } } }, {}, {}]],
  ["another run holds the stop lock", [{ lockHolder: "reboot-1/controller-2" }, {}, {}]],
  ["it alone runs another version", [{}, { version: "3.5.16" }, {}]],
])("the member that differs is named, but gets no command to stop it, while %s", async (_, members) => {
  const { findings } = await compared(members, [A, B, A], [A, B, A]);
  expect(findings.map(({ member, command }) => [member, command])).toEqual([["controller-1", undefined]]);
});

test("two of five that differ get no command, because one could copy its data from the other", async () => {
  const round = [A, B, A, B, A];
  const { findings } = await compared([...THREE, {}, {}], round, round);
  expect(findings.map(({ member, command }) => [member, command])).toEqual([
    ["controller-1", undefined],
    ["controller-3", undefined],
  ]);
});

test("a revision that stays behind fails status, which leaves the rejoin to verify", async () => {
  const members = [{}, behind(0, 2), {}];
  expect(assess(evidenceOf({ members }))).toMatchObject({
    isHealthy: false,
    findings: [{ id: "data-differs", member: "controller-1" }],
    nextCommand: "npx --no etcd-on-gce verify --stack prod",
  });
  expect((await compared(members, [A, "behind", A])).findings).toMatchObject([{ command: REJOIN }]);
});

test("a member that is ahead may have the only copy of some writes", async () => {
  const { findings } = await compared([behind(1), {}, behind(1)], [A, A, A]);
  expect(findings).toMatchObject([
    { member: "controller-1", advice: expect.stringContaining("Save its data") },
  ]);
  expect(findings[0]?.command).toBeUndefined();
});

test("a large database is not hashed, but its revision is still compared", async () => {
  expect(await compared([{ inUseBytes: MAX_HASHED_BYTES + 1 }, behind(0, 2), {}])).toMatchObject({
    findings: [{ member: "controller-1", command: REJOIN }],
    unchecked: { "same data": expect.stringContaining("only the revisions were compared") },
    requests: 0,
  });
});

test("the parts of a split cluster are not compared", async () => {
  expect(await compared([{}, { ...behind(0, 2), clusterId: "1" }, {}])).toMatchObject({
    findings: [],
    requests: 0,
  });
});
