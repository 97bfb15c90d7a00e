import { EditedAnswers, NAMES } from "../../../screens/editedAnswers";
import { capturedOutput } from "../commands/fakeControllers";

// What `status` and `verify` say about reports that do not reach Cloud Monitoring.

const printed = capturedOutput();
beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

function failingFor(minutes: number, reason: string, isRefused: boolean) {
  const answers = new EditedAnswers();
  const time = answers.nowS;
  const failure = { reason, isRefused, since: time - 60 * minutes };
  for (const name of NAMES)
    Object.assign(answers.status(name), { time, reports: { isTimerOn: true, failure } });
  return answers.runBoth(printed);
}

test("reports that have been refused for 15 minutes fail verify, and both commands explain them once", async () => {
  const { verify, statusText, verifyText } = await failingFor(15, "403 Permission denied", true);
  expect([verify.hasDrift, verify.findings.map(({ id }) => id)]).toEqual([
    true,
    NAMES.map(() => "reports-stopped"),
  ]);
  for (const text of [statusText, verifyText])
    expect(text.match(/monitoring\.metricWriter/g)).toHaveLength(1);
});

test.each([
  [14, "403 Permission denied", true],
  [600, "503 The service is currently unavailable", false],
])("after %i minutes of %s, they are only not checked", async (minutes, reason, isRefused) => {
  const { verify, status } = await failingFor(minutes, reason, isRefused);
  expect([verify.hasDrift, verify.findings, status.notices]).toEqual([false, [], []]);
  for (const { unchecked } of [verify, status])
    expect(unchecked["reports of controller-0"]).toContain(reason);
});

test("a timer that is off is started again", async () => {
  const answers = new EditedAnswers();
  answers.status("controller-1").reports = { isTimerOn: false, failure: null };
  const { status } = await answers.runBoth(printed);
  expect(status.nextCommand).toMatch(/controller-1 sudo systemctl enable --now etcd-report\.timer$/);
});
