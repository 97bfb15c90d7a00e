import { z } from "zod";

// Every text in an answer is shortened and sanitised before these schemas see it.

const Nothing = z.object({});
const Holder = z.object({ holder: z.string() });
const Count = z.number().nonnegative().nullable();
/** In seconds since 1970. */
const Time = z.number().min(0).max(1e12);
const HexId = z.string().regex(/^[\da-f]{1,16}$/);
/** How much of a file system is in use. */
const DiskUse = z.object({ spacePercent: z.number().nonnegative(), inodesPercent: z.number().nonnegative() });
const State = z.enum(["serving", "stopped", "no-quorum", "unhealthy"]);

/** The answer of remote/cluster/stop_rule.py. Each reason has the form `CODE: message`. */
const Verdict = z.object({
  answer: z.enum(["yes", "wait", "no"]),
  reasons: z.array(z.string()).transform((reasons): readonly string[] => reasons.slice(0, 20)),
  warning: z.string(),
});
export type Verdict = z.infer<typeof Verdict>;

/** What a data disk records about restores. remote/backups/restore_records.py explains each part. */
const RestoreState = z.object({
  /** A restore that has not finished. The fields after `source` have values only if the `restore` command has recorded them. */
  inProgress: z
    .object({
      backup: z.string(),
      source: z.string(),
      beganMs: z.number().int().positive().max(1e15).nullable(),
      configKey: z.string().nullable(),
      grant: z.boolean().nullable(),
      bucketProject: z.string().nullish(),
      ignoreSurvivors: z.boolean().nullish(),
    })
    .nullable(),
  /** The backup that has replaced its data, if etcd has not started on that yet. */
  unstarted: z.string(),
  /** The backups that its cluster has started on, oldest first. */
  history: z.array(z.string()),
});
export type RestoreState = z.infer<typeof RestoreState>;

const Backup = z.object({ backup: z.string(), sizeBytes: z.number() });

/** What a controller has found in a backup that it could restore, or else why it could not try. */
const BackupCheck = z.object({
  found: z.object({ revision: z.number(), sizeBytes: z.number(), keys: z.number() }).nullable(),
  skipped: z.string(),
});
export type BackupCheck = z.infer<typeof BackupCheck>;

/** What remote/requests/status.py reports. Null means that the controller could not find out. */
const MemberStatus = z.object({
  state: State,
  version: z.string().regex(/^[\d.]{0,14}$/),
  /** The IDs of all members that this one lists, by controller name. */
  memberIds: z.record(z.string(), HexId).nullable(),
  clusterId: HexId.nullable(),
  role: z.enum(["leader", "follower", "learner"]).nullable(),
  revision: Count,
  sizeBytes: Count,
  inUseBytes: Count,
  quotaBytes: Count,
  alarms: z.array(z.string()).nullable(),
  /** Who holds the stop lock, or an empty string if it is free. */
  lockHolder: z.string().nullable(),
  /** How long it took to sync the write-ahead log, since etcd started. */
  walFsync: z.object({ p99Ms: z.number().nonnegative(), samples: z.number().nonnegative() }).nullable(),
  /** etcd's crashes in the last `windowHours`. remote/host/crashes.py explains each part. */
  crashes: z
    .object({
      windowHours: z.number().positive(),
      count: z.number().nonnegative(),
      last: z.object({ time: Time.int(), result: z.string() }).nullable(),
      areAcknowledged: z.boolean(),
    })
    .nullable(),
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
      isTimerOn: z.boolean(),
      /** The backup that it made of the restored data, right after the last restore. */
      afterRestore: z.string().optional(),
    })
    .nullable(),
  /** Why its VM needs a reboot. Empty if it needs none. */
  rebootReasons: z.array(z.string()).max(10),
  /** A reboot has been ordered, and the VM has not gone down yet. */
  isRebooting: z.boolean(),
  hasData: z.boolean().nullable(),
  restore: RestoreState,
});
export type MemberStatus = z.infer<typeof MemberStatus>;

/** What remote/requests/check.py reports. The IDs and the member list are empty if etcd does not answer. */
const CheckReport = z.object({
  /** For each check: the ID of each difference, what differs, its declared value, and the value that was found. */
  differences: z.record(
    z.string(),
    z.array(z.tuple([z.string().regex(/^[a-z-]{1,40}$/), z.string(), z.string(), z.string()])),
  ),
  cluster: z.string(),
  leader: z.string(),
  members: z.array(z.string()),
});
export type CheckReport = z.infer<typeof CheckReport>;

/**
 * Everything that a controller can be asked. To add a request, add a row here and one in remote/main.py.
 *
 * - `limitS`: how many seconds the answer may take, including the login.
 * - `input`: what is sent besides the member's name, the version and the member list. remote/inputs.py has the same fields.
 * - `answer`: the JSON that the controller prints.
 */
export const REQUESTS = {
  // Rolling changes.
  "member-state": {
    limitS: 120,
    input: Nothing,
    answer: z.object({
      state: State,
      hasData: z.boolean(),
      hasServed: z.boolean(),
    }),
  },
  /** Asks whether the member `target` may be stopped. If the answer is yes, `holder` now has the stop lock. */
  "may-stop": {
    limitS: 120,
    input: Holder.extend({ target: z.string(), deletesData: z.boolean() }),
    answer: Verdict,
  },
  "renew-lock": { limitS: 30, input: Holder, answer: Nothing },
  unlock: { limitS: 120, input: Holder, answer: Nothing },
  /** If the answer is yes, the VM reboots, and `holder` has the stop lock. */
  reboot: { limitS: 120, input: Holder, answer: Verdict },

  // Reports.
  status: { limitS: 60, input: Nothing, answer: MemberStatus },
  check: {
    limitS: 90,
    input: z.object({
      instance: z.string(),
      sha256: z.string(),
      files: z.record(z.string(), z.string()),
    }),
    answer: CheckReport,
  },

  // Backups and restores.
  "backup-now": {
    limitS: 6300,
    input: Nothing,
    answer: z.object({ address: z.string().optional(), failure: z.string().optional() }),
  },
  "may-restore": { limitS: 120, input: Nothing, answer: Verdict },
  "stored-revision": { limitS: 660, input: Nothing, answer: z.object({ revision: Count }) },
  "restore-state": { limitS: 120, input: Nothing, answer: RestoreState },
  "test-restore": { limitS: 3600, input: Backup, answer: BackupCheck },
  "check-room": { limitS: 120, input: Backup, answer: z.object({ sizeBytes: z.number() }) },
  "prepare-restore": {
    limitS: 3600,
    input: Backup.extend({ version: z.string(), quotaBytes: z.number(), revision: z.string() }),
    answer: BackupCheck,
  },
  "begin-restore": {
    limitS: 240,
    input: z.object({
      backup: z.string(),
      source: z.string(),
      beganMs: z.number(),
      configKey: z.string(),
      grant: z.boolean(),
      bucketProject: z.string(),
      ignoreSurvivors: z.boolean(),
      silent: z.array(z.string()),
    }),
    answer: Nothing,
  },
  "disable-etcd": { limitS: 720, input: Nothing, answer: Nothing },
  "check-access": {
    limitS: 180,
    input: Nothing,
    answer: z.object({ failure: z.string(), hasAuthentication: z.boolean().nullable() }),
  },
  "abort-restore": { limitS: 720, input: Nothing, answer: z.object({ isStarted: z.boolean() }) },
  "end-restore": { limitS: 240, input: Nothing, answer: Nothing },

  // Defragmentation.
  compact: { limitS: 660, input: Nothing, answer: Nothing },
  defrag: { limitS: 2400, input: Holder, answer: Verdict },
  /** The alarm stays raised if any member is still full. */
  "clear-nospace": { limitS: 120, input: Nothing, answer: z.object({ fullMembers: z.array(z.string()) }) },
} as const satisfies Record<string, { limitS: number; input: z.ZodType; answer: z.ZodType }>;

export type Request = keyof typeof REQUESTS;
export type InputOf<R extends Request> = z.infer<(typeof REQUESTS)[R]["input"]>;
export type AnswerTo<R extends Request> = z.infer<(typeof REQUESTS)[R]["answer"]>;
