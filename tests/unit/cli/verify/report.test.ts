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
  test("a CA with ten days left is due, and is drift with --expiry-days 21", () => {
    const recordedExpiry = { "ca-1": new Date(NOW.getTime() + 240 * HOUR_MS).toISOString() };
    expect(verified({ recordedExpiry }).text).toMatch(row("expiry", "due due due"));
    expect(verified({ recordedExpiry, expiryDays: 21 }).text).toMatch(row("expiry", "DRIFT DRIFT DRIFT"));
  });

  test("missing dates do not pass", () => {
    expect(verified({ recordedExpiry: {} })).toMatchObject({
      hasDrift: true,
      findings: [{ id: "expiry-unknown" }],
    });
  });

  test("a replaced client certificate is due until the old one expires, and is not drift", () => {
    const replacedExpiry = { "etcd-client": "2030-01-20T00:00:00Z" };
    const before = verified({ replacedExpiry });
    expect(before.hasDrift).toBe(false);
    expect(before.text).toMatch(/^API servers +due.*expires in 18 days, at 2030-01-20 00:00:00 UTC/ms);
    expect(verified({ replacedExpiry, now: new Date("2030-01-20T01:00:00Z") }).text).toMatch(
      /stopped working at .*\n.* caCertPem now/,
    );
    expect(verified({ replacedExpiry, now: new Date("2030-02-01") }).findings).toEqual([]);
  });

  test("during a CA rotation it is due before step 3, however long the old one lasts", () => {
    const recordedExpiry = { "ca-1": "2039-06-01T00:00:00Z", "ca-2": "2040-01-01T00:00:00Z" };
    const rotating = { recordedExpiry, replacedExpiry: { "etcd-client": "2039-06-01T00:00:00Z" } };
    const { text } = verified({ ...rotating, cas: { caActive: 2, caTrusted: [1, 2] } });
    expect(text).toMatch(/^API servers +due.*the new one and its key before step 3/ms);
    expect(text).not.toContain("2039");
    expect(verified({ ...rotating, cas: { caActive: 1, caTrusted: [1, 2] } }).text).not.toContain("due");
  });

  test("if the new one ends with the same CA, the advice is a rotation", () => {
    const end = "2030-03-01T00:00:00Z";
    const { text } = verified({ recordedExpiry: { "ca-1": end }, replacedExpiry: { "etcd-client": end } });
    expect(text).toMatch(/fix: +The new certificate stops working at the same time, .*Rotate the CA/);
  });

  test("a replaced client certificate is due only in the old one's last year", () => {
    expect(verified({ replacedExpiry: { kubernetes: "2039-06-01T00:00:00Z" } }).text).not.toContain("due");
    expect(verified({ replacedExpiry: { kubernetes: "2031-01-01T11:00:00Z" } }).text).toMatch(
      /^API servers +due/m,
    );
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
