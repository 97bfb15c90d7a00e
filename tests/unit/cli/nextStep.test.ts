import type { MemberStatus } from "../../../client/requests.ts";
import { at } from "../../../core/json.ts";
import { EditedAnswers, NAMES } from "../../screens/editedAnswers.ts";
import { crashEvery, FAULTS } from "../../screens/faults.ts";
import { firstCommand } from "../../screens/firstCommand.ts";
import { capturedOutput } from "./commands/fakeControllers.ts";

// States in which the obvious advice would lead nowhere, or do harm.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const TOOL = "npx --no etcd-on-gce";
const VERIFY = `${TOOL} verify --stack prod`;
const onController = (name: string, words: string) => `${TOOL} ssh --stack prod ${name} sudo ${words}`;

function having(...faults: (readonly [keyof typeof FAULTS, ...string[]])[]): EditedAnswers {
  const answers = new EditedAnswers();
  for (const [fault, ...names] of faults) for (const name of names) FAULTS[fault].apply(answers, name);
  return answers;
}

const shown = (findings: readonly { id: string; isConsequence: boolean }[]) =>
  findings.filter(({ isConsequence }) => !isConsequence).map(({ id }) => id);
const bulletsIn = (text: string) => text.match(/^\* /gm)?.length;

describe("a crash loop", () => {
  test.each(["etcd is killed at every start", "etcd is killed every 30 seconds"] as const)(
    "is one finding that advises more memory if %s",
    async (fault) => {
      for (const names of [["controller-1"], NAMES]) {
        const { status, statusText, verifyText } = await having([fault, ...names]).runBoth(printed);
        const ids = shown(status.notices).filter((id) => id !== "no-quorum");
        expect(ids).toEqual(names.map(() => "member-crash-loop"));
        for (const text of [statusText, verifyText]) {
          expect(text.match(/machineType/g)).toHaveLength(1);
          expect(text).not.toMatch(/hung|is stopped|start etcd/);
        }
        expect(statusText).toMatch(/^controller-1 .* crash loop /m);
        expect(status.nextCommand).toContain("journalctl");
      }
    },
  );

  test("is recognised during a start, when the member only looks unhealthy", async () => {
    const answers = having(["etcd is frozen", "controller-1"]);
    crashEvery(answers, "controller-1", 60, "exit-code");
    const { status, statusText } = await answers.runBoth(printed);
    expect(shown(status.notices)).toEqual(["member-crash-loop"]);
    expect(statusText).not.toMatch(/machineType|hung/);
  });

  test("is not claimed after one crash, and no start is advised while systemd restarts etcd", async () => {
    const answers = having(["etcd is killed at every start", "controller-1"]);
    answers.status("controller-1").failures?.splice(0, 2);
    const { statusText } = await answers.runBoth(printed);
    expect(statusText).toContain("etcd has just crashed on controller-1, and systemd is restarting it.");
    expect(statusText).not.toMatch(/keeps crashing on|start etcd/);
  });

  test("on two members is not blamed on the third, which has no leader", async () => {
    const answers = having(["etcd is killed at every start", "controller-1", "controller-2"]);
    answers.cutOff("controller-0", "unhealthy");
    const { status } = await answers.runBoth(printed);
    expect(status.notices.filter(({ member }) => member === "controller-0")).toEqual([]);
  });

  test("makes the cluster unhealthy, even at a moment when the member serves", async () => {
    const { status } = await having(["etcd is killed every 30 seconds", "controller-1"]).runBoth(printed);
    expect([status.acceptsWrites, status.isHealthy]).toEqual([true, false]);
    const ended = await having(["etcd has crashed four times", "controller-1"]).runBoth(printed);
    expect(ended.status.isHealthy).toBe(true);
  });

  test("leads to its own member's log, although another member keeps crashing on bad data", async () => {
    const answers = having(["the data is damaged", "controller-0"], ["etcd has exited", "controller-1"]);
    for (const name of ["controller-0", "controller-1"]) crashEvery(answers, name, 6, "exit-code");
    answers.cutOff("controller-2", "no-quorum");
    const { status, statusText } = await answers.runBoth(printed);
    // The last hundred lines would show only the start that followed the crash.
    const beforeCrash = "journalctl -u etcd --since @1799409537 --until @1799409598 --no-pager";
    expect(status.nextCommand).toBe(onController("controller-1", beforeCrash));
    expect(statusText).toContain("etcd keeps crashing on controller-1, and systemd");
  });

  test("on a read-only disk is ended by a reboot", async () => {
    const { status } = await having(["the data disk is read-only", "controller-1"]).runBoth(printed);
    expect([shown(status.notices), status.nextCommand]).toEqual([
      ["data-disk-read-only"],
      onController("controller-1", "systemctl reboot"),
    ]);
  });

  test.each<[string, string, (status: ReturnType<EditedAnswers["status"]>) => unknown]>([
    [
      "the next crash is long overdue",
      "member-crashed",
      ({ failures }) => failures?.map((failure) => Object.assign(failure, { time: failure.time - 90 })),
    ],
    [
      "the VM has restarted",
      "member-crashed",
      ({ crashes }) => Object.assign(crashes ?? {}, { areAcknowledged: true }),
    ],
    [
      "only its starts have failed, and one has now succeeded",
      "member-crashed",
      ({ crashes, failures }) => Object.assign(crashes ?? {}, { last: failures?.[0] }),
    ],
    ["someone has stopped etcd", "member-stopped", (status) => Object.assign(status, { state: "stopped" })],
  ])("has ended if %s", async (_, id, change) => {
    const answers = having(["etcd is killed every 30 seconds", "controller-1"]);
    change(answers.status("controller-1"));
    const ids = (await answers.runBoth(printed)).status.notices.map((notice) => notice.id);
    expect([ids[0], ids.includes("member-crash-loop")]).toEqual([id, false]);
  });
});

test("a learner is still joining, and its fix is a run that promotes it", async () => {
  const { status, verify, statusText } = await having(["its join was cut off", "controller-1"]).runBoth(
    printed,
  );
  expect([shown(status.notices), shown(verify.findings)]).toEqual(Array(2).fill(["member-joining"]));
  expect(status.nextCommand).toBe("pulumi up --replace '**::member-1-converge' --stack prod");
  expect(statusText).not.toContain("hung");
});

test("backups that are denied on every member have one command, which grants the role and backs up each", async () => {
  const answers = new EditedAnswers();
  for (const name of NAMES) {
    const failure = `STORAGE_REFUSED: Cloud Storage rejected the request for gs://b/${name}.db: 403 no access`;
    Object.assign(answers.status(name).backups ?? {}, { failure });
  }
  const { status, statusText, verifyText } = await answers.runBoth(printed);
  expect(status.nextCommand?.split(" && ")).toEqual([
    expect.stringContaining("add-iam-policy-binding"),
    ...NAMES.map((name) => `${TOOL} backup --stack prod --on ${name}`),
  ]);
  expect(bulletsIn(statusText)).toBe(1);
  expect(verifyText).toContain("1 difference ");
});

describe("crashes that have ended", () => {
  test("have a command that acknowledges them, which is not the next one", async () => {
    const answers = having(["etcd has crashed four times", "controller-1"]);
    const { status, statusText, verifyText } = await answers.runBoth(printed);
    for (const text of [statusText, verifyText])
      expect(text).toContain(onController("controller-1", "systemctl reset-failed etcd"));
    expect(status.nextCommand).toContain("journalctl");
  });

  test("do not keep a failed backup from being repeated", async () => {
    const answers = having(
      ["etcd has crashed four times", "controller-1"],
      ["a backup has failed", "controller-1"],
    );
    expect((await answers.runBoth(printed)).status.nextCommand).toBe(
      `${TOOL} backup --stack prod --on controller-1`,
    );
  });
});

test.each(["the host key is wrong", "the data is damaged"] as const)(
  "if %s, no command stops that member while the path between the other two is blocked",
  async (fault) => {
    const answers = having([fault, "controller-0"], ["new connections are blocked", "controller-2"]);
    const { status, statusText, verifyText } = await answers.runBoth(printed);
    expect(status.nextCommand).toBe(VERIFY);
    expect(status.notices.find(({ member }) => member === "controller-0")).toMatchObject({
      isOnHold: true,
      command: undefined,
    });
    expect(statusText + verifyText).not.toMatch(/instances stop|systemctl stop/);
  },
);

test("a fix that is on hold says what it waits for, and shows no command", async () => {
  const answers = having(["the VM is stopped", "controller-1"], ["the database is full", "controller-2"]);
  const { status, verify, statusText, verifyText } = await answers.runBoth(printed);
  for (const findings of [status.notices, verify.findings])
    expect(findings.map(({ id, isOnHold }) => [id, isOnHold])).toEqual([
      ["vm-not-running", false],
      ["alarm-nospace", true],
    ]);
  for (const text of [statusText, verifyText]) {
    expect(text).toContain("On hold: first fix what is wrong with controller-1.");
    expect(text).not.toContain(`${TOOL} defrag`);
  }
});

test.each(["Google is repairing the VM", "the VM is stopped", "the VM is deleted"] as const)(
  "if %s, starting a member that was stopped cleanly is the first step to a quorum",
  async (fault) => {
    const answers = having([fault, "controller-1"], ["etcd was stopped", "controller-2"]);
    answers.cutOff("controller-0", "no-quorum");
    const { status } = await answers.runBoth(printed);
    expect(status.nextCommand).toBe(onController("controller-2", "systemctl start --no-block etcd"));
  },
);

describe("a run that was killed during a resize", () => {
  test.each([
    ["still has the stop lock, and has stopped the VM", "pulumi-up/controller-1/1", "TERMINATED"],
    ["has stopped the VM", "", "TERMINATED"],
    ["has left the VM running", "", "RUNNING"],
  ])(
    "and %s leads to the recovery, and not to a run that the lock would refuse",
    async (_, lockHolder, vmStatus) => {
      const answers = vmStatus === "RUNNING" ? having() : having(["the VM is stopped", "controller-1"]);
      answers.status("controller-0").lockHolder = lockHolder;
      Object.assign(answers.inStack("Instance controller-1"), { isBeingChanged: true });
      const vm = answers.inGoogle("instances/controller-1").answer as {
        machineType: string;
        metadata: object;
      };
      vm.machineType = vm.machineType.replace(/[^/]+$/, "e2-standard-8");
      vm.metadata = { items: [] };
      const { status, statusText, verifyText } = await answers.runBoth(printed);
      expect(status.nextCommand ?? "").not.toContain("pulumi up");
      for (const text of [statusText, verifyText]) {
        expect(text).toContain("docs/operate/troubleshooting.md#recover-from-a-killed-run");
        expect(text).not.toContain("up --refresh");
      }
    },
  );
});

const flat = (text: string) => text.replace(/\s+/g, " ");

describe("once the members' firewall rule is deleted, status leads to verify, and verify to the repair,", () => {
  const ruleDeleted = ["the members' firewall rule is deleted", "controller-0"] as const;
  const inOutage = () => {
    const answers = having(ruleDeleted);
    for (const name of NAMES) answers.cutOff(name, "no-quorum");
    return answers;
  };

  test.each([
    ["in the outage", inOutage],
    ["while the old connections last", () => having(ruleDeleted, ["new connections are blocked", ...NAMES])],
  ])("%s", async (_, answers) => {
    const { statusText, verify, verifyText } = await answers().runBoth(printed);
    expect(statusText.endsWith(`\nNext: ${VERIFY}\n`)).toBe(true);
    expect(firstCommand(verify.findings.map(({ fix }) => fix))).toBe("pulumi up --refresh --stack prod");
    expect(verifyText).not.toContain(VERIFY);
  });
});

describe("if no controller answers over SSH", () => {
  const INTERNAL = { host: "10.240.0.10" };

  /** @param connection the one that Pulumi has used. */
  function shutOut(connection: object, nic: object = {}): EditedAnswers {
    const answers = new EditedAnswers();
    Object.assign(answers.inStack("member-0-install").inputs, { connection });
    for (const name of NAMES) {
      answers.silence(name, "timeout", "Connection timed out");
      Object.assign(at(answers.inStack(`Instance ${name}`).outputs, "networkInterfaces", "0") as object, nic);
    }
    return answers;
  }

  test.each([
    ["IAP", shutOut({ host: "127.0.0.1" }), /^(?!.*sshSourceRanges)/],
    [
      "public addresses",
      shutOut({ host: "203.0.113.1" }, { accessConfigs: [{ natIp: "203.0.113.1" }] }),
      /public address has changed, add it to sshSourceRanges/,
    ],
    ["a bastion", shutOut({ ...INTERNAL, proxy: { host: "b" } }), /bastion's address .* sshSourceRanges/],
  ])("through %s, verify is next, and --outside is not offered", async (_, answers, advice) => {
    const { statusText, verifyText } = await answers.runBoth(printed);
    expect(statusText.endsWith(`\nNext: ${VERIFY}\n`)).toBe(true);
    expect(statusText + verifyText).not.toContain("--outside");
    expect(verifyText).not.toContain(VERIFY);
    for (const text of [statusText, verifyText]) expect(flat(text)).toMatch(advice);
  });

  test("on the internal addresses, --outside is next", async () => {
    const { statusText } = await shutOut(INTERNAL).runBoth(printed);
    expect(flat(statusText)).toMatch(/sshSourceRanges.* Next: .* status --stack prod --outside $/);
  });
});

test.each(["etcd was stopped", "etcd has exited", "etcd is killed at every start"] as const)(
  "a member that was removed by hand gets the link to the rejoin, and no command, if %s",
  async (fault) => {
    const answers = having([fault, "controller-2"]);
    for (const name of NAMES) delete answers.status(name).memberIds?.["controller-2"];
    const { statusText, verifyText } = await answers.runBoth(printed);
    expect(statusText).toMatch(/^The cluster accepts writes.* controller-2 is not a member\./);
    expect(statusText).not.toMatch(/Next:|Run:/);
    for (const text of [statusText, verifyText]) {
      expect(flat(text)).toMatch(/repairs\.md#a-split-cluster.*member-down\.md#the-member-has-no-data/);
      expect(text).not.toMatch(/systemctl start|start etcd|keeps crashing/);
    }
  },
);

describe("a database that", () => {
  const QUOTA = 2 ** 31;
  const DEFRAG = `\nNext: ${TOOL} defrag --stack prod --compact\n`;

  function screensOf(share: number, more: Partial<MemberStatus>) {
    const answers = new EditedAnswers();
    const bytes = Math.round(share * QUOTA);
    const usage = { sizeBytes: bytes, inUseBytes: bytes, revision: 9000, compactedRevision: 8997 };
    for (const name of NAMES) Object.assign(answers.status(name), { quotaBytes: QUOTA }, usage, more);
    return answers.runBoth(printed);
  }
  const NOSPACE = { alarms: ["NOSPACE"] };

  test.each([
    ["has raised the alarm", 0.99, NOSPACE],
    ["is over its quota", 1.01, {}],
    ["is nearly full, and has taken writes since", 0.85, { compactedRevision: 8000 }],
  ])("%s needs a larger quota once it has been compacted", async (_, share, more) => {
    const { statusText, verifyText } = await screensOf(share, more);
    expect(statusText).not.toMatch(/Next:|Run:/);
    expect(verifyText).not.toContain("Run `");
    for (const text of [statusText, verifyText])
      expect(flat(text)).toMatch(/Raise quotaBackendBytes.*full-database\.md#3-raise-the-quota/);
  });

  test.each<[string, number, Partial<MemberStatus>]>([
    ["has old revisions", 0.99, { compactedRevision: 4000 }],
    ["does not say when it was compacted", 0.99, { compactedRevision: null }],
    ["has unused space", 1, { inUseBytes: 0.875 * QUOTA }],
    ["has enough room for the alarm to be cleared", 0.9, {}],
  ])("has raised the alarm, but %s, is defragmented next", async (_, share, more) => {
    expect((await screensOf(share, { ...NOSPACE, ...more })).statusText).toContain(DEFRAG);
  });
});

test("verify fails once the image is gone", async () => {
  const answers = new EditedAnswers();
  answers.inGoogle("images/family/debian-12").answer = null;
  const { verify, verifyText } = await answers.runBoth(printed);
  expect(verify.hasDrift).toBe(true);
  expect(verifyText).toMatch(/^VM properties +DRIFT .*cannot be recreated.*\n1 difference .*\n$/ms);
});
