import { z } from "zod";

const Nothing = z.object({});
/** A controller refuses a request with this input unless that run was the last one to claim it. */
const Claimed = z.object({ run: z.string() });

/** What a data disk records about restores. remote/backups/restore_records.py explains each part. */
export const RestoreState = z.object({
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
  /** Changes whenever these records do, or another run of the `restore` command claims the controller. */
  fingerprint: z.string(),
  /** The controllers that did not answer when the restore began. Formats before a18383a4 do not record them. */
  silentAtStart: z.array(z.string()).nullish(),
  /** The restore has not stopped this member yet, or etcd has written to its log since. */
  mayHaveNewWrites: z.boolean().optional(),
  /** A restore disables etcd's unit when it stops it. Finishing or aborting the restore enables it again. */
  isEtcdDisabled: z.boolean().optional(),
});
export type RestoreState = z.infer<typeof RestoreState>;

const Backup = z.object({ backup: z.string(), sizeBytes: z.number() });

/** What a controller has found in a backup that it could restore, or else why it could not try. */
const BackupCheck = z.object({
  found: z.object({ revision: z.number(), sizeBytes: z.number(), keys: z.number() }).nullable(),
  skipped: z.string(),
});
export type BackupCheck = z.infer<typeof BackupCheck>;

/** The requests that remote/requests/restore.py answers. requests.ts explains the fields. */
export const RESTORE_REQUESTS = {
  "restore-state": {
    limitS: 120,
    input: Nothing,
    answer: RestoreState.extend({
      /** Includes data from a disk snapshot, on which etcd does not start. Null if the data disk is not mounted. */
      hasData: z.boolean().nullable(),
      /** A new VM gets etcd's unit only after the restore phase. */
      hasEtcdUnit: z.boolean(),
    }),
  },
  "test-restore": { limitS: 3600, input: Backup, answer: BackupCheck },
  "check-room": { limitS: 120, input: Backup, answer: z.object({ sizeBytes: z.number() }) },
  "claim-restore": { limitS: 240, input: Claimed.extend({ fingerprint: z.string() }), answer: Nothing },
  "prepare-restore": {
    limitS: 3600,
    input: Claimed.extend({
      ...Backup.shape,
      version: z.string(),
      quotaBytes: z.number(),
      revision: z.string(),
    }),
    answer: BackupCheck,
  },
  "begin-restore": {
    limitS: 240,
    input: Claimed.extend({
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
  "disable-etcd": { limitS: 720, input: Claimed, answer: Nothing },
  "check-access": {
    limitS: 180,
    input: Nothing,
    answer: z.object({ failure: z.string(), hasAuthentication: z.boolean().nullable() }),
  },
  "abort-restore": { limitS: 720, input: Claimed, answer: z.object({ isStarted: z.boolean() }) },
  "end-restore": { limitS: 240, input: Claimed, answer: Nothing },
} as const;
