// The members' databases and disks, and etcd's alarms.

import type { MemberStatus } from "../../client/requests.ts";
import {
  DEFRAG_SIZE_BYTES,
  DEFRAG_UNUSED_PERCENT,
  MIN_FSYNC_SAMPLES,
  NEARLY_FULL_PERCENT,
  SLOW_FSYNC_MS,
} from "../../core/limits.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { formatSize } from "../format.ts";
import { type Reached, reached, type Surveyed, serving } from "../members/survey.ts";
import type { Evidence } from "./evidence.ts";
import type { Finding, Fix } from "./finding.ts";
import { alarmsOf } from "./service.ts";

type Usage = Pick<MemberStatus, "sizeBytes" | "inUseBytes" | "quotaBytes">;

/** etcd's default for `max-request-bytes`. */
const MAX_WRITE_BYTES = 1.5 * 2 ** 20;
/** More than most Kubernetes objects take. */
const USUAL_WRITE_BYTES = 16 * 2 ** 10;
/** Above this share of the quota, remote/cluster/quota.py leaves the NOSPACE alarm raised. */
const STAYS_FULL_PERCENT = 95;

/** Rounded down. Null if either value is unknown. */
export function percentOf(bytes: number | null, total: number | null): number | null {
  return bytes === null || !total ? null : Math.floor((100 * bytes) / total);
}

function isNearlyFull(bytes: number | null, quotaBytes: number | null): boolean {
  return (percentOf(bytes, quotaBytes) ?? 0) >= NEARLY_FULL_PERCENT;
}

/** etcd counts the whole file against the quota, including its unused space. */
function isOverQuota({ sizeBytes, quotaBytes }: Usage): boolean {
  return (percentOf(sizeBytes, quotaBytes) ?? 0) >= 100;
}

/** Whether writes fail for lack of space. etcd raises NOSPACE only at the first write that does not fit. */
export function isFull(members: readonly Surveyed[]): boolean {
  const hasAlarm = alarmsOf(members)?.includes("NOSPACE") === true;
  return hasAlarm || serving(members).some(({ status }) => isOverQuota(status));
}

/** True if much of a large file is unused, or if only its unused space makes the database nearly full. */
export function isDefragDue({ sizeBytes, inUseBytes, quotaBytes }: Usage): boolean | null {
  if (sizeBytes === null || inUseBytes === null) return null;
  const unusedPercent = percentOf(sizeBytes - inUseBytes, sizeBytes) ?? 0;
  const isWasteful = sizeBytes >= DEFRAG_SIZE_BYTES && unusedPercent >= DEFRAG_UNUSED_PERCENT;
  return isWasteful || (isNearlyFull(sizeBytes, quotaBytes) && !isNearlyFull(inUseBytes, quotaBytes));
}

/** Old revisions count as in use, so only a recent compaction shows that the data itself takes this share of the quota. */
function isFilledByData(status: MemberStatus, percent: number): boolean {
  const { revision, compactedRevision, inUseBytes, quotaBytes } = status;
  if (revision === null || !compactedRevision || inUseBytes === null) return false;
  // In an outage, a compaction is worth a try if it could possibly help. Until then, writes go on after each one.
  const writeBytes = percent < STAYS_FULL_PERCENT ? USUAL_WRITE_BYTES : MAX_WRITE_BYTES;
  const mayBeFreed = (revision - compactedRevision) * writeBytes;
  return (percentOf(inUseBytes - mayBeFreed, quotaBytes) ?? 0) >= percent;
}

/** The alarms, and each database that is full or due for a defragmentation. */
export function databaseFindings({ members, target }: Pick<Evidence, "members" | "target">): Finding[] {
  const alarms = alarmsOf(members);
  const compact = toolCommand("defrag --compact", target);
  const makeRoom = (percent: number): Fix =>
    reached(members).some(({ status }) => isFilledByData(status, percent))
      ? {
          advice: `The database has been compacted, so live data fills it. Raise quotaBackendBytes, or delete keys and only then run \`${compact}\`: docs/operate/full-database.md#3-raise-the-quota-if-necessary`,
        }
      : {
          advice:
            "Compacting and defragmenting usually makes room. If that has just finished without making room, raise the quota instead: docs/operate/full-database.md",
          command: compact,
        };
  const findings = (alarms ?? []).map(
    (alarm): Finding =>
      alarm === "NOSPACE"
        ? {
            id: "alarm-nospace",
            severity: "critical",
            problem:
              "The NOSPACE alarm is raised, because a database has reached its quota. Reads still work.",
            ...makeRoom(STAYS_FULL_PERCENT),
          }
        : {
            id: "alarm-raised",
            severity: "critical",
            problem: `The ${alarm} alarm is raised.`,
            advice:
              "Find the member whose data differs, and change nothing else: docs/operate/repairs.md#alarms",
            command: toolCommand("etcdctl endpoint hashkv --cluster", target),
            onlyLooks: true,
          },
  );
  if (!alarms && serving(members).length > 0)
    findings.push({
      id: "alarms-unknown",
      problem: "No member could list the alarms.",
      advice: "etcd's own error says why: docs/operate/repairs.md#alarms",
      command: toolCommand("etcdctl alarm list", target),
      onlyLooks: true,
    });
  // The alarm says all that there is to say about the databases' sizes.
  if (alarms?.includes("NOSPACE")) return findings;

  for (const { controller, status } of reached(members)) {
    const { sizeBytes, inUseBytes, quotaBytes } = status;
    const member = controller.name;
    const share = `The database on ${member} is at ${percentOf(sizeBytes, quotaBytes)}% of its quota`;
    const defragment = {
      advice: "A defragmentation frees the unused space: docs/operate/full-database.md",
      command: toolCommand("defrag", target),
    };
    if (isOverQuota(status) && status.state === "serving") {
      const problem = `${share}, so the next write fails.`;
      findings.push({
        id: "database-over-quota",
        severity: "critical",
        member,
        problem,
        ...makeRoom(STAYS_FULL_PERCENT),
      });
    } else if (isNearlyFull(sizeBytes, quotaBytes)) {
      const fix = isNearlyFull(inUseBytes, quotaBytes) ? makeRoom(NEARLY_FULL_PERCENT) : defragment;
      findings.push({
        id: "database-nearly-full",
        member,
        problem: `${share}.`,
        ...fix,
      });
    } else if (isDefragDue(status)) {
      const sizes = `${formatSize(inUseBytes ?? 0)} of ${formatSize(sizeBytes ?? 0)}`;
      const problem = `A defragmentation is due on ${member}: only ${sizes} is in use.`;
      findings.push({ id: "defrag-due", severity: "reminder", member, problem, ...defragment });
    }
  }
  return findings;
}

/** Only a reminder: the figure covers the whole time since etcd started, so the cause may have passed. */
export function slowDiskFindings({ controller: { name }, status: { walFsync } }: Reached): Finding[] {
  if (!walFsync || walFsync.samples < MIN_FSYNC_SAMPLES || walFsync.p99Ms <= SLOW_FSYNC_MS) return [];
  return [
    {
      id: "slow-disk",
      severity: "reminder",
      member: name,
      problem: `The disk of ${name} is slow: its fsync p99 is ${walFsync.p99Ms} ms, over ${walFsync.samples} writes.`,
      advice: `etcd needs less than ${SLOW_FSYNC_MS} ms. A larger data disk is faster: docs/operate/repairs.md#a-slow-member`,
    },
  ];
}
