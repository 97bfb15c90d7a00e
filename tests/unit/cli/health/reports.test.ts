import { assess } from "../../../../cli/health/health.ts";
import type { ReportCause } from "../../../../client/requests.ts";
import { EditedAnswers, NAMES } from "../../../screens/editedAnswers.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { evidenceOf } from "./evidence.ts";

// What `status` and `verify` say about reports that do not reach Cloud Monitoring.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function failingFor(minutes: number, cause: ReportCause, reason: string, names = NAMES) {
  const answers = new EditedAnswers();
  const time = answers.nowS;
  const failure = { cause, reason, since: time - 60 * minutes };
  for (const name of names)
    Object.assign(answers.status(name), {
      time,
      reports: { isTimerOn: true, failure, missedCount: minutes },
    });
  return answers;
}

const CAUSES = [
  ["denied", "403 Permission denied", "monitoring.metricWriter"],
  ["unreachable", "[Errno 101] Network is unreachable", "Private Google Access"],
  ["clock", "the VM's clock is 6 minutes ahead of Google's", "time service"],
  ["no-token", "NO_METADATA: the metadata server did not return a token", "disabled nor deleted"],
  ["rejected", "400 Points must be written in order.", "was set back"],
  ["outage", "429 Quota exceeded", "needs no repair"],
  ["unfinished", "no run has finished", "journalctl -u etcd-report"],
] as const;

test.each(CAUSES)(
  "before the email for the cause %s comes, status explains it once, with no other cause's advice, and verify passes",
  async (cause, reason, advice) => {
    const { verify, statusText } = await failingFor(4, cause, reason).runBoth(printed);
    const text = statusText.replace(/( \\)?\s+/g, " ");
    for (const once of [reason, "this is why an email says"]) expect(text.split(once)).toHaveLength(2);
    expect(CAUSES.map((each) => each[2]).filter((words) => text.includes(words))).toEqual([advice]);
    expect(text).not.toMatch(/needs attention|Not checked: reports/);
    expect(verify.hasDrift).toBe(false);
  },
);

test.each(CAUSES)("verify allows the cause %s 15 minutes, and an outage for ever", async (cause, reason) => {
  const hasDriftAfter = async (minutes: number) =>
    (await failingFor(minutes, cause, reason).runBoth(printed)).verify.hasDrift;
  expect([await hasDriftAfter(14), await hasDriftAfter(15)]).toEqual([false, cause !== "outage"]);
});

test("two reports that have failed are only not checked", async () => {
  const { verify, status } = await failingFor(2, "outage", "503 Unavailable").runBoth(printed);
  expect([verify.findings, status.notices]).toEqual([[], []]);
  for (const { unchecked } of [verify, status]) expect(unchecked["reports of controller-0"]).toContain("503");
});

test("members whose reports fail for different causes each get their own advice", async () => {
  const answers = failingFor(7, "denied", "403 Permission denied");
  Object.assign(answers.status("controller-2").reports ?? {}, {
    failure: { cause: "clock", reason: "it is ahead", since: answers.nowS },
  });
  const { status } = await answers.runBoth(printed);
  expect(status.notices.map(({ advice }) => advice.includes("metricWriter"))).toEqual([true, true, false]);
  expect(status.nextCommand).toMatch(/controller-2 sudo timedatectl$/);
});

test("this machine's clock is not blamed if Google has contradicted the controllers'", async () => {
  const answers = failingFor(7, "clock", "the VM's clock is 20 minutes behind Google's");
  answers.clockAheadS = 1200;
  const { status } = await answers.runBoth(printed);
  expect(status.notices.map(({ id }) => id)).toEqual(NAMES.map(() => "reports-stopped"));
});

test.each([
  [true, ["pulumi up --replace '**::member-1-converge' --stack prod"]],
  [false, []],
])("a timer that is gone is installed again only if alerts are on (%s)", (hasAlerts, commands) => {
  const { findings } = assess({ ...evidenceOf({ members: [{}, { reports: null }, {}] }), hasAlerts });
  expect(findings.map(({ command }) => command)).toEqual(commands);
});

test("a timer that is off is started again", async () => {
  const answers = new EditedAnswers();
  answers.status("controller-1").reports = { isTimerOn: false, failure: null, missedCount: 0 };
  const { status } = await answers.runBoth(printed);
  expect(status.nextCommand).toMatch(/controller-1 sudo systemctl enable --now etcd-report\.timer$/);
});
