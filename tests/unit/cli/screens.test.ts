import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { runVerify } from "../../../cli/commands/verify.ts";
import { gatherEvidence } from "../../../cli/health/gatherEvidence.ts";
import { renderStatus } from "../../../cli/status/render.ts";
import { statusReport } from "../../../cli/status/report.ts";
import { firstCommand } from "../../screens/firstCommand.ts";
import { ANSWERS_DIR, readRecording, replay } from "../../screens/recording.ts";
import { capturedOutput } from "./commands/fakeControllers.ts";

// If you meant to change a screen, update the files: docs/develop/testing.md#the-screens-of-status-and-verify

// Otherwise every screen would change whenever a defect of the recorded release becomes known.
jest.mock("../../../core/etcd/defects", () => ({ releaseAdvice: () => undefined }));

const STATES = readdirSync(ANSWERS_DIR).map((file) => basename(file, ".json"));
const TARGET = { stack: "prod" };
/** In these states, `verify` finds a cause that `status` cannot see. */
const ONLY_VERIFY_SEES_THE_CAUSE = ["member-stopped-by-edited-file", "member-stopped-by-wrong-owner"];

const printed = capturedOutput();
afterEach(() => jest.useRealTimers());

async function runBoth(name: string) {
  const recording = readRecording(name);
  jest.useFakeTimers({ now: new Date(recording.now) });
  const unrecorded: string[] = [];

  const forStatus = replay(recording, unrecorded);
  const evidence = await gatherEvidence(TARGET, forStatus.state, forStatus.controllers, forStatus.google);
  const status = statusReport(evidence);

  const { state, controllers, google, history } = replay(recording, unrecorded);
  const options = { ...TARGET, format: "text" } as const;
  const verifyExitCode = await runVerify(options, state, controllers, google, history);

  expect(unrecorded).toEqual([]);
  return {
    status,
    statusText: renderStatus(status, evidence.now, TARGET),
    verifyText: printed(),
    verifyExitCode,
  };
}

test.each(STATES)("%s has the screens in its file", async (name) => {
  const { status, statusText, verifyText, verifyExitCode } = await runBoth(name);
  const screens = [
    `$ npx --no etcd-on-gce status --stack prod\n${statusText}[exit code ${status.isHealthy ? 0 : 1}]\n`,
    `$ npx --no etcd-on-gce verify --stack prod\n${verifyText}[exit code ${verifyExitCode}]\n`,
  ].join("\n");
  const file = join(ANSWERS_DIR, "..", `${name}.txt`);
  if (process.env.UPDATE_SCREENS) writeFileSync(file, screens);
  expect(screens).toBe(readFileSync(file, "utf8"));

  const fixes = [...verifyText.matchAll(/^ {2}fix: +(.*)/gm)].map(([, fix = ""]) => fix);
  if (status.nextCommand?.includes(" verify ")) expect(firstCommand(fixes)).not.toBe(status.nextCommand);
  else if (status.nextCommand && !ONLY_VERIFY_SEES_THE_CAUSE.includes(name))
    expect(firstCommand(fixes)).toBe(status.nextCommand);
});

test("the recordings hold no key or certificate", () => {
  for (const name of STATES)
    expect(JSON.stringify(readRecording(name))).not.toMatch(/-----BEGIN|AAAA[BC]3Nza/);
});
