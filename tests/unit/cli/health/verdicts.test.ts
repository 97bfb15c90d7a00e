import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CATALOGUE } from "../../../../cli/health/catalogue.ts";
import { isInCrashLoop } from "../../../../cli/health/crashes.ts";
import { findingsIn } from "../../../../cli/health/health.ts";
import { readAnswer } from "../../../../client/controller.ts";
import type { MemberStatus } from "../../../../client/requests.ts";
import { reportsOption } from "../../../../core/alerts/reports.ts";
import { backupName } from "../../../../core/etcd/backup.ts";
import { defaultSettings } from "../../../../core/settings/index.ts";
import { needs } from "../../../needs.ts";
import { evidenceOf } from "./evidence.ts";

// An email names a check of remote/alerts/verdicts.py, and tells its reader to run `status`. Here both judge the same
// fake controller, in each state of tests/python/judged_cases.py.

const ROOT = join(import.meta.dirname, "../../../..");
const SETTINGS = { ...defaultSettings(), alerts: true };

/** `status` shows one finding for one fault. In these states, a more specific one takes the place of the check's own. */
const REPLACED: Record<string, Record<string, string>> = {
  NOSPACE: { "database-nearly-full": "alarm-nospace" },
  "database at its quota": { "database-nearly-full": "database-over-quota" },
  "backup timer off": { "backup-overdue": "backup-timer-off" },
  "backups denied for long": { "backup-overdue": "backup-failed" },
  "backups unread": { "backup-failed": "backup-not-scheduled", "backup-overdue": "backup-not-scheduled" },
};
/** `status` mentions these, but they are not worth an email. */
const NO_EMAIL: Record<string, string> = {
  "one crash": "member-crashed",
  "reboot nearly overdue": "reboot-due",
  "acknowledged crash loop": "member-crashed",
  "failed starts, and then a good one": "member-crashed",
};

interface Judged {
  readonly title: string;
  readonly failedChecks: readonly string[];
  readonly status: MemberStatus;
}

function judgeOnController(): Judged[] {
  const directory = mkdtempDisposableSync(join(tmpdir(), "etcd-verdicts-"));
  try {
    const results = join(directory.path, "results");
    const variables = {
      JUDGED_REPORTS: reportsOption(SETTINGS),
      JUDGED_RESULTS: results,
      PYTHONDONTWRITEBYTECODE: "1",
    };
    execFileSync("pytest", ["-p", "no:cacheprovider", "--tb=short", "tests/python/judged_cases.py"], {
      cwd: ROOT,
      env: { ...process.env, ...variables },
    });
    return readFileSync(results, "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line))
      .map((judged) => ({ ...judged, status: readAnswer("status", JSON.stringify(judged.status)) }));
  } finally {
    directory.remove();
  }
}

/** The IDs of the findings about this controller, beside two healthy ones. */
function findingsFor(status: MemberStatus): string[] {
  const now = new Date((status.time ?? 0) * 1000);
  const evidence = evidenceOf({
    now,
    members: [status, {}, {}],
    bucket: [`gs://backups/${backupName(now, "controller-1", "3.5.33")}`],
    intervalMinutes: SETTINGS.backupIntervalMinutes,
  });
  return findingsIn(evidence).map(({ id }) => id);
}

needs("Linux", "pytest").describe("the alerts' checks and the findings of status", () => {
  // The source is read, so that a check counts even if no state makes the controller report it.
  const source = readFileSync(join(ROOT, "remote/alerts/verdicts.py"), "utf8");
  const names = source.matchAll(/"([a-z-]+)"(?::|\] =)/g).map(([, name]) => name as string);
  const checks = [...names].filter((name) => name !== "serving");
  let cases: Judged[];
  beforeAll(() => {
    cases = judgeOnController();
  }, 300_000);

  test("each check has the ID of a finding, and fails in one of the states", () => {
    expect(checks.filter((id) => !(id in CATALOGUE))).toEqual([]);
    expect(new Set(cases.flatMap(({ failedChecks }) => failedChecks))).toEqual(
      new Set(["serving", ...checks]),
    );
  });

  test("a check fails exactly when status has its finding", () => {
    const disagreements = cases.flatMap(({ title, failedChecks, status }) => {
      const ids = findingsFor(status);
      return checks.flatMap((check) => {
        const isFound = ids.includes(REPLACED[title]?.[check] ?? check) && NO_EMAIL[title] !== check;
        return isFound === failedChecks.includes(check) ? [] : { title, check, failedChecks, ids };
      });
    });
    expect(disagreements).toEqual([]);
  });

  test("status explains the email about an overdue reboot, which is still only a reminder", () => {
    const findingIn = (state: string) => {
      const { status } = cases.find(({ title }) => title === state) as Judged;
      return findingsIn(evidenceOf({ members: [status, {}, {}] })).find(({ id }) => id === "reboot-due");
    };
    expect(findingIn("reboot overdue")).toMatchObject({
      severity: "reminder",
      problem: expect.stringContaining("has needed a reboot for 30 days"),
      advice: expect.stringContaining("`etcd needs attention`"),
    });
    expect(findingIn("reboot nearly overdue")?.advice).not.toContain("email");
  });

  test("a backup that was killed counts as failed, also while its retry runs", () => {
    const killed = cases.filter(({ title }) => title.startsWith("backup killed"));
    expect(killed.map(({ failedChecks }) => failedChecks)).toEqual([["backup-failed"], ["backup-failed"]]);
  });

  test("a member reports that it serves exactly when status calls it healthy and sees no alarm", () => {
    const isWell = (status: MemberStatus) =>
      status.state === "serving" && !isInCrashLoop(status) && !status.alarms?.length;
    const down = cases.filter(({ failedChecks }) => failedChecks.includes("serving"));
    const titlesOf = (some: readonly Judged[]) => some.map(({ title }) => title);
    expect(titlesOf(down)).toEqual(titlesOf(cases.filter(({ status }) => !isWell(status))));
    expect(titlesOf(down)).toEqual(expect.arrayContaining(["crash loop", "frozen disk"]));
  });
});
