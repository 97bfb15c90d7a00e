import { healthWarnings } from "../../../cli/commands/preview.ts";
import { sshFailure } from "../../../client/ssh/failure.ts";
import { EditedAnswers, NAMES } from "../../screens/editedAnswers.ts";
import { FAULTS } from "../../screens/faults.ts";
import { capturedOutput } from "./commands/fakeControllers.ts";

// What the three commands say in states where the likeliest explanation is the wrong one.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const START = "npx --no etcd-on-gce ssh --stack prod controller-1 sudo systemctl start --no-block etcd";
const DAY_S = 86_400;

function having(fault: keyof typeof FAULTS, ...names: string[]): EditedAnswers {
  const answers = new EditedAnswers();
  for (const name of names) FAULTS[fault].apply(answers, name);
  return answers;
}

const shown = (findings: readonly { id: string; isConsequence: boolean }[]) =>
  findings.filter(({ isConsequence }) => !isConsequence).map(({ id }) => id);

test.each([[["controller-1"]], [NAMES]])(
  "both commands give one fix for a deleted WAL on %j",
  async (names) => {
    const { status, verify } = await having("the write-ahead log is deleted", ...names).runBoth(printed);
    expect(shown(status.notices)).toEqual(names.map(() => "wal-missing"));
    expect(verify.findings.map(({ fix }) => fix)).toEqual(status.notices.map(({ fix }) => fix));
    expect(status).toMatchObject({
      isHealthy: false,
      nextCommand: expect.stringMatching(/member-\d-install/),
    });
  },
);

test.each([
  ["the write-ahead log is deleted", "new connections are blocked"],
  ["the write-ahead log is deleted", "it has skipped writes"],
  ["the data is gone", "new connections are blocked"],
] as const)("if %s, the rejoin waits while on another member %s", async (fault, other) => {
  const answers = having(fault, "controller-1");
  FAULTS[other].apply(answers, "controller-2");
  const { status } = await answers.runBoth(printed);
  expect(shown(status.notices)).toEqual([FAULTS[other].gives, FAULTS[fault].gives]);
  expect(status.nextCommand ?? "").not.toContain("pulumi up");
});

const IAP = "ERROR: (gcloud.compute.start-iap-tunnel)";
test.each([
  [`${IAP} Error while connecting [4033: 'not authorized'].`, "roles/iap.tunnelResourceAccessor", null],
  [`${IAP} SERVICE_DISABLED`, "iap.googleapis.com", null],
  [`${IAP} Could not reach the server`, "tunnel.cloudproxy.app", null],
  ["/bin/sh: 1: exec: gcloud: not found", "Install it", null],
  ["zsh:1: command not found: gcloud", "Install it", null],
  ["No user exists for uid 1000", "/etc/passwd", null],
  [
    `${IAP} No active account.\nPlease run:\n  $ gcloud auth login`,
    "no valid login",
    "gcloud auth login --update-adc",
  ],
])("the advice for %j follows from that cause", async (stderr, words, nextCommand) => {
  const answers = new EditedAnswers();
  const { kind, message } = sshFailure(stderr, {});
  for (const name of NAMES) answers.silence(name, kind, message);
  const { status } = await answers.runBoth(printed);
  expect([status.notices[0]?.advice, status.nextCommand]).toEqual([
    expect.stringContaining(words),
    nextCommand,
  ]);
});

describe("a member that was stopped cleanly", () => {
  test("is said to be so, with the time, and the next command starts it", async () => {
    const { status } = await having("etcd was stopped", "controller-1").runBoth(printed);
    expect(status.notices[0]?.problem).toMatch(/shut down cleanly 10 minutes ago, at .* UTC/);
    expect(status.nextCommand).toBe(START);
  });

  test.each<[string, (answers: EditedAnswers) => unknown]>([
    [
      "its unit is disabled",
      (answers) => Object.assign(answers.status("controller-1").restore, { isEtcdDisabled: true }),
    ],
    [
      "another run holds the lock",
      (answers) => Object.assign(answers.status("controller-0"), { lockHolder: "reboot-1/controller-2" }),
    ],
    [
      "a restore is unfinished",
      (answers) => {
        const inProgress = {
          backup: "gs://b/a.db",
          source: "gs://b/a.db",
          beganMs: 1,
          configKey: null,
          grant: null,
        };
        Object.assign(answers.status("controller-2").restore, { inProgress });
      },
    ],
    ["the cluster is split", (answers) => FAULTS["it has split off"].apply(answers, "controller-2")],
    [
      "the path to it is blocked",
      (answers) => Object.assign(answers.status("controller-2"), { droppedBy: ["controller-1"] }),
    ],
    ["a path is blocked", (answers) => FAULTS["new connections are blocked"].apply(answers, "controller-2")],
    [
      "its data is damaged",
      (answers) => Object.assign(answers.status("controller-1"), { data: "unreadable" }),
    ],
    [
      "the CORRUPT alarm is raised",
      (answers) => Object.assign(answers.status("controller-0"), { alarms: ["CORRUPT"] }),
    ],
    [
      "its CA has expired",
      (answers) => Object.assign(answers.status("controller-1"), { caExpiry: Math.floor(answers.nowS) - 60 }),
    ],
  ])("is not offered a start if %s", async (_, change) => {
    const answers = having("etcd was stopped", "controller-1");
    change(answers);
    const { status, verify } = await answers.runBoth(printed);
    for (const { fix } of [...status.notices, ...verify.findings])
      expect(fix).not.toMatch(/systemctl start|start etcd/);
  });

  test("is started first if the others' data differs, because only a third copy shows which is right", async () => {
    const answers = having("etcd was stopped", "controller-1");
    FAULTS["it has skipped writes"].apply(answers, "controller-2");
    const { status } = await answers.runBoth(printed);
    expect([shown(status.notices), status.nextCommand]).toEqual([["member-stopped", "data-differs"], START]);
  });

  test("differs from one that has exited, whose log comes first", async () => {
    const { status } = await having("etcd has exited", "controller-1").runBoth(printed);
    expect(status.nextCommand).toContain("journalctl");
  });
});

describe("when the members' certificates have expired", () => {
  test("that is one finding, whose fix is pulumi up, and the quorum is not said to be lost", async () => {
    const answers = having("the certificate has expired", ...NAMES);
    const ended = new Date((answers.nowS - 60) * 1000).toISOString();
    const { certificateExpiry } = answers.inStack("Stack etcd-on-gce-lab").outputs;
    Object.assign(certificateExpiry as object, { kubernetes: ended, "etcd-client": ended });
    const { status, verify, statusText, verifyText } = await answers.runBoth(printed);
    expect([shown(status.notices), shown(verify.findings)]).toEqual(Array(2).fill(["certificate-expiring"]));
    expect(status).toMatchObject({
      acceptsWrites: false,
      hasQuorum: null,
      nextCommand: "pulumi up --stack prod",
    });
    expect(statusText + verifyText).not.toMatch(/no quorum|is hung/);
  });

  test("one that the stack holds to be valid is installed again, because a plain run would change nothing", async () => {
    const answers = new EditedAnswers();
    answers.takeDown("controller-1", "unhealthy");
    answers.status("controller-1").certificateExpiry = Math.floor(answers.nowS) - 60;
    const { status } = await answers.runBoth(printed);
    expect(status.nextCommand).toBe("pulumi up --replace '**::member-1-install' --stack prod");
  });

  test("with their CA, the CA is the one finding, and is not to be rotated", async () => {
    const answers = having("the certificate has expired", ...NAMES);
    for (const name of NAMES) answers.status(name).caExpiry = Math.floor(answers.nowS) - 60;
    const { status, verify } = await answers.runBoth(printed);
    expect([shown(status.notices), shown(verify.findings)]).toEqual(Array(2).fill(["ca-expiring"]));
    expect(status.nextCommand).toBe("pulumi up --stack prod");
  });
});

test.each(["a full data disk has stopped etcd", "a full data disk keeps etcd from starting"] as const)(
  "if %s, the disk comes first, and etcd is not called hung",
  async (fault) => {
    const { status, verify, statusText, verifyText } = await having(fault, "controller-1").runBoth(printed);
    expect([status.notices[0]?.id, verify.findings[0]?.id]).toEqual(["data-disk-full", "data-disk-full"]);
    expect(statusText + verifyText).not.toContain("hung");
  },
);

test("status shows the deadline of a replaced client certificate and whom it concerns, and still succeeds", async () => {
  const { status } = await having("a client certificate was replaced", "controller-1").runBoth(printed);
  expect(status).toMatchObject({
    isHealthy: true,
    notices: [
      {
        severity: "reminder",
        problem: expect.stringContaining("the old one expires in 60 minutes"),
        advice: expect.stringContaining("etcdClientCertPem, as those of kubeadm do"),
      },
    ],
  });
});

describe("preview warns", () => {
  const warningsFor = (answers: EditedAnswers) => {
    jest.setSystemTime(answers.nowS * 1000);
    return healthWarnings({ stack: "prod" }, () => answers.sources());
  };

  test.each([
    ["it has split off", ["controller-1"], "split into separate clusters"],
    ["new connections are blocked", ["controller-1"], "cannot connect"],
    ["the write-ahead log is deleted", ["controller-1"], "write-ahead log"],
    ["the VM is stopped", NAMES, "is not running"],
    ["the certificate has expired", NAMES, "have expired"],
  ] as const)("if %s on %j", async (fault, names, words) => {
    expect(await warningsFor(having(fault, ...names))).toContain(words);
  });

  test("if the members take more than ten seconds to say that they have no leader", async () => {
    const answers = new EditedAnswers();
    for (const name of NAMES) answers.cutOff(name, "unhealthy");
    const sources = answers.sources();
    const controllers = sources.controllers.map((controller) => ({
      ...controller,
      ask: (async (request: "status", _input: object, limitS?: number) => {
        if (limitS && limitS <= 10) throw new Error(`no answer after ${limitS} s`);
        return controller.ask(request);
      }) as typeof controller.ask,
    }));
    jest.setSystemTime(answers.nowS * 1000);
    expect(await healthWarnings({}, () => ({ ...sources, controllers }))).toContain("no quorum");
  });

  test("of nothing on a machine without SSH access", async () => {
    const answers = new EditedAnswers();
    for (const name of NAMES) answers.silence(name, "timeout", "Connection timed out");
    expect(await warningsFor(answers)).toBe("");
  });
});

test("in a split cluster, verify does not advise putting a deleted firewall rule back", async () => {
  const answers = having("it has split off", "controller-2");
  FAULTS["new connections are blocked"].apply(answers, "controller-2");
  FAULTS["the members' firewall rule is deleted"].apply(answers);
  const { verify, verifyText } = await answers.runBoth(printed);
  expect(shown(verify.findings)).toEqual(["cluster-split", "path-blocked", "cloud-resource-deleted"]);
  expect(verifyText).not.toMatch(/likely cause|pulumi up/);
});

test("an election between two controllers' answers is not drift", async () => {
  const answers = new EditedAnswers();
  // The old leader answers before the election, and the new one after it.
  for (const name of ["controller-0", "controller-1"]) answers.atFirst(name, { role: "leader" });
  const { status, verify } = await answers.runBoth(printed);
  expect([status.notices, verify.findings]).toEqual([[], []]);
});

test.each([
  ["a change of settings", "disks/controller-1-etcd-data", { sizeGb: "500" }, false],
  ["a plain refresh", "instances/controller-1", { deletionProtection: false }, true],
])(
  "whether a fix needs the deployed commit does not depend on its words: %s",
  async (_, path, change, needsIt) => {
    const answers = new EditedAnswers();
    Object.assign(answers.inGoogle(path).answer ?? {}, change);
    const { verifyText } = await answers.runBoth(printed);
    expect(verifyText).toContain("pulumi up --refresh");
    expect(verifyText.includes("Check out the deployed commit")).toBe(needsIt);
  },
);

describe("a wrong clock", () => {
  test.each([-DAY_S, DAY_S, 400 * DAY_S])(
    "that is %i s ahead is named, and is the only finding",
    async (aheadS) => {
      const answers = having("the operator's clock is a day behind", "controller-1");
      answers.clockAheadS = aheadS;
      const { status, verify } = await answers.runBoth(printed);
      expect([shown(status.notices), shown(verify.findings)]).toEqual(Array(2).fill(["clock-differs"]));
    },
  );

  test("on one controller does not change the time of the report", async () => {
    const answers = new EditedAnswers();
    for (const name of NAMES) answers.status(name).time = Math.floor(answers.nowS);
    answers.status("controller-1").time = Math.floor(answers.nowS) + 400 * DAY_S;
    expect((await answers.runBoth(printed)).status.notices).toEqual([]);
  });

  test("is suspected if no controller answers, and every backup is dated in the future", async () => {
    const answers = having("the login is refused", ...NAMES);
    answers.clockAheadS = -DAY_S;
    const { statusText } = await answers.runBoth(printed);
    expect(statusText).toContain("Check this machine's clock");
    expect(statusText).not.toContain("There is no backup");
  });
});
