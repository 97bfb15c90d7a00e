/** The lab's version, 3.4.10, refuses to run as a single member, and cannot bump revisions after a restore. */
export const ETCD_VERSION = "3.5.37";

/** The settings that the benchmarks deploy. They are kept here so that a unit test can check them without a lab. */
export const SETTINGS = {
  rollingRestart: { quotaBackendBytes: "3221225472" },
  nextRollingRestart: { quotaBackendBytes: "4294967296" },
  sevenMembers: { etcdVersion: ETCD_VERSION, controllerCount: "7" },
  oneMember: { etcdVersion: ETCD_VERSION, controllerCount: "1" },
  backups: { etcdVersion: ETCD_VERSION, backupBucket: "etcd-backups" },
} as const;
