// Members that keep crashing, or have crashed recently. systemd restarts etcd within seconds, so such a member looks
// stopped, unhealthy or healthy, depending on the moment.

import type { MemberStatus } from "../../client/requests.ts";
import { CRASH_LOOP_FAILURES, CRASH_LOOP_MAX_INTERVAL_S, REPEATED_CRASHES } from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { formatTime } from "../format.ts";
import { namesOf, type Reached, reached } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { diagnoseData } from "./memberData.ts";

const LOOP_GUIDE = "docs/operate/member-down.md#etcd-keeps-crashing";
const CRASHES_GUIDE = "docs/operate/repairs.md#crashes";

/** systemd's result for a process that the kernel has killed for lack of memory. */
const OUT_OF_MEMORY = "oom-kill";

/**
 * True if systemd is about to restart etcd, or if etcd has failed at short intervals and the next failure is not overdue.
 * remote/host/crashes.py has the same rule for the alerts.
 */
export function isInCrashLoop({ state, time, isRestarting, failures, crashes }: MemberStatus): boolean {
  if (state === "stopped") return isRestarting === true;
  const times = (failures ?? []).slice(-CRASH_LOOP_FAILURES).map((failure) => failure.time);
  if (times.length < CRASH_LOOP_FAILURES || time === undefined || crashes?.areAcknowledged) return false;
  const lastTime = Math.max(...times);
  // If it was the starts that failed, one that has succeeded ends the loop.
  if (state === "serving" && crashes?.last?.time !== lastTime) return false;
  const intervalS = Math.max(...times.slice(1).map((later, index) => later - (times[index] as number)));
  return intervalS <= CRASH_LOOP_MAX_INTERVAL_S && time - lastTime <= 2 * intervalS;
}

/** Undefined unless the member is in a crash loop. Members with the same cause get the same text, which is shown once. */
export function diagnoseCrashLoop(member: Reached, evidence: Evidence): Finding | undefined {
  if (!isInCrashLoop(member.status)) return undefined;
  const { members, target } = evidence;
  const cause = causeOf(member);
  if (cause === "disk") {
    const { name } = member.controller;
    return {
      id: "data-disk-read-only",
      problem: `etcd keeps crashing on ${name}, because its data disk has become read-only.`,
      advice: `That usually follows an I/O error. A reboot checks the file system, and mounts it for writing again: ${LOOP_GUIDE}`,
      command: toolCommand(`ssh ${name} sudo systemctl reboot`, target),
      takesDown: true,
    };
  }
  // A member that crashes on its data has a finding of its own, and its log says nothing about this member.
  const alike = reached(members).filter(
    (other) => isInCrashLoop(other.status) && causeOf(other) === cause && !diagnoseData(other, evidence),
  );
  const problem = alike.some(({ status }) => hasFailedRepeatedly(status))
    ? `etcd keeps crashing on ${namesOf(alike)}, and systemd keeps restarting it.`
    : `etcd has just crashed on ${namesOf(alike)}, and systemd is restarting it.`;
  const { controller, status } = alike[0] ?? member;
  const finding = {
    id: "member-crash-loop",
    ...readLog(controller.name, target, status.failures?.at(-1)?.time),
  } as const;
  if (cause === "memory")
    return {
      ...finding,
      problem: `${problem} The kernel kills it for lack of memory (${OUT_OF_MEMORY}).`,
      advice: `Choose a machineType with more memory, and deploy it. If the run is refused for lack of a quorum, stop etcd where it keeps crashing, and repeat the run: ${LOOP_GUIDE}`,
    };
  const ifKilled =
    cause === "signal" ? " If it shows no error, etcd was killed, perhaps for lack of memory." : "";
  return {
    ...finding,
    problem,
    advice: `Its log says why.${ifKilled} Once the cause is fixed, etcd starts by itself: ${LOOP_GUIDE}`,
  };
}

function hasFailedRepeatedly({ failures }: MemberStatus): boolean {
  const [earlier, last] = (failures ?? []).slice(-2);
  return earlier !== undefined && last !== undefined && last.time - earlier.time <= CRASH_LOOP_MAX_INTERVAL_S;
}

function causeOf({ status }: Reached): "disk" | "memory" | "signal" | "other" {
  if (status.isDiskReadOnly) return "disk";
  const result = status.failures?.at(-1)?.result;
  return result === OUT_OF_MEMORY ? "memory" : result === "signal" ? "signal" : "other";
}

/**
 * Suggests the command that shows the last 100 lines of etcd's log. Given the time of a failure, it shows the minute
 * before that instead, because the restart that follows can fill those lines by itself.
 */
export function readLog(name: string, target: Evidence["target"], failureTime?: number): Omit<Fix, "advice"> {
  const lines = failureTime ? `--since @${failureTime - 60} --until @${failureTime + 1}` : "-n 100";
  return {
    command: toolCommand(`ssh ${name} sudo journalctl -u etcd ${lines} --no-pager`, target),
    onlyLooks: true,
  };
}

/** Acknowledged crashes are only a reminder. Otherwise `verify` would fail the very deployment that has fixed them. */
export function crashFindings(
  { controller: { name }, status: { crashes } }: Reached,
  { target }: Evidence,
): Finding[] {
  if (!crashes?.last) return [];
  const { count, windowHours, last, areAcknowledged } = crashes;
  const period = `in the last ${windowHours} hours`;
  const howOften = count === 1 ? `once ${period},` : `${count} times ${period}, most recently`;
  const isWarning = count >= REPEATED_CRASHES && !areAcknowledged;
  const cause =
    last.result === OUT_OF_MEMORY
      ? "It ran out of memory. Unless you have done so since, choose a machineType with more"
      : "Its log says why";
  return [
    {
      id: "member-crashed",
      severity: isWarning ? "warning" : "reminder",
      member: name,
      problem: `etcd on ${name} has crashed ${howOften} at ${formatTime(new Date(last.time * 1000))} (${last.result}).`,
      advice: `${cause}${isWarning ? ". Once the cause is fixed, acknowledge the crashes with `systemctl reset-failed`" : ""}: ${CRASHES_GUIDE}`,
      ...readLog(name, target, last.time),
      finalCommand: isWarning
        ? toolCommand(`ssh ${name} sudo systemctl reset-failed etcd`, target)
        : undefined,
    },
  ];
}
