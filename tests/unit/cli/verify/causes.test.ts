import { assess } from "../../../../cli/health/health.ts";
import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { metadataDifferences } from "../../../../cli/verify/metadata.ts";
import type { CheckReport } from "../../../../client/requests.ts";
import { backupAt, evidenceOf, NO_QUORUM, NOW, OWN_BACKUPS, STOPPED } from "../health/evidence.ts";
import { differing, report } from "./cluster.ts";
import { readerOf, STATE } from "./computeResources.ts";
import { verified } from "./verified.ts";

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
    reports: [report(), silent(), report()],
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
  const reports = [report({ members }), silent(), silent()];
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
  const key = { id: "state-key-differs", row: ["brought up", "key", "a"] } as const;
  const cloud = { differences: [{ ...key, problem: "b", advice: "" }], unchecked: {} };
  expect(shown({ cloud, pendingPhases: ["membership"] })).toEqual([
    "state-key-differs cluster",
    "up-unfinished cluster",
  ]);
});

describe("while an up is unfinished", () => {
  const pendingPhases = ["member-1-converge", "membership"];
  const listing = (members: string[]) => Array(3).fill(report({ members }));
  const listDiffers = [0, 1, 2].map((n) => `member-list-differs controller-${n}`);

  test("a changed peer URL comes first, with its own fix", () => {
    const reports = listing(report().members.map((line) => line.replace("10.240.0.10:2380", "other:2380")));
    expect(shown({ reports, pendingPhases })).toEqual([...listDiffers, "up-unfinished cluster"]);
    expect(verified({ reports, pendingPhases }).findings[0]?.fix).toContain("member update");
  });

  test("a member that was added by hand is shown", () => {
    const reports = listing([...report().members, "aaaa, unstarted, , https://10.240.0.99:2380, , false"]);
    expect(shown({ reports, pendingPhases })).toEqual(["up-unfinished cluster", ...listDiffers]);
  });

  test("it explains every check of a new VM that it has not set up yet", () => {
    const blank = silent({
      unit: [["unit-state", "unit LoadState", "loaded", "not-found"]],
      files: [[...EDITED]],
      certificates: [["check-failed", "certificates", "an answer", "no file"]],
    });
    expect(
      shown({ members: [{}, STOPPED, {}], reports: [report(), blank, report()], pendingPhases }),
    ).toEqual(["member-stopped controller-1", "up-unfinished cluster"]);
  });

  test("it does not explain what only an install phase that has finished could repair", () => {
    const node = silent({
      "data disk": [["file-changed", "/var/lib/etcd/member/snap/db", "etcd:etcd", "root:root"]],
    });
    const situation = { members: [{}, STOPPED, {}], reports: [report(), node, report()], pendingPhases };
    expect(shown(situation)[0]).toBe("file-changed controller-1");
    expect(verified(situation).findings[0]?.fix).toMatch(
      / --replace '\*\*::member-1-install'.* once no other run /,
    );
    const beforeInstall = { ...situation, pendingPhases: ["member-1-install", ...pendingPhases] };
    expect(shown(beforeInstall)).not.toContain("file-changed controller-1");
  });

  test("a wrong version on a member that it has finished is shown, and nothing is to be replaced", () => {
    const reports = [differing("version", "wrong-version", "etcd server", "a", "b"), report(), report()];
    expect(shown({ reports, pendingPhases })).toEqual([
      "up-unfinished cluster",
      "wrong-version controller-0",
    ]);
    expect(verified({ reports, pendingPhases }).text).not.toContain("--replace");
  });

  test("the command of a later finding does not become the next one", () => {
    const members = [{ rebootReasons: ["a new kernel"] }, {}, {}];
    expect(assess(evidenceOf({ members, pendingPhases })).nextCommand).toBeUndefined();
  });
});

describe("a failed backup", () => {
  const failed = {
    members: [{}, { backups: { ...OWN_BACKUPS, failure: "no token" } }, {}],
    bucket: [backupAt(0.5)],
  };

  test("comes after a missing routing rule, but before a check that has failed", () => {
    const node = differing("hardening", "metadata-rule-missing", "routing rule 90", "present", "missing");
    node.differences.VM = [["check-failed", "VM", "an answer", "curl failed"]];
    expect(shown({ ...failed, reports: [report(), node, report()] })).toEqual([
      "metadata-rule-missing controller-1",
      "backup-failed controller-1",
      "check-failed controller-1",
    ]);
  });

  test.each([
    ["machine type", { machineType: "zones/z/machineTypes/e2-micro" }, "backup-failed"],
    [
      "service account",
      { serviceAccounts: [{ email: "other@example.com", scopes: [] }] },
      "cloud-property-differs",
    ],
  ])("with a changed %s", async (_, vm, first) => {
    const ids = shown({ ...failed, cloud: await checkCloud(STATE, readerOf({ vm })) });
    expect(ids).toEqual(
      expect.arrayContaining(["backup-failed controller-1", "cloud-property-differs controller-1"]),
    );
    expect(ids[0]).toBe(`${first} controller-1`);
  });
});

test.each([
  ["a silent controller", "22", "lost" as const, "cloud-resource-deleted"],
  ["a silent controller", "2380", "lost" as const, "member-unreachable"],
  ["a frozen member", "2379", FROZEN, "member-unhealthy"],
  ["an isolated member", "2379", NO_QUORUM, "member-isolated"],
  ["an isolated member", "2379-2380", NO_QUORUM, "cloud-resource-deleted"],
])("with %s and a deleted firewall rule for port %s", async (_, port, member, first) => {
  const rules = STATE.filter(({ type }) => type === "gcp:compute:Firewall").map((rule) => ({
    ...rule,
    inputs: { ...rule.inputs, allows: [{ protocol: "tcp", ports: [port] }] },
  }));
  const cloud = await checkCloud(rules, async () => undefined);
  expect(verified({ members: [{}, member, {}], cloud }).findings[0]?.id).toBe(first);
});

test("a crash loop is shown while the member is stopped between two crashes", () => {
  const last = { time: NOW.getTime() / 1000 - 5, result: "oom-kill" };
  const crashes = { windowHours: 24, count: 40, last, areAcknowledged: false };
  expect(
    shown({ members: [{}, { ...STOPPED, crashes }, {}], reports: [report(), silent(), report()] }),
  ).toEqual(["member-stopped controller-1", "member-crashed controller-1"]);
});

test("without a quorum, an edited file comes after the stopped members", () => {
  const reports = [silent({ files: [[...EDITED]] }), silent(), silent()];
  expect(verified({ members: [STOPPED, STOPPED, STOPPED], reports }).findings.at(-1)).toMatchObject({
    id: "file-changed",
    fix: "On hold: the cluster has no quorum.",
  });
});

test("a member that was removed by hand is one difference in the list, whose fix is for that member", () => {
  const survivor = report({ members: report().members.slice(0, 2) });
  const { text } = verified({ members: [{}, {}, STOPPED], reports: [survivor, survivor, silent()] });
  expect(text).toContain("controller-0, controller-1: member list\n");
  expect(text.match(/member-\d-install/g)).toEqual(["member-2-install"]);
});

test("the fix for an added metadata key begins with its removal", () => {
  const [difference] = metadataDifferences(
    "VM",
    {},
    { items: [{ key: "shutdown-script", value: "x" }] },
    "REFRESH",
  );
  expect(difference).toMatchObject({
    command: "REFRESH",
    advice: expect.stringMatching(/^That run removes the key\. .*vmMetadata/),
  });
});
