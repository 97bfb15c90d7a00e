import { isDefragDue } from "../../../../cli/health/database.ts";
import { assess } from "../../../../cli/health/health.ts";
import { ControllerError, type FailureKind } from "../../../../client/errors.ts";
import {
  ALL_GONE,
  backupAt,
  evidenceOf,
  HOUR_MS,
  NO_QUORUM,
  NOW,
  OWN_BACKUPS,
  type Situation,
  STOPPED,
  VM_GONE,
} from "./evidence.ts";

const TOOL = "npx --no etcd-on-gce";
const MIB = 2 ** 20;
const QUOTA = 2 ** 31;

function judged(situation: Situation) {
  const health = assess(evidenceOf(situation));
  const ids = health.findings.map(({ id }) => id);
  const text = health.findings.map(({ problem, advice }) => `${problem} ${advice}`).join("\n");
  return { ...health, ids, text, next: health.nextCommand };
}

test("a healthy cluster has no findings", () => {
  expect(judged({})).toMatchObject({ acceptsWrites: true, isHealthy: true, ids: [], next: undefined });
});

test("authentication that denies the members access is one reminder, and the cluster still counts as healthy", () => {
  expect(judged({ members: Array(3).fill({ isAccessDenied: true, lockHolder: null }) })).toMatchObject({
    isHealthy: true,
    findings: [{ id: "access-denied", severity: "reminder" }],
    text: expect.stringMatching(/authentication is on.*repairs.md#authentication/),
  });
});

test.each<[string, Situation, boolean | null]>([
  ["one member is down", { members: [{}, STOPPED, {}] }, true],
  ["NOSPACE is raised", { members: [{ alarms: ["NOSPACE"] }, {}, {}] }, false],
  [
    "a database is at 116% of its quota, without an alarm",
    { members: [{}, { sizeBytes: 1.16 * QUOTA }, {}] },
    false,
  ],
  [
    "CORRUPT makes every member unhealthy",
    { members: Array(3).fill({ state: "unhealthy", alarms: ["CORRUPT"] }) },
    false,
  ],
  ["the survivor has no quorum", { members: ["lost", "lost", NO_QUORUM] }, false],
  ["no controller answers", { members: ["lost", "lost", "lost"] }, null],
  [
    "no controller answers, and two VMs are gone",
    { members: ["lost", "lost", "lost"], machines: { 0: VM_GONE, 1: VM_GONE } },
    false,
  ],
  ["the alarms cannot be read", { members: [{ alarms: null }] }, null],
])(
  "if %s, it is not healthy, and whether it accepts writes is as expected",
  (_, situation, acceptsWrites) => {
    expect(judged(situation)).toMatchObject({ acceptsWrites, isHealthy: false });
  },
);

describe("one member that is down", () => {
  const failing = (kind: FailureKind): Situation => ({
    members: [{}, new ControllerError(kind, "its error"), {}],
  });
  const lost = (machine: object): Situation => ({ members: [{}, "lost", {}], machines: { 1: machine } });

  test("a running VM that the state lacks is not called hung, and gets both ways out", () => {
    const { ids, text } = judged({ ...failing("no-vm"), machines: { 1: {} } });
    expect(ids).toEqual(["member-unreachable"]);
    expect(text).toMatch(
      /may be healthy.*earlier state.*delete the VM.*#a-resource-is-missing-from-the-state/,
    );
    expect(text).not.toMatch(/hung|reset/);
  });
  const gcloud = (verb: string) =>
    `gcloud compute instances ${verb} controller-1 --project=my-project --zone=us-west1-b`;
  const REFRESH = "pulumi up --refresh --stack prod";
  const LOG = `${TOOL} ssh --stack prod controller-1 sudo journalctl -u etcd -n 100 --no-pager`;

  test.each<[string, string | undefined, Situation]>([
    ["vm-missing", REFRESH, lost(VM_GONE)],
    ["disk-missing", REFRESH, lost(ALL_GONE)],
    ["vm-not-running", gcloud("start"), lost({ vmStatus: "TERMINATED" })],
    ["vm-not-running", REFRESH, lost({ vmStatus: "TERMINATED", hasFailedUpdate: true })],
    ["vm-not-running", gcloud("resume"), lost({ vmStatus: "SUSPENDED", hasFailedUpdate: true })],
    [
      "member-restarting",
      `${TOOL} status --stack prod`,
      {
        members: [{ lockHolder: "pulumi-up/controller-1/1" }, "lost", {}],
        machines: { 1: { vmStatus: "TERMINATED", hasFailedUpdate: true } },
      },
    ],
    ["vm-not-running", gcloud("resume"), lost({ vmStatus: "SUSPENDED" })],
    ["vm-not-running", `${TOOL} status --stack prod`, lost({ vmStatus: "STAGING" })],
    ["member-unreachable", gcloud("get-serial-port-output"), lost({})],
    ["member-unreachable", "gcloud compute instances list --project=my-project", failing("timeout")],
    ["login-refused", REFRESH, failing("key-refused")],
    ["host-key-mismatch", `${gcloud("stop")} && ${REFRESH}`, { ...failing("host-key"), machines: { 1: {} } }],
    [
      "host-key-mismatch",
      undefined,
      {
        members: [{ lockHolder: "pulumi-up/controller-0/1" }, new ControllerError("host-key", ""), {}],
        machines: { 1: {} },
      },
    ],
    ["member-stopped", LOG, { members: [{}, STOPPED, {}] }],
    ["member-unhealthy", LOG, { members: [{}, { state: "unhealthy" }, {}] }],
    ["member-isolated", `${TOOL} verify --stack prod`, { members: [{}, NO_QUORUM, {}] }],
    [
      "member-no-data",
      "pulumi up --replace '**::member-1-converge' --stack prod",
      { members: [{}, { ...STOPPED, data: "absent" as const }, {}] },
    ],
    [
      "member-restarting",
      `${TOOL} status --stack prod`,
      { members: [{ lockHolder: "defrag-1/controller-1" }, STOPPED, {}] },
    ],
  ])("is reported as %s, and the next command is %s", (id, next, situation) => {
    expect(judged(situation)).toMatchObject({ findings: [{ id, member: "controller-1" }], next });
  });

  test.each<[FailureKind, string]>([
    ["key-refused", "deploy key"],
    ["sudo-refused", "OS Login role"],
    ["tunnel", "IAP"],
    ["bastion", "bastion"],
    ["local", "this machine"],
  ])("after the failure %s, the advice mentions %j and not the VM's state", (kind, words) => {
    const { text } = judged(failing(kind));
    expect(text).toContain(words);
    expect(text).not.toContain("whether its VM is running");
  });

  test("is also being restarted if the lock's holder ends with the ID of a pulumi up", () => {
    const members = [{ lockHolder: "pulumi-up/controller-1/0a1b2c3d" }, "lost" as const, {}];
    expect(judged({ members, machines: { 1: VM_GONE } }).ids).toEqual(["member-restarting"]);
  });

  test("is not excused by a lock for another member", () => {
    expect(judged({ members: [{ lockHolder: "defrag-1/controller-2" }, STOPPED, {}] }).ids).toEqual([
      "member-stopped",
    ]);
  });
});

test("if no running VM answers, the advice is about this machine's access", () => {
  const { text, next } = judged({ members: ["lost", "lost", "lost"], machines: { 0: {}, 1: {}, 2: {} } });
  expect(text).toContain("this machine probably has no SSH access");
  expect(next).toBe(`${TOOL} status --stack prod --outside`);
});

describe("without a quorum", () => {
  const members = ["lost", "lost", { ...NO_QUORUM, revision: 42 }] as const;

  test("and with a majority of the disks gone, the next command restores the survivor", () => {
    const { ids, text, next, findings } = judged({ members, machines: { 0: ALL_GONE, 1: ALL_GONE } });
    expect(ids).toEqual(["majority-data-lost", "disk-missing", "disk-missing"]);
    expect(text).toContain("The data still exists on controller-2 (revision 42).");
    expect(next).toBe(`${TOOL} restore --stack prod controller-2`);
    expect(findings.filter(({ command }) => command)).toHaveLength(1);
  });

  test("the survivor with the highest revision is chosen", () => {
    const empty = { ...STOPPED, data: "absent" as const };
    const five = [empty, { ...NO_QUORUM, revision: 7 }, empty, { ...NO_QUORUM, revision: 9 }, empty];
    expect(judged({ members: five }).text).toContain(
      "controller-3 (revision 9) and controller-1 (revision 7)",
    );
    expect(judged({ members: five }).next).toBe(`${TOOL} restore --stack prod controller-3`);
  });

  test.each<[string, NonNullable<Situation["machines"]>]>([
    ["a majority of the disks exists", { 0: ALL_GONE, 1: VM_GONE }],
    ["Google could not be asked", {}],
  ])("no restore is suggested if %s", (_, machines) => {
    const { ids, findings } = judged({ members, machines });
    expect(ids[0]).toBe("no-quorum");
    expect(findings.filter(({ command }) => command?.includes("restore"))).toEqual([]);
  });

  test("the last disk gets its VM back before any backup is restored", () => {
    const machines = { 0: ALL_GONE, 1: ALL_GONE, 2: VM_GONE };
    const { text, next } = judged({ members: ["lost", "lost", "lost"], machines, bucket: [backupAt(1)] });
    expect(text).toContain("Bring controller-2 back first");
    expect(next).toBe("pulumi up --refresh --stack prod");
  });

  test("and without any disk, the next command restores the latest backup", () => {
    const machines = { 0: ALL_GONE, 1: ALL_GONE, 2: ALL_GONE };
    const { next } = judged({ members: ["lost", "lost", "lost"], machines, bucket: [backupAt(1)] });
    expect(next).toBe(`${TOOL} restore --stack prod latest`);
  });

  test("a cluster whose first up failed has lost no data, and needs another up", () => {
    const pendingPhases = ["member-0-bootstrap", "member-0-converge", "membership"];
    const { ids, text, next } = judged({
      members: [{ ...STOPPED, data: "absent" as const }],
      pendingPhases,
    });
    expect([ids, next]).toEqual([["up-unfinished"], undefined]);
    expect(text).toContain("run `pulumi up --stack prod`");
    expect(text).not.toContain("restore");
  });

  test("members that all run, but cannot reach each other, are reported as isolated", () => {
    const { ids, next } = judged({ members: [NO_QUORUM, NO_QUORUM, NO_QUORUM], bucket: [] });
    expect(ids).toEqual(["no-quorum", ...Array(3).fill("member-isolated"), "backup-missing"]);
    expect(next).toBe(`${TOOL} verify --stack prod`);
  });

  test("so are members that were restarted meanwhile, and do not answer until they have a quorum", () => {
    const starting = { ...STOPPED, state: "no-quorum" } as const;
    expect(judged({ members: [starting, starting, starting] }).ids).toContain("member-isolated");
  });

  test("so are members whose peer ports are all blocked, but not one whose peers hang", () => {
    const leaderless = { ...NO_QUORUM, state: "unhealthy", hasLeader: false } as const;
    const hung = { ...STOPPED, state: "unhealthy" } as const;
    const { ids } = judged({ members: [leaderless, leaderless, leaderless] });
    expect(ids).toEqual(["no-quorum", ...Array(3).fill("member-isolated")]);
    expect(judged({ members: [leaderless, hung, hung] }).ids).not.toContain("member-isolated");
  });

  test("an expired certificate is named before the members that it has broken", () => {
    const broken = {
      ...NO_QUORUM,
      state: "unhealthy",
      certificateExpiry: NOW.getTime() / 1000 - 60,
    } as const;
    expect(judged({ members: [broken, broken, broken] }).next).toBe("pulumi up --stack prod");
  });
});

describe("the database", () => {
  test.each([
    [0.79, 0.79, []],
    [0.8, 0.8, ["database-nearly-full"]],
    [0.8, 0.7, ["database-nearly-full"]],
    [1.16, 1.16, ["database-over-quota"]],
    [0.5, 0.1, ["defrag-due"]],
  ])("at %f of the quota, with %f in use, has the findings %j", (size, inUse, ids) => {
    const member = { sizeBytes: size * 1000 * MIB, inUseBytes: inUse * 1000 * MIB, quotaBytes: 1000 * MIB };
    expect(judged({ members: [member] }).ids).toEqual(ids);
  });

  test.each([
    [100, 55, true],
    [100, 56, false],
    [99, 1, false],
    [900, 700, true],
    [900, 850, false],
  ])("of %i MiB with %i in use is due for a defragmentation: %s", (size, inUse, expected) => {
    expect(isDefragDue({ sizeBytes: size * MIB, inUseBytes: inUse * MIB, quotaBytes: 1000 * MIB })).toBe(
      expected,
    );
  });

  test("under NOSPACE is not defragmented next while a member is down, because defrag would refuse", () => {
    expect(judged({ members: [{ alarms: ["NOSPACE"] }, STOPPED, {}] }).next).toContain(
      "controller-1 sudo journalctl",
    );
  });

  test("under NOSPACE has one finding, whose command is defrag", () => {
    const full = { alarms: ["NOSPACE"], sizeBytes: QUOTA };
    expect(judged({ members: [full, full, full] })).toMatchObject({
      ids: ["alarm-nospace"],
      next: `${TOOL} defrag --stack prod --compact`,
    });
  });
});

test.each([
  [10.1, 1000, ["slow-disk"]],
  [10, 1000, []],
  [500, 999, []],
])(
  "an fsync p99 of %f ms over %i samples has the findings %j, and the cluster stays healthy",
  (p99Ms, samples, ids) => {
    expect(judged({ members: [{ walFsync: { p99Ms, samples } }] })).toMatchObject({ ids, isHealthy: true });
  },
);

describe("backups", () => {
  const remembering = (hoursAgo: number) => ({
    backups: { ...OWN_BACKUPS, last: backupAt(hoursAgo), ageSeconds: hoursAgo * 3600 },
  });

  test("a bucket or backups that are gone may only be soft-deleted", () => {
    expect(judged({ bucket: "missing" }).text).toMatch(/`gcloud storage restore`.*Otherwise create it/);
    expect(judged({ bucket: [] }).text).toContain("`gcloud storage restore`");
  });

  test.each<[string, NonNullable<Situation["bucket"]>, string[]]>([
    ["has a recent backup", [backupAt(30), backupAt(0.3)], []],
    ["has a recent backup by a member that was removed", [backupAt(0.3, "controller-4")], []],
    ["is empty", [], ["backup-missing"]],
    ["does not exist", "missing", ["backup-bucket-missing"]],
    ["has only an old backup", [backupAt(4)], ["backup-too-old"]],
    ["has only another cluster's backup", [backupAt(0.3, "green-controller-0")], ["backup-missing"]],
    [
      "has only an upload of restore",
      [backupAt(0.3, "controller-0", "gs://backups/survivors")],
      ["backup-missing"],
    ],
    ["has an old backup and one from the future", [backupAt(4), backupAt(-48)], ["backup-too-old"]],
    ["cannot be listed", "not checked", []],
  ])("that a member remembers do not count if the bucket %s", (_, bucket, ids) => {
    expect(judged({ members: [remembering(0.3), {}, {}], bucket }).ids).toEqual(ids);
  });

  test.each([
    [60, 3, 3, []],
    [60, 3, 3.1, ["backup-too-old"]],
    [60, 7, 3.1, ["backup-too-old"]],
    [60, 7, 48, ["backup-too-old"]],
    [15, 3, 1.6, ["backup-too-old"]],
  ])(
    "every %i minutes by %i members, that stopped %f hours ago, have the findings %j",
    (intervalMinutes, count, hours, ids) => {
      for (const bucket of [[backupAt(hours)], "not checked" as const])
        expect(
          judged({ members: Array(count).fill(remembering(hours)), bucket, intervalMinutes }).ids,
        ).toEqual(ids);
    },
  );

  test("are not said to be absent from a bucket that was not checked", () => {
    expect(judged({ bucket: [] }).text).toContain("There is no backup");
    expect(judged({ bucket: "not checked" }).text).toMatch(/^No member has a record of a backup/);
  });

  test("are not called old if the bucket was not checked and a member did not answer", () => {
    expect(judged({ members: [remembering(5), "lost", {}], bucket: "not checked" }).ids).toEqual([
      "member-unreachable",
    ]);
  });

  test.each<[string[], object | null]>([
    [[], {}],
    [["backup-failed"], { failure: "STORAGE_REFUSED" }],
    [["backup-timer-off"], { isTimerOn: false }],
    [[], { ageSeconds: 8.9 * 3600 }],
    [["backup-overdue"], { ageSeconds: 9 * 3600 }],
    [["backup-not-scheduled"], null],
  ])("of one member have the findings %j if it has made none itself and reports %j", (ids, own) => {
    const members = [{}, { backups: own && { ...OWN_BACKUPS, ...own } }, {}];
    expect(judged({ members, bucket: [backupAt(1)] }).ids).toEqual(ids);
  });
});

describe("certificates", () => {
  const inTenDays = new Date(NOW.getTime() + 240 * HOUR_MS);
  const members = Array(3).fill({ caExpiry: inTenDays.getTime() / 1000 });

  test.each([[{}], [{ "ca-1": inTenDays.toISOString() }]])(
    "a CA with ten days left is reported once, if the outputs have %j",
    (recordedExpiry) => {
      const { ids, text } = judged({ members, recordedExpiry });
      expect([ids, text]).toEqual([["ca-expiring"], expect.stringContaining("expires in 10 days")]);
    },
  );

  test("a controller's own certificate overrides the outputs, which count for the API servers' certificates", () => {
    const recordedExpiry = { "controller-0": inTenDays.toISOString(), kubernetes: inTenDays.toISOString() };
    expect(judged({ recordedExpiry }).findings).toMatchObject([
      { id: "certificate-expiring", subject: "kubernetes" },
    ]);
  });
});

describe("a restore in progress", () => {
  const backup = "gs://backups/20260131T110000Z-controller-0-3.5.33.db";
  const inProgress = {
    backup,
    source: backup,
    beganMs: NOW.getTime(),
    configKey: "restoreFrom",
    grant: true,
  };
  const restore = { isEtcdDisabled: true, inProgress, unstarted: "", history: [], fingerprint: "" };

  test("explains the stopped members, and the next command continues it", () => {
    const { ids, text, next } = judged({ members: Array(3).fill({ ...STOPPED, restore }) });
    expect([ids, next]).toEqual([["restore-unfinished"], `${TOOL} restore --stack prod --continue`]);
    expect(text).toContain(`${TOOL} restore --stack prod --abort`);
  });

  test("that an abort has left on one controller is not to be continued", () => {
    const { next } = judged({ members: [{}, {}, { ...STOPPED, restore }] });
    expect(next).toBe(`${TOOL} restore --stack prod --abort`);
  });

  test("is still shown when the members have started, but can no longer be aborted", () => {
    const { ids, text } = judged({ members: [{ restore: { ...restore, history: [backup] } }, {}, {}] });
    expect([ids, text]).toEqual([["restore-unfinished"], expect.stringContaining("too late to abort")]);
  });
});
