import { assess } from "../../../../cli/health/health";
import type { CheckReport } from "../../../../client/requests";
import { evidenceOf, NO_QUORUM, STOPPED } from "../health/evidence";
import { differing, report } from "./cluster";
import { verified } from "./verified";

// The screens in tests/screens have one fault each. These tests add a second one.

const FROZEN = { ...STOPPED, state: "unhealthy" } as const;
const EDITED = ["file-changed", "/etc/etcd/etcd.env", "a", "b"] as const;
const EXPIRED = ["certificate-invalid", "the certificate", "valid", "expired"] as const;
const NOT_SERVED = ["certificate-not-served", "the certificate on both ports", "it", "none"] as const;

/** The report of a controller whose etcd does not answer. */
function silent(differences: CheckReport["differences"] = {}): CheckReport {
  return report({
    differences: {
      ...report().differences,
      certificates: [[...NOT_SERVED]],
      version: [["check-failed", "version", "an answer", "curl failed"]],
      ...differences,
    },
    cluster: "",
    leader: "",
    members: [],
  });
}

function shown(situation: Parameters<typeof verified>[0]): string[] {
  const { findings } = verified(situation);
  return findings.filter(({ isConsequence }) => !isConsequence).map(({ id, where }) => `${id} ${where}`);
}

test("the unit's state stays in the JSON, with the fix of the stopped member", () => {
  const reports = [
    report(),
    silent({ unit: [["unit-state", "unit ActiveState", "active", "inactive"]] }),
    report(),
  ];
  const { findings } = verified({ members: [{}, STOPPED, {}], reports });
  expect(findings).toMatchObject([
    { id: "member-stopped", isConsequence: false },
    { id: "unit-state", isConsequence: true, fix: findings[0]?.fix },
  ]);
});

test("an expired certificate comes before the member that it has stopped", () => {
  const reports = [report(), silent({ certificates: [[...EXPIRED], [...NOT_SERVED]] }), report()];
  expect(shown({ members: [{}, STOPPED, {}], reports })).toEqual([
    "certificate-invalid controller-1",
    "member-stopped controller-1",
  ]);
});

test.each<[string, CheckReport["differences"], string]>([
  ["a disabled unit", { unit: [["unit-state", "unit UnitFileState", "enabled", "disabled"]] }, "unit-state"],
  [
    "an edited module",
    { files: [["file-changed", "/usr/local/lib/etcd-node/main.py", "a", "b"]] },
    "file-changed",
  ],
])("%s comes after the stopped member, because it cannot be the cause", (_, differences, id) => {
  expect(shown({ members: [{}, STOPPED, {}], reports: [report(), silent(differences), report()] })).toEqual([
    "member-stopped controller-1",
    `${id} controller-1`,
  ]);
});

test("an edited file comes after a frozen member, because its fix would hang", () => {
  const reports = [report(), silent({ files: [[...EDITED]] }), report()];
  expect(shown({ members: [{}, FROZEN, {}], reports })).toEqual([
    "member-unhealthy controller-1",
    "file-changed controller-1",
  ]);
});

test("an edited file on another controller comes after the stopped member", () => {
  const reports = [differing("files", ...EDITED), silent(), report()];
  expect(shown({ members: [{}, STOPPED, {}], reports })).toEqual([
    "member-stopped controller-1",
    "file-changed controller-0",
  ]);
});

test("an unfinished up does not explain an edited file on a controller that it has finished", () => {
  const reports = [differing("files", ...EDITED), report(), differing("files", ...EDITED)];
  expect(shown({ reports, pendingPhases: ["member-2-converge", "membership"] })).toEqual([
    "up-unfinished cluster",
    "file-changed controller-0",
  ]);
});

test("the first command is the next one of status, although a full database is more severe", () => {
  const members = [{ alarms: ["NOSPACE"] }, STOPPED, {}];
  const [first] = verified({ members, reports: [report(), silent(), report()] }).findings;
  expect(first?.fix).toContain(`Run \`${assess(evidenceOf({ members })).nextCommand}\``);
});

test("a split is reported while a member is stopped, with only the IDs that were reported", () => {
  const { findings } = verified({
    members: [{}, STOPPED, { clusterId: "1" }],
    reports: [report(), silent(), report({ cluster: "1" })],
  });
  expect(findings).toMatchObject([
    { id: "cluster-split" },
    { id: "member-stopped" },
    {
      id: "cluster-id-differs",
      found: "controller-0: ef37ad9dc622abac, controller-2: 1",
      isConsequence: true,
    },
  ]);
});

test("a member list that is reported without a quorum is still compared", () => {
  const members = [...report().members, "aaaa, unstarted, , https://10.240.0.13:2380, , false"];
  const reports = [report({ members, leader: "0" }), silent(), silent()];
  expect(shown({ members: [NO_QUORUM, STOPPED, STOPPED], reports })).toContain(
    "member-list-differs controller-0",
  );
});

test("a healthy member that does not answer a check does not pass, and is not counted as a difference", () => {
  const { hasDrift, text } = verified({ reports: [report(), silent({ certificates: [] }), report()] });
  expect(hasDrift).toBe(true);
  expect(text).toMatch(/\nThe cluster could not be verified, because some checks got no answer\.\n$/);
});

test("the last line counts a difference, but not the controller that did not answer", () => {
  const reports = [differing("files", ...EDITED), "timed out", report()];
  expect(verified({ members: [{}, "lost", {}], reports }).text).toMatch(
    /\n1 difference between .* Some checks got no answer\.\n$/,
  );
});

test("a state key that differs comes before any fix that runs Pulumi", () => {
  const key = { id: "state-key-differs", where: "cluster", check: "brought up" } as const;
  const cloud = { differences: [{ ...key, what: "key", declared: "a", found: "b", fix: "" }], unchecked: {} };
  expect(shown({ cloud, pendingPhases: ["membership"] })).toEqual([
    "state-key-differs cluster",
    "up-unfinished cluster",
  ]);
});
