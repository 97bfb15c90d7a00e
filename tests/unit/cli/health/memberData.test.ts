import { assess } from "../../../../cli/health/health.ts";
import { ControllerError } from "../../../../client/errors.ts";
import type { FakeMember } from "../commands/fakeControllers.ts";
import { ALL_GONE, evidenceOf, NO_QUORUM, STOPPED } from "./evidence.ts";

const SSH = "npx --no etcd-on-gce ssh --stack prod controller-1 sudo";
const UNREADABLE = { ...STOPPED, data: "unreadable" } as const;
const UNMOUNTED = { ...STOPPED, data: "unknown", dataDisk: null } as const;

const judged = (...members: FakeMember[]) => assess(evidenceOf({ members }));

test("unreadable data is moved aside for a rejoin while all other members are healthy", () => {
  const { findings, nextCommand } = judged({}, UNREADABLE, {});
  expect(findings).toMatchObject([{ id: "data-unreadable", member: "controller-1" }]);
  expect(nextCommand?.split(" && ")).toEqual([
    `${SSH} systemctl stop etcd`,
    `${SSH} mv /mnt/disks/etcd/data/member /mnt/disks/etcd/archive-20300101T120000Z`,
    "pulumi up --replace '**::member-1-converge' --stack prod",
  ]);
});

test.each<[string, FakeMember[]]>([
  ["it is the only member", [UNREADABLE]],
  ["another member is stopped", [NO_QUORUM, UNREADABLE, STOPPED]],
  ["another member's data is unreadable too", [NO_QUORUM, UNREADABLE, UNREADABLE]],
  ["the others are split", [{}, UNREADABLE, { clusterId: "1" }]],
  ["the others' data differs", [{}, UNREADABLE, { isBehind: { "controller-0": true } }]],
  ["another of five members is silent", [{}, UNREADABLE, {}, {}, "lost"]],
])("unreadable data stays in place if %s", (_, members) => {
  const finding = judged(...members).findings.find(({ id }) => id === "data-unreadable");
  expect(finding?.advice).toMatch(/leave that data in place/i);
  expect(finding?.command).toBeUndefined();
});

test("a member without data does not rejoin while it could copy either of two that disagree", () => {
  const { findings } = judged({}, { ...STOPPED, data: "absent" }, { isBehind: { "controller-0": true } });
  expect(findings).toMatchObject([
    { id: "data-differs", advice: expect.stringContaining("Save the data of each") },
    { id: "member-no-data", command: undefined },
  ]);
});

test("unmounted disks are mounted, not restored, even if they are a majority", () => {
  const { findings, nextCommand } = judged(NO_QUORUM, UNMOUNTED, UNMOUNTED);
  expect(findings.map(({ id }) => id)).toEqual(["no-quorum", "data-disk-unmounted", "data-disk-unmounted"]);
  expect(nextCommand).toBe(`${SSH} systemctl start --no-block etcd`);
});

test("a new VM has no etcd to start, so Pulumi mounts its disk", () => {
  expect(judged({}, { ...UNMOUNTED, version: "" }, {}).nextCommand).toBe("pulumi up --refresh --stack prod");
});

describe("of five members", () => {
  const BLANK = { ...STOPPED, data: "absent" } as const;
  const REMOVE = "npx --no etcd-on-gce etcdctl --stack prod --on controller-0 member remove";
  const BOTH = "--replace '**::member-1-converge' --replace '**::member-2-converge'";

  test.each<[string, FakeMember, string]>([
    ["has lost its data too", BLANK, BOTH],
    ["was rolled back", { ...STOPPED, isRolledBack: true }, BOTH],
    ["has lost its VM and its disk", "lost", "--replace '**::member-1-converge' --refresh"],
  ])("one without data is removed together with another that %s", (_, other, flags) => {
    const machines = other === "lost" ? { 2: ALL_GONE } : {};
    const { nextCommand } = assess(evidenceOf({ members: [{}, BLANK, other, {}, {}], machines }));
    expect(nextCommand?.split(" && ")).toEqual([
      `${REMOVE} ffed16798470cab5`,
      `${REMOVE} 3a57933972cb5131`,
      `pulumi up ${flags} --stack prod`,
    ]);
  });

  test("two that have been removed already only have to join", () => {
    const healthy = { memberIds: { "controller-0": "1", "controller-3": "4", "controller-4": "5" } };
    expect(judged(healthy, BLANK, BLANK, healthy, healthy).nextCommand).toBe(
      `pulumi up ${BOTH} --stack prod`,
    );
  });

  test.each<[string, FakeMember]>([
    ["has no data", BLANK],
    ["has unreadable data too", UNREADABLE],
  ])("one with unreadable data only moves it aside if another %s", (_, other) => {
    expect(judged({}, UNREADABLE, other, {}, {}).nextCommand?.split(" && ")).toEqual([
      `${SSH} systemctl stop etcd`,
      `${SSH} mv /mnt/disks/etcd/data/member /mnt/disks/etcd/archive-20300101T120000Z`,
    ]);
  });

  test("one without data waits until another's unreadable data has been moved aside", () => {
    expect(judged({}, BLANK, UNREADABLE, {}, {}).nextCommand).toContain("controller-2 sudo mv");
  });

  test("one without data waits for another that is only stopped", () => {
    expect(judged({}, BLANK, STOPPED, {}, {}).nextCommand).toContain("controller-2 sudo journalctl");
  });
});

test("the only member saves its data if its write-ahead log is gone, because it cannot rejoin", () => {
  expect(judged({ data: "absent" }).nextCommand).toMatch(/ backup .* --output /);
});

test("a disk that was unmounted under a running etcd is reported", () => {
  expect(judged({}, { data: "unknown", dataDisk: null }, {}).findings).toMatchObject([
    { id: "data-disk-unmounted" },
  ]);
});

describe("a controller that a failed run has added", () => {
  const BLANK = { ...STOPPED, data: "absent" } as const;
  const findingOf = (members: FakeMember[], deployed = 3, converged: string[] = []) =>
    assess(evidenceOf({ members, deployed, converged })).findings.find(
      ({ member }) => member === "controller-3",
    );

  test.each<[string, FakeMember]>([
    ["member-no-data", BLANK],
    ["data-disk-unmounted", { ...UNMOUNTED, version: "" }],
    ["host-key-mismatch", new ControllerError("host-key", "Host key verification failed")],
  ])("has not joined yet, and is neither offered a repair nor said to have data: %s", (id, added) => {
    const finding = findingOf([{}, {}, {}, added]);
    expect(finding).toMatchObject({ id, problem: "controller-3 has not joined the cluster yet." });
    expect(finding?.command).toBeUndefined();
    expect(finding?.advice).toMatch(/set controllerCount back.*#deletion-protection/);
    expect(finding?.advice).not.toContain("rejoin");
  });

  test.each<[string, FakeMember[], number]>([
    ["one", [STOPPED, BLANK, BLANK], 1],
    ["three", [NO_QUORUM, STOPPED, BLANK, BLANK, BLANK], 3],
  ])("does not count towards the majority of a cluster of %s", (_, members, deployed) => {
    const idsWith = (count: number) =>
      assess(evidenceOf({ members, deployed: count })).findings.map(({ id }) => id);
    expect(idsWith(deployed)).toContain("no-quorum");
    expect(idsWith(members.length)).toContain("majority-data-lost");
  });

  test.each<[string, FakeMember[], number, string[]]>([
    ["a successful run has deployed it", [{}, {}, {}, BLANK], 4, []],
    ["no run has recorded its controllers", [{}, {}, {}, BLANK], 0, []],
    ["the cluster lists it", [{ memberIds: { "controller-3": "1" } }, {}, {}, BLANK], 3, []],
    [
      "a member without a quorum lists it",
      [{ ...NO_QUORUM, memberIds: { "controller-3": "1" } }, "lost", "lost", BLANK],
      3,
      [],
    ],
    [
      "it has converged, and no member can list the others",
      [STOPPED, "lost", "lost", BLANK],
      3,
      ["controller-3"],
    ],
  ])("may have lost its data if %s", (_why, members, deployed, converged) => {
    expect(findingOf(members, deployed, converged)?.problem).toBe("controller-3 has no data.");
  });

  test.each<[string, FakeMember, string]>([
    ["lacks its host key", new ControllerError("host-key", ""), "2 of the 3"],
    ["has not mounted its disk", UNMOUNTED, "2 of the 3"],
    ["has data", STOPPED, "3 of the 4"],
  ])("counts only for its data if no phase has succeeded on it: it %s", (_, added, quorum) => {
    const members = [NO_QUORUM, STOPPED, STOPPED, added];
    const [first] = assess(evidenceOf({ members, deployed: 3, untouched: ["controller-3"] })).findings;
    expect(first?.problem).toContain(`A quorum needs ${quorum} members`);
  });

  test.each<[string, FakeMember]>([
    ["is silent", "lost"],
    ["has not mounted its disk", UNMOUNTED],
    ["has data", STOPPED],
  ])("counts if it %s, and only a member without a quorum leaves it out", (_, added) => {
    const [first] = assess(
      evidenceOf({ members: [NO_QUORUM, STOPPED, STOPPED, added], deployed: 3 }),
    ).findings;
    expect(first?.problem).toContain("A quorum needs 3 of the 4 members");
  });

  test.each<[string, FakeMember[], object]>([
    [
      "unreadable data",
      [{}, UNREADABLE, {}],
      { id: "data-unreadable", command: expect.stringContaining(" mv ") },
    ],
    [
      "data that differs",
      [{}, { isBehind: { "controller-0": true, "controller-2": true } }, {}],
      { id: "data-differs" },
    ],
    ["a blocked path", [NO_QUORUM, NO_QUORUM, STOPPED], { id: "member-isolated" }],
  ])("does not change the advice for a member with %s", (_, members, expected) => {
    const { findings } = assess(evidenceOf({ members: [...members, BLANK], deployed: 3 }));
    expect(findings.find(({ member }) => member === "controller-1")).toMatchObject(expected);
  });
});
