import { consistencyFindings, hasMemberBehind } from "../../../../cli/health/consistency.ts";
import { withHashes } from "../../../../cli/health/gatherHashes.ts";
import { assess } from "../../../../cli/health/health.ts";
import { convergeAgain } from "../../../../cli/health/memberData.ts";
import { requireQuorumWithout } from "../../../../cli/health/paths.ts";
import { hasQuorum, isNeverStarted } from "../../../../cli/health/service.ts";
import { countMembers } from "../../../../cli/members/membership.ts";
import { MAX_HASHED_BYTES } from "../../../../core/limits.ts";
import { type FakeMember, forEachController, HEALTHY } from "../commands/fakeControllers.ts";
import { evidenceOf, NO_QUORUM, STOPPED } from "./evidence.ts";

// In these states, something holds for some members and not for others. Only such a state tells "all" from "any".

const behind = (...indexes: number[]) => ({
  isBehind: {
    ...HEALTHY.isBehind,
    ...Object.fromEntries(indexes.map((index) => [`controller-${index}`, true])),
  },
});

test("a member that is behind only one other is behind", () => {
  expect(hasMemberBehind(evidenceOf({ members: [{}, behind(0), {}] }).members)).toBe(true);
});

test("members that each agree with a third, but not with each other, are no majority", () => {
  const members = [behind(1), {}, {}, STOPPED, behind(0, 1, 2)];
  expect(consistencyFindings(evidenceOf({ members }))).toMatchObject([
    { problem: expect.stringContaining("no majority") },
  ]);
});

describe("a member whose hash differs", () => {
  function findingsFor(...members: FakeMember[]) {
    const same = { revision: 52, compactRevision: 0, hash: 1 };
    const hashes = { ...forEachController(same), "controller-1": { ...same, hash: 2 } };
    return consistencyFindings({ ...evidenceOf({ members }), hashes });
  }

  test("keeps its data if even one member is behind it", () => {
    expect(findingsFor(behind(1), {}, {})).toMatchObject([
      { member: "controller-1", advice: expect.stringContaining("Save its data") },
    ]);
  });

  test("is behind if even one member is ahead of it", () => {
    expect(findingsFor({}, behind(0), {})).toMatchObject([
      { member: "controller-1", problem: expect.stringContaining("stays behind") },
    ]);
  });

  test("is not excused by its version if one member of the majority runs that too", () => {
    expect(findingsFor({ version: "3.5.16" }, { version: "3.5.16" }, {})).toMatchObject([
      { member: "controller-1", advice: expect.stringContaining("Move its data aside") },
    ]);
  });
});

test("a database that is too large to hash says if one pair of revisions could not be compared either", async () => {
  const members = [{ inUseBytes: MAX_HASHED_BYTES + 1 }, { isBehind: { "controller-0": false } }, {}];
  const { unchecked } = await withHashes(evidenceOf({ members }));
  expect(unchecked["same data"]).toContain("some revisions could not be compared");
});

test("denied access is reported if only one member has seen it", () => {
  const { findings } = assess(evidenceOf({ members: [{}, { isAccessDenied: true }, {}] }));
  expect(findings.map(({ id }) => id)).toEqual(["access-denied"]);
});

test("a converge that is one of several pending phases needs no --replace", () => {
  const evidence = evidenceOf({ pendingPhases: ["member-1-converge", "member-2-converge"] });
  expect(convergeAgain("controller-1", evidence)).toBe("pulumi up --stack prod");
});

test("one of five members may stop while another is cut off, because the other three have a quorum", () => {
  const blocked = { client: true, peer: false };
  const connected = { reaches: { ...HEALTHY.reaches, "controller-4": blocked } };
  const { members } = evidenceOf({
    members: [connected, connected, connected, connected, { reaches: forEachController(blocked) }],
  });
  expect(() => requireQuorumWithout("controller-0", members)).not.toThrow();
});

test("a cluster whose first run is unfinished has started if one member has data", () => {
  const empty = { ...STOPPED, data: "absent" } as const;
  const hasStarted = (first: FakeMember) =>
    !isNeverStarted(evidenceOf({ members: [first, empty, empty], pendingPhases: ["member-0-converge"] }));
  expect([hasStarted(STOPPED), hasStarted(empty)]).toEqual([true, false]);
});

test("one healthy member's list is enough to show that the controllers of a failed run have not joined", () => {
  const members: FakeMember[] = [{ memberIds: null }, {}, { memberIds: null }, "lost", "lost"];
  expect(countMembers(evidenceOf({ members, deployed: 3 }))).toBe(3);
});

test("one member that lacks a quorum shows that there is none, whatever the silent ones are doing", () => {
  expect(hasQuorum(evidenceOf({ members: [NO_QUORUM, STOPPED, "lost", "lost", "lost"] }))).toBe(false);
});
