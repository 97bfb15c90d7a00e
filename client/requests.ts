import { z } from "zod";
import { RESTORE_REQUESTS, RestoreState } from "./restoreRequests.ts";

export type { BackupCheck, RestoreState } from "./restoreRequests.ts";

// Every text in an answer is shortened and sanitised before these schemas see it.

const Nothing = z.object({});
const Holder = z.object({ holder: z.string() });
const Count = z.number().nonnegative().nullable();
/** In seconds since 1970. */
const Time = z.number().min(0).max(1e12);
const HexId = z.string().regex(/^[\da-f]{1,16}$/);
/** How much of a file system is in use. */
const DiskUse = z.object({ spacePercent: z.number().nonnegative(), inodesPercent: z.number().nonnegative() });
/** When etcd failed, and systemd's word for the cause. */
const Crash = z.object({ time: Time.int(), result: z.string() });
const State = z.enum(["serving", "stopped", "no-quorum", "unhealthy"]);
/** cli/health/reports.ts explains each. */
const ReportCause = z.enum([
  "unreachable",
  "no-token",
  "denied",
  "clock",
  "rejected",
  "outage",
  "unfinished",
]);
export type ReportCause = z.infer<typeof ReportCause>;

/** Why a controller refuses. Each code has a row in docs/operate/error-codes.md. */
const Reason = z.object({ code: z.string().regex(/^[A-Z_]{1,40}$/), message: z.string() });
export type Reason = z.infer<typeof Reason>;

/** What a controller prints instead of the answer if the request fails. */
export const Failure = z.object({ error: Reason });

/** The answer of remote/cluster/stop_rule.py. */
const Verdict = z.object({
  answer: z.enum(["yes", "wait", "no"]),
  reasons: z.array(Reason).transform((reasons): readonly Reason[] => reasons.slice(0, 20)),
  warning: z.string(),
});
export type Verdict = z.infer<typeof Verdict>;

/** What remote/requests/status.py reports. Null means that the controller could not find out. */
const MemberStatus = z.object({
  /** What its clock says. */
  time: Time.optional(),
  state: State,
  /** When someone stopped etcd, if it has stopped cleanly and will not start again by itself. */
  stoppedAt: Time.nullish(),
  version: z.string().regex(/^[\d.]{0,14}$/),
  /** The IDs of all members that this one lists, by controller name. */
  memberIds: z.record(z.string(), HexId).nullable(),
  clusterId: HexId.nullable(),
  role: z.enum(["leader", "follower", "learner"]).nullable(),
  /** Whether it knows of a leader. Only an unhealthy member is asked. */
  hasLeader: z.boolean().nullish(),
  revision: Count,
  /** For each member whose revision it could read: whether its own stayed lower even after it had caught up. */
  isBehind: z.record(z.string(), z.boolean()).nullish(),
  /** For each other member: whether a new connection to its ports gets through. Only a serving member tries. */
  reaches: z
    .record(z.string(), z.object({ client: z.boolean().nullable(), peer: z.boolean().nullable() }))
    .nullish(),
  /** The members whose peer port did not even refuse that connection, as a stopped etcd would. */
  droppedBy: z.array(z.string()).nullish(),
  sizeBytes: Count,
  inUseBytes: Count,
  quotaBytes: Count,
  /** The revision of its last compaction. */
  compactedRevision: Count.optional(),
  alarms: z.array(z.string()).nullable(),
  /** Who holds the stop lock, or an empty string if it is free. */
  lockHolder: z.string().nullable(),
  /** etcd's authentication is on, and does not let the members' user read the stop lock. */
  isAccessDenied: z.boolean().optional(),
  /** How long it took to sync the write-ahead log, since etcd started. */
  walFsync: z.object({ p99Ms: z.number().nonnegative(), samples: z.number().nonnegative() }).nullable(),
  /** etcd's crashes in the last `windowHours`. remote/host/crashes.py explains each part. */
  crashes: z
    .object({
      windowHours: z.number().positive(),
      count: z.number().nonnegative(),
      last: Crash.nullable(),
      areAcknowledged: z.boolean(),
    })
    .nullable(),
  /** etcd's latest failures, oldest first. Unlike `crashes`, they include the starts that have failed. */
  failures: z.array(Crash).max(10).nullish(),
  /** systemd is starting etcd again after a failure, or is about to. */
  isRestarting: z.boolean().nullish(),
  /** Its data disk rejects writes. Only a member that is not serving reports this. */
  isDiskReadOnly: z.boolean().nullish(),
  /** What its data disk has not answered for several seconds. Neither the disk nor etcd is then asked anything else. */
  diskStall: z.enum(["reads", "writes"]).nullish(),
  bootDisk: DiskUse.nullable(),
  dataDisk: DiskUse.nullable(),
  certificateExpiry: Time.nullable(),
  /** When the CA that issued its certificate expires. */
  caExpiry: Time.nullable(),
  /** `ageSeconds` is the time since its last good backup or, before the first one, since it was given the bucket. */
  backups: z
    .object({
      last: z.string(),
      ageSeconds: z.number().nonnegative(),
      failure: z.string(),
      failureTime: Time.nullish(),
      isTimerOn: z.boolean(),
      /** The backup that it made of the restored data, right after the last restore. */
      afterRestore: z.string().optional(),
    })
    .nullable(),
  /** Its reports to Cloud Monitoring. Null if it has no timer for them, as when alerts are off. */
  reports: z
    .object({
      isTimerOn: z.boolean(),
      /** Why the last one did not count, and since when they have failed for that cause. */
      failure: z.object({ cause: ReportCause, reason: z.string(), since: Time }).nullable(),
      /** How many are missing between and after the last few that have arrived. */
      missedCount: z.number().nonnegative(),
    })
    .nullish(),
  /** Why its VM needs a reboot. Empty if it needs none. */
  rebootReasons: z.array(z.string()).max(10),
  /** How long ago its reports first found that it needs a reboot. Null if they have not, as when alerts are off. */
  rebootDueSeconds: z.number().nullish(),
  /** A reboot has been ordered, and the VM has not gone down yet. */
  isRebooting: z.boolean(),
  /**
   * - `readable`: the member has data, and etcd has not failed to read it.
   * - `unreadable`: etcd crashes on it. It does not count as a copy, but is never deleted without consent.
   * - `absent`: the data disk is mounted and has no data, or is blank.
   * - `unknown`: the data disk is not mounted, does not answer, or cannot be listed. It may hold all the data.
   */
  data: z.enum(["readable", "unreadable", "absent", "unknown"]),
  /** Its data disk was made from a snapshot or another copy, so etcd does not start on that data. */
  isRolledBack: z.boolean().nullable(),
  restore: RestoreState,
});
export type MemberStatus = z.infer<typeof MemberStatus>;

/** etcd's hash of a member's keys and their history, from its last compaction up to `revision`. */
const DataHash = z.object({ revision: z.number(), compactRevision: z.number(), hash: z.number() });
export type DataHash = z.infer<typeof DataHash>;

/** The kinds of difference that a controller can report to `verify`. */
export const NODE_DIFFERENCE_IDS = [
  "wrong-vm",
  "file-changed",
  "unit-state",
  "unit-drop-in",
  "wrong-release",
  "wrong-version",
  "process-outdated",
  "certificate-invalid",
  "certificate-not-served",
  "metadata-rule-missing",
  "data-disk-unmounted",
  "wal-missing",
  "exited-as-removed",
  "marked-as-removed",
  "check-failed",
] as const;

/** What remote/requests/check.py reports. The member list is empty if etcd does not answer. */
const CheckReport = z.object({
  /** For each check: the ID of each difference, what differs, its declared value, and the value that was found. */
  differences: z.record(
    z.string(),
    z.array(z.tuple([z.enum(NODE_DIFFERENCE_IDS), z.string(), z.string(), z.string()])),
  ),
  members: z.array(z.string()),
});
export type CheckReport = z.infer<typeof CheckReport>;

/**
 * Everything that a controller can be asked. To add a request, add a row here and one in remote/main.py.
 *
 * - `limitS`: how many seconds the answer may take, including the login.
 * - `input`: what is sent besides the member's name, the version and the member list. remote/inputs.py has the same fields.
 * - `answer`: the JSON that the controller prints. remote/answers.py has the same fields.
 */
export const REQUESTS = {
  // Rolling changes.
  "member-state": {
    limitS: 120,
    input: Nothing,
    answer: z.object({
      state: State,
      /** Null if the data disk is not mounted. */
      hasData: z.boolean().nullable(),
      hasServed: z.boolean(),
    }),
  },
  /**
   * Asks whether the member `target` may be stopped. After a yes, `holder` has the stop lock, unless etcd could not
   * grant it. With `expectsStop`, a target that is the leader transfers its leadership first.
   */
  "may-stop": {
    limitS: 120,
    input: Holder.extend({ target: z.string(), deletesData: z.boolean(), expectsStop: z.boolean() }),
    answer: Verdict.extend({ hasLock: z.boolean() }),
  },
  "renew-lock": { limitS: 30, input: Holder, answer: Nothing },
  /** Tries every member. `isReleased` is also true if `holder` did not have the lock. */
  unlock: { limitS: 120, input: Holder, answer: z.object({ isReleased: z.boolean() }) },
  /** If the answer is yes, the VM reboots, and `holder` has the stop lock. */
  reboot: { limitS: 120, input: Holder, answer: Verdict },
  /** Has the other members commit a raft entry, which a restarted member may need in a cluster without writes. */
  "advance-log": { limitS: 60, input: Nothing, answer: Nothing },

  // Reports.
  status: { limitS: 60, input: Nothing, answer: MemberStatus },
  /** Adds `reaches` and `isBehind`, which take several seconds while another VM is down. */
  "status-with-probes": { limitS: 90, input: Nothing, answer: MemberStatus },
  check: {
    limitS: 90,
    input: z.object({
      instance: z.string(),
      sha256: z.string(),
      files: z.record(z.string(), z.string()),
    }),
    answer: CheckReport,
  },
  /** Hashes the members whose names `of` lists, one at a time. `failures` says why a member gave no hash. */
  "hash-data": {
    limitS: 420,
    input: z.object({ of: z.string() }),
    answer: z.object({ hashes: z.record(z.string(), DataHash), failures: z.record(z.string(), z.string()) }),
  },

  // Backups and restores.
  "backup-now": {
    limitS: 6300,
    input: Nothing,
    answer: z.object({ address: z.string().nullable(), failure: z.string().nullable() }),
  },
  "may-restore": { limitS: 120, input: Nothing, answer: Verdict },
  "stored-revision": { limitS: 660, input: Nothing, answer: z.object({ revision: Count }) },
  ...RESTORE_REQUESTS,

  // Defragmentation.
  compact: { limitS: 660, input: Nothing, answer: Nothing },
  defrag: { limitS: 2400, input: Holder, answer: Verdict },
  /** The alarm stays raised if any member is still full. */
  "clear-nospace": { limitS: 120, input: Nothing, answer: z.object({ fullMembers: z.array(z.string()) }) },
} as const satisfies Record<string, { limitS: number; input: z.ZodType; answer: z.ZodType }>;

export type Request = keyof typeof REQUESTS;
export type InputOf<R extends Request> = z.infer<(typeof REQUESTS)[R]["input"]>;
export type AnswerTo<R extends Request> = z.infer<(typeof REQUESTS)[R]["answer"]>;
