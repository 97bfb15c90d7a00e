// Sizes, revisions and hashes depend on what the earlier states have written, and the fsync times on the machine.

import type { StoredBackup } from "../../../cli/backups/storage.ts";
import { answersTo, type Recording } from "../recording.ts";

const EMPTY_DATABASE = { sizeBytes: 20480, inUseBytes: 16384 };
const BACKUP_SIZE_BYTES = 20512;
const WAL_FSYNC = { p99Ms: 7.5, samples: 25 };
const FIRST_HASH = 1084519789;

export function fixNumbers(recording: Recording): void {
  const statuses = answersTo(recording, "status-with-probes").map(({ answer }) => answer);
  const hashes = answersTo(recording, "hash-data").flatMap(({ answer }) => Object.values(answer.hashes));

  // Revisions keep their order, and 0 still means that there has been no compaction.
  const revisions = [
    ...statuses.flatMap(({ revision, compactedRevision }) => [revision ?? 0, compactedRevision ?? 0]),
    ...hashes.flatMap(({ revision, compactRevision }) => [revision, compactRevision]),
  ];
  const ranks = [...new Set([0, ...revisions])].sort((a, b) => a - b);

  for (const status of statuses) {
    status.revision &&= ranks.indexOf(status.revision);
    status.compactedRevision &&= ranks.indexOf(status.compactedRevision);
    status.walFsync &&= { ...WAL_FSYNC };
    // A size is rounded down to tenths of the quota.
    const stepBytes = Math.ceil((status.quotaBytes ?? 0) / 10);
    for (const size of ["sizeBytes", "inUseBytes"] as const)
      status[size] &&= status[size] - (status[size] % stepBytes) || EMPTY_DATABASE[size];
  }

  const distinct = [...new Set(hashes.map(({ hash }) => hash))];
  for (const each of hashes) {
    each.revision = ranks.indexOf(each.revision);
    each.compactRevision = ranks.indexOf(each.compactRevision);
    each.hash = FIRST_HASH + distinct.indexOf(each.hash);
  }

  for (const [path, reply] of Object.entries(recording.google))
    if (path.startsWith("gs://") && "answer" in reply)
      for (const backup of reply.answer as StoredBackup[])
        Object.assign(backup, { sizeBytes: BACKUP_SIZE_BYTES });
}
