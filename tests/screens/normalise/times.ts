// Every recording gets the same clock. How long ago something has happened depends on the machine's speed, so each kind
// of recent event gets a fixed age. Anything that is an hour or more away keeps its distance, in whole hours or days.

import type { StoredBackup } from "../../../cli/backups/storage.ts";
import { isInCrashLoop } from "../../../cli/health/crashes.ts";
import type { MemberStatus } from "../../../client/requests.ts";
import { record } from "../../../core/json.ts";
import { CRASH_LOOP_FAILURES, CRASH_LOOP_MAX_INTERVAL_S } from "../../../core/limits.ts";
import { answersTo, type Recording } from "../recording.ts";

const NOW_S = Date.parse("2027-01-08T12:00:00Z") / 1000;
const HOUR_S = 3600;
const DAY_S = 24 * HOUR_S;

/** The ages of recent events, in the order in which the states bring them about. */
const AGE_S = { resource: 1800, run: 900, backup: 330, pastCrash: 90, failedBackup: 30, stop: 20, crash: 5 };
const CRASH_INTERVAL_S = 30;

/** The time and the controller's index in a backup's name. */
const BACKUP_NAME = /(\d{8}T\d{6}Z)(?=-controller-(\d+))/g;
/** When the cluster was created, in the name of the object that records a backup's origin. */
const ORIGIN_TIME = /(?<=\.started-empty-)\d{8}T\d{6}Z/g;

/** Returns the fixed time for a recorded one. `recentAgeS` is the age that it gets if it is recent. */
type Fix = (timeS: number, recentAgeS?: number) => number;

const toIso = (timeS: number) => new Date(timeS * 1000).toISOString();
const toSeconds = (time: unknown) => Date.parse(String(time)) / 1000;

export function fixTimes(recording: Recording): void {
  const recordedS = toSeconds(recording.now);
  const fix: Fix = (timeS, recentAgeS = 0) => {
    const ageS = recordedS - timeS;
    if (Math.abs(ageS) < HOUR_S) return NOW_S - recentAgeS;
    const unitS = Math.abs(ageS) < DAY_S / 2 ? HOUR_S : DAY_S;
    return NOW_S - Math.round(ageS / unitS) * unitS;
  };
  recording.now = toIso(NOW_S);

  for (const { index, answer } of answersTo(recording, "status-with-probes")) {
    fixCrashes(answer, fix);
    fixStatus(answer, index, recordedS, fix);
  }
  for (const [path, reply] of Object.entries(recording.google)) {
    if (!("answer" in reply) || !reply.answer) continue;
    if (path.startsWith("gs://")) reply.answer = newestBackups(reply.answer as StoredBackup[], fix);
    // A public image has the same date in every run.
    else if (!path.includes("/images/")) fixResource(record(reply.answer));
  }
  for (const { outputs } of Object.values(recording.stack))
    for (const ends of [record(outputs.certificateExpiry), record(outputs.replacedCertificateExpiry)])
      for (const [name, end] of Object.entries(ends))
        Object.assign(ends, { [name]: toIso(fix(toSeconds(end))) });
  for (const [index, run] of recording.history.entries()) {
    const startS = NOW_S - AGE_S.run - index * 60;
    run.startTime = toIso(startS);
    run.endTime &&= toIso(startS + 30);
  }
}

/** The states act on the controllers in the order of their indexes, so the same event is a second later on each. */
function fixStatus(status: MemberStatus, index: number, recordedS: number, fix: Fix): void {
  status.time &&= fix(status.time);
  status.stoppedAt &&= fix(status.stoppedAt, AGE_S.stop - index);
  status.certificateExpiry &&= fix(status.certificateExpiry);
  status.caExpiry &&= fix(status.caExpiry);
  const { backups } = status;
  if (!backups) return;
  backups.ageSeconds = NOW_S - fix(recordedS - backups.ageSeconds, AGE_S.backup - index);
  backups.last = withFixedBackupNames(backups.last, AGE_S.backup, fix);
  backups.failure = withFixedBackupNames(backups.failure, AGE_S.failedBackup, fix);
  backups.failureTime &&= fix(backups.failureTime, AGE_S.failedBackup - index);
}

/**
 * A crash loop goes on while it is recorded, so only the failures that the commands read are kept. Their new times
 * keep whether they came at short intervals, and whether the loop is still going on.
 */
function fixCrashes(status: MemberStatus, fix: Fix): void {
  const failures = status.failures?.slice(-CRASH_LOOP_FAILURES) ?? [];
  const crash = status.crashes?.last;
  const recentAgeS = isInCrashLoop(status) ? AGE_S.crash : AGE_S.pastCrash;
  const recorded = failures.map(({ time }) => time);
  let timeS = fix(recorded.at(-1) ?? crash?.time ?? 0, recentAgeS);
  const latestS = timeS;
  for (const [index, failure] of [...failures.entries()].reverse()) {
    const intervalS = failure.time - (recorded[index - 1] ?? failure.time);
    failure.time = timeS;
    timeS -= intervalS <= CRASH_LOOP_MAX_INTERVAL_S ? CRASH_INTERVAL_S : 2 * CRASH_LOOP_MAX_INTERVAL_S;
  }
  // A crash that is not the latest failure was followed by any number of failed starts, so it goes before them all.
  if (crash) crash.time = crash.time === recorded.at(-1) ? latestS : timeS;
  status.failures &&= failures;
}

function withFixedBackupNames(text: string, recentAgeS: number, fix: Fix): string {
  const toName = (timeS: number) => toIso(timeS).replace(/[-:]|\.000/g, "");
  const fromName = (time: string) => toSeconds(time.replace(/(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
  return text
    .replace(BACKUP_NAME, (_name, time, index) => toName(fix(fromName(time), recentAgeS - index)))
    .replace(ORIGIN_TIME, toName(NOW_S - AGE_S.resource));
}

/** Keeps each controller's newest backup. The older ones are left from earlier states, or from the hourly timer. */
function newestBackups(backups: readonly StoredBackup[], fix: Fix): object[] {
  const indexOf = ({ address }: StoredBackup) => Number(/-controller-(\d+)/.exec(address)?.[1]);
  const oldestFirst = backups.toSorted((a, b) => toSeconds(a.time) - toSeconds(b.time));
  return [...new Map(oldestFirst.map((backup) => [indexOf(backup), backup]))]
    .sort(([a], [b]) => a - b)
    .map(([index, backup]) => ({
      ...backup,
      address: withFixedBackupNames(backup.address, AGE_S.backup, fix),
      time: toIso(fix(toSeconds(backup.time), AGE_S.backup - index)),
    }));
}

/** No command reads these times, and whether a VM has ever been stopped depends on the earlier states. */
function fixResource(resource: Record<string, unknown>): void {
  if (resource.creationTimestamp) resource.creationTimestamp = toIso(NOW_S - AGE_S.resource);
  delete resource.lastStartTimestamp;
  delete resource.lastStopTimestamp;
  if (Array.isArray(resource.items)) resource.items.forEach(fixResource);
}
