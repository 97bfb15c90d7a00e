import { assess } from "../../../../cli/health/health.ts";
import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { ControllerError } from "../../../../client/errors.ts";
import { backupAt, evidenceOf, HOUR_MS, NOW, OWN_BACKUPS, STOPPED } from "../health/evidence.ts";
import { differing, report, stackExport } from "./cluster.ts";
import { readerOf, STATE } from "./computeResources.ts";
import { verified } from "./verified.ts";

const row = (check: string, cells: string) => new RegExp(`^${check} +${cells.replaceAll(" ", " +")}$`, "m");

/** A cluster whose release of etcd has no known defect, so that the report has no note. */
const WITHOUT_DEFECTS = stackExport(3, "", "3.6.9999");

test("a cluster without drift, of which everything could be checked, gets a clean verdict", () => {
  expect(verified({ state: WITHOUT_DEFECTS }).text).toMatch(/ok\n\nEverything is as declared\.\n$/);
});

test("a protected cluster without backups gets a note, and does not fail", () => {
  const { text, hasDrift } = verified({ state: WITHOUT_DEFECTS, isProtected: true });
  expect([hasDrift, text]).toEqual([false, expect.stringMatching(/^Note: .* has no backups/m)]);
  expect(verified({ isProtected: true, bucket: [backupAt(1)] }).text).not.toContain("has no backups");
});

test("a difference is in its member's column, with both values and the fix", () => {
  const disabled = differing("unit", "unit-state", "unit UnitFileState", "enabled", "disabled");
  const { text } = verified({ state: WITHOUT_DEFECTS, reports: [report(), disabled, report()] });
  expect(text).toMatch(row("unit", "ok DRIFT ok"));
  expect(text).toContain(`
controller-1: unit UnitFileState
  declared: enabled
  found:    disabled
  fix:      pulumi up --replace '**::member-1-install' --stack prod
            Check out the deployed commit first: docs/operate/incidents.md#check-out-the-deployed-commit

1 difference between the declared and the running cluster.
`);
});

test("it reports what status reports, with the same IDs and words", () => {
  const situation = {
    members: [
      { alarms: ["NOSPACE"] },
      STOPPED,
      { rebootReasons: ["a new kernel"], backups: { ...OWN_BACKUPS, isTimerOn: false } },
    ],
    bucket: [],
  };
  const ofStatus = assess(evidenceOf(situation)).findings.map(({ id, problem }) => [id, problem]);
  expect(ofStatus).toHaveLength(5);
  const ofVerify = verified(situation).findings.map(({ id, found }) => [id, found]);
  expect(ofVerify.sort()).toEqual(ofStatus.sort());
});

test("a pending reboot is shown as due, with the command, and is not drift", () => {
  const { hasDrift, text } = verified({ members: [{}, { rebootReasons: ["a new kernel"] }, {}] });
  expect(hasDrift).toBe(false);
  expect(text).toMatch(row("reboot", "ok due ok"));
  expect(text).toContain("fix:      Run `npx --no etcd-on-gce reboot --stack prod`");
});

test("a defragmentation that is due is not drift, but a nearly full database is", () => {
  const due = verified({ members: [{}, { sizeBytes: 2 ** 28 }, {}] });
  const nearlyFull = verified({ members: [{}, { sizeBytes: 0.9 * 2 ** 31 }, {}] });
  expect([due.hasDrift, nearlyFull.hasDrift]).toEqual([false, true]);
  expect(due.text).toMatch(row("database", "ok due ok"));
  expect(due.text).toContain("etcd-on-gce defrag");
});

describe("with --config-file", () => {
  const target = { stack: "prod", configFile: "other.yaml" };
  const BLANK = { ...STOPPED, data: "absent" } as const;
  const inProgress = { backup: backupAt(1), source: backupAt(1), beganMs: 1, configKey: null, grant: null };
  const restore = { inProgress, unstarted: "", history: [], fingerprint: "" };

  test("a fix runs Pulumi with the same file", () => {
    const disabled = differing("unit", "unit-state", "unit UnitFileState", "enabled", "disabled");
    expect(verified({ target, reports: [report(), disabled, report()] }).findings[0]?.fix).toBe(
      "pulumi up --replace '**::member-1-install' --stack prod --config-file other.yaml",
    );
  });

  test.each([
    ["restore-unfinished", { members: [STOPPED, STOPPED, { ...STOPPED, restore }] }],
    ["majority-data-lost", { members: [STOPPED, BLANK, BLANK] }],
  ])("%s says how to give that file to restore", (id, situation) => {
    const fixIn = ({ findings }: ReturnType<typeof verified>) => findings.find((each) => each.id === id)?.fix;
    expect(fixIn(verified({ ...situation, target }))).toContain("copy other.yaml to Pulumi.prod.yaml");
    expect(fixIn(verified(situation))).not.toContain("--config-file");
  });
});

test("a slow disk does not fail it", () => {
  expect(verified({ members: [{}, { walFsync: { p99Ms: 500, samples: 9000 } }, {}] }).hasDrift).toBe(false);
});

test("a cluster-wide difference marks every column and points to the docs", () => {
  const { text } = verified({ members: [{}, {}, { clusterId: "1" }] });
  expect(text).toMatch(row("one cluster", "DRIFT DRIFT DRIFT"));
  expect(text).toMatch(/fix: .* docs\/operate\/repairs.md#a-split-cluster/);
});

test("a controller that does not answer is not shown as drift", () => {
  const { text } = verified({ members: [{}, "lost", {}], reports: [report(), "timed out", report()] });
  expect(text).toMatch(row("reached by SSH", "ok - ok"));
});

test("a refused key is not blamed on the VM", () => {
  const refused = new ControllerError("key-refused", "Permission denied (publickey)");
  const { findings } = verified({
    members: [{}, refused, {}],
    reports: [report(), refused.message, report()],
  });
  expect(findings).toMatchObject([
    { id: "login-refused", fix: expect.stringContaining("pulumi up --refresh") },
  ]);
});

test("a controller that reports its status, but fails the check, does not pass", () => {
  expect(verified({ reports: [report(), "its answer was cut off", report()] }).findings).toMatchObject([
    { id: "check-failed", check: "reached by SSH", found: "its answer was cut off" },
  ]);
});

describe("backups", () => {
  const members = [{ backups: { ...OWN_BACKUPS, last: backupAt(0.3) } }, {}, {}];

  test("an empty bucket is drift, whatever the members remember", () => {
    expect(verified({ members, bucket: [backupAt(0.3)] }).text).toMatch(row("backups", "ok ok ok"));
    const { hasDrift, text } = verified({ members, bucket: [] });
    expect(hasDrift).toBe(true);
    expect(text).toMatch(row("backups", "DRIFT DRIFT DRIFT"));
  });

  test("a bucket that cannot be listed is reported as not checked, which alone is not drift", () => {
    const { hasDrift, text } = verified({
      members,
      bucket: "not checked",
      unchecked: { "backup bucket": "403" },
    });
    expect(hasDrift).toBe(false);
    expect(text).toContain("Not checked: backup bucket: 403\nEverything that was checked is as declared.");
  });
});

describe("certificates", () => {
  const replaced = (replacedCertificateExpiry: object) => ({ outputs: { replacedCertificateExpiry } });

  test.each([
    ["ca-1", 1, {}, "DRIFT"],
    ["ca-1", 21 * 24, {}, "DRIFT"],
    ["ca-1", 21 * 24 + 1, {}, "due"],
    ["ca-1", 240, { renewalHours: 48 }, "DRIFT"],
    ["ca-1", 1, { expiryDays: 0 }, "due"],
    ["etcd-client", 21 * 24, {}, "DRIFT"],
    ["etcd-client", 21 * 24 + 1, {}, "due"],
    ["etcd-client", 49, { renewalHours: 48 }, "due"],
    ["etcd-client", 48, { renewalHours: 48 }, "DRIFT"],
    ["etcd-client", 49, { renewalHours: 48, expiryDays: 3 }, "DRIFT"],
  ])("%s with %i hours left and %j is %s", (name, hours, options, cell) => {
    const recordedExpiry = { [name]: new Date(NOW.getTime() + hours * HOUR_MS).toISOString() };
    const { text, hasDrift } = verified({ recordedExpiry, ...options });
    expect(text).toMatch(row("expiry", `${cell} ${cell} ${cell}`));
    expect(hasDrift).toBe(cell === "DRIFT");
  });

  test("missing dates do not pass", () => {
    expect(verified({ recordedExpiry: {} })).toMatchObject({
      hasDrift: true,
      findings: [{ id: "expiry-unknown" }],
    });
  });

  test("a replaced client certificate is due until the old one expires, and is not drift", () => {
    const renewed = replaced({ "etcd-client": "2030-01-20T00:00:00Z" });
    const before = verified(renewed);
    expect(before.hasDrift).toBe(false);
    expect(before.text).toMatch(/^API servers +due.*expires in 18 days, at 2030-01-20 00:00:00 UTC/ms);
    expect(verified({ ...renewed, now: new Date("2030-01-20T01:00:00Z") }).text).toMatch(
      /stopped working at .*\n.* caCertPem now/,
    );
    expect(verified({ ...renewed, now: new Date("2030-02-01") }).findings).toEqual([]);
  });

  describe("while two CAs are trusted", () => {
    const END = "2039-06-01T00:00:00Z";
    const textWith = (caActive: number, byCa?: object) =>
      verified({
        recordedExpiry: { "ca-1": END, "ca-2": "2040-01-01T00:00:00Z" },
        outputs: {
          settings: { caActive, caTrusted: [1, 2] },
          replacedCertificateExpiry: { "etcd-client": END },
          replacedExpiryByCa: byCa && { "etcd-client": byCa },
        },
      }).text;

    test.each([
      ["step 2", 2, { "ca-1": END }, 1],
      ["step 2 in format 5644450f", 2, undefined, 1],
      ["the rollback of step 2", 1, { "ca-1": END, "ca-2": END }, 2],
    ])(
      "after %s, it is due before the other CA is removed, however long the old one lasts",
      (_, active, byCa, other) => {
        const text = textWith(active, byCa);
        expect(text).toMatch(new RegExp(`^API servers +due.*its key before CA ${other} is removed`, "ms"));
        expect(text).not.toContain("2039");
      },
    );

    test.each([
      ["step 1", 1, { "ca-1": END }],
      ["step 1 in format 5644450f", 1, undefined],
      ["step 1 towards a CA with a lower number", 2, { "ca-2": END }],
    ])("%s gives no reminder, despite an earlier renewal", (_, active, byCa) => {
      expect(textWith(active, byCa)).not.toContain("due");
    });
  });

  test("if the new one ends with the same CA, the advice is a rotation", () => {
    const end = "2030-03-01T00:00:00Z";
    const { text } = verified({ recordedExpiry: { "ca-1": end }, ...replaced({ "etcd-client": end }) });
    expect(text).toMatch(/fix: +The new certificate stops working at the same time, .*Rotate the CA/);
  });

  test("a replaced client certificate is due only in the old one's last year", () => {
    expect(verified(replaced({ kubernetes: "2039-06-01T00:00:00Z" })).text).not.toContain("due");
    expect(verified(replaced({ kubernetes: "2031-01-01T11:00:00Z" })).text).toMatch(/^API servers +due/m);
  });
});

describe("Google Cloud", () => {
  test("a change is drift, in the column of its controller", async () => {
    const cloud = await checkCloud(STATE, readerOf({ vm: { tags: { items: ["web"] } } }));
    const { hasDrift, text, findings } = verified({ cloud });
    expect([hasDrift, findings[0]?.id]).toEqual([true, "cloud-property-differs"]);
    expect(text).toMatch(row("VM properties", "ok DRIFT ok"));
  });

  test("if the API call fails, its rows are not ok and the verdict says so", async () => {
    const { text } = verified({
      cloud: await checkCloud(STATE, () => Promise.reject(new Error("HTTP 403"))),
    });
    expect(text).toMatch(row("firewall", "- - -"));
    expect(text).toContain(
      "Not checked: firewall, network, addresses, disks, VM properties, metadata, whether the VMs' consoles can be read: HTTP 403",
    );
    expect(text).not.toContain("Everything is as declared");
  });
});
