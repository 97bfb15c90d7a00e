// The one model of a cluster's health. It is pure: gatherEvidence.ts collects the facts, and the commands present the result.

import { DAY_MS, REBOOT_OVERDUE_DAYS } from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import { backupFindings } from "./backups.ts";
import { CATALOGUE } from "./catalogue.ts";
import { certificateFindings, type ExpiryDays, expiredOn, renewalFindings } from "./certificates.ts";
import { clockFindings } from "./clock.ts";
import { consistencyFindings } from "./consistency.ts";
import { crashFindings, isInCrashLoop } from "./crashes.ts";
import { databaseFindings, isFull, slowDiskFindings } from "./database.ts";
import { diskSpaceFindings } from "./diskSpace.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding } from "./finding.ts";
import { memberFindings } from "./members.ts";
import { inOrder, nextCommandOf, type Ordered } from "./order.ts";
import { pathFindings } from "./paths.ts";
import { reportFindings } from "./reports.ts";
import { alarmsOf, hasQuorum, quorumFindings, restoreFindings } from "./service.ts";
import { isSplit, splitFindings } from "./split.ts";
import { holdIfUnsafe } from "./takeDown.ts";
import { unfinishedUpFindings } from "./unfinishedRun.ts";
import { unreadCheckFindings } from "./unreadChecks.ts";

export interface Health {
  /** Null if the controllers that answered cannot tell, or belong to different clusters. */
  readonly acceptsWrites: boolean | null;
  /** Every member is healthy, can be reached and agrees with the others, and the cluster accepts writes. */
  readonly isHealthy: boolean;
  readonly findings: readonly Ordered[];
  /** The command to run first, if any can help. */
  readonly nextCommand: string | undefined;
}

export function assess(evidence: Evidence): Health {
  const { members } = evidence;
  const findings = inOrder(findingsIn(evidence));
  const acceptsWrites = isWritable(evidence);
  const healthy = serving(members).filter(({ status }) => !isInCrashLoop(status));
  const areAllWell = healthy.length === members.length && !findings.some(({ id }) => CATALOGUE[id].caveat);
  return {
    acceptsWrites,
    isHealthy: acceptsWrites === true && areAllWell,
    findings,
    nextCommand: nextCommandOf(findings),
  };
}

export function findingsIn(evidence: Evidence, expiryDays: ExpiryDays = 0): Finding[] {
  const answered = reached(evidence.members);
  return [
    ...restoreFindings(evidence),
    ...splitFindings(evidence),
    ...quorumFindings(evidence),
    ...memberFindings(evidence),
    ...pathFindings(evidence),
    ...consistencyFindings(evidence),
    ...answered.flatMap((member) => diskSpaceFindings(member, evidence)),
    ...unfinishedUpFindings(evidence),
    ...answered.flatMap((member) => crashFindings(member, evidence)),
    ...authenticationFindings(evidence),
    ...databaseFindings(evidence),
    ...backupFindings(evidence),
    ...reportFindings(evidence),
    ...unreadCheckFindings(evidence),
    ...certificateFindings(evidence, expiryDays),
    ...renewalFindings(evidence),
    ...clockFindings(evidence),
    ...answered.flatMap((member) => rebootFindings(member, evidence)),
    ...answered.flatMap(slowDiskFindings),
  ].map((finding) => holdIfUnsafe(finding, evidence));
}

/** Concluded without writing anything: etcd rejects writes only without a quorum, during an alarm, or when it is full. */
function isWritable(evidence: Evidence): boolean | null {
  if (isSplit(evidence.members)) return null;
  const isShutOut = ({ status }: Surveyed) => status && expiredOn(status, evidence.now).length > 0;
  if (serving(evidence.members).length === 0 && evidence.members.every(isShutOut)) return false;
  const quorum = hasQuorum(evidence);
  if (!quorum) return quorum;
  if (isFull(evidence.members)) return false;
  const alarms = alarmsOf(evidence.members);
  return alarms && alarms.length === 0;
}

/** This is only a reminder, because the API servers have their own user, which may have all the access that it needs. */
function authenticationFindings({ members }: Evidence): Finding[] {
  if (!reached(members).some(({ status }) => status.isAccessDenied)) return [];
  return [
    {
      id: "access-denied",
      severity: "reminder",
      problem:
        "etcd's authentication is on, and denies access to the members' user, so backups and membership changes fail. The API servers may be denied too.",
      advice:
        "Grant the root role to the members' user, and check the API servers' user: docs/operate/repairs.md#authentication",
    },
  ];
}

/** Even an overdue reboot is only a reminder, so that it never fails the `verify` of a deployment. */
function rebootFindings({ controller: { name }, status }: Reached, { target }: Evidence): Finding[] {
  if (status.rebootReasons.length === 0) return [];
  const days = Math.floor(((status.rebootDueSeconds ?? 0) * 1000) / DAY_MS);
  const isOverdue = days >= REBOOT_OVERDUE_DAYS;
  const needs = isOverdue ? `has needed a reboot for ${days} days` : "needs a reboot";
  const email = isOverdue ? "This is why an email says `etcd needs attention`. " : "";
  return [
    {
      id: "reboot-due",
      severity: "reminder",
      member: name,
      problem: `${name} ${needs}: ${status.rebootReasons.join("; ")}.`,
      advice: `${email}The controllers are rebooted one at a time: docs/operate/command-line.md#reboot-for-kernel-patches`,
      command: toolCommand("reboot", target),
    },
  ];
}
