import { breaksDefrag } from "../etcd/defects.ts";
import { isOlderThan, parseVersion } from "../etcd/version.ts";

/**
 * Renders the flags that Kubernetes and etcd's maintainers recommend for every cluster, under the names that this
 * release uses. They go into the unit's drop-in, so changing them restarts no member and takes effect at its next
 * start.
 *
 * @throws Error if `etcdVersion` is not a valid version.
 */
export function renderAdvisedFlags(etcdVersion: string): string {
  const version = parseVersion(etcdVersion);
  if (!version) throw new Error(`etcdVersion: got ${JSON.stringify(etcdVersion)}; write MAJOR.MINOR.PATCH`);
  const isBelow = (release: string) => isOlderThan(version, release);
  const prefix = isBelow("3.6.0") ? "EXPERIMENTAL_" : "";
  const flags = [
    // kube-apiserver compacts every 5 minutes; this is for other clients, whose history would fill the database.
    "AUTO_COMPACTION_RETENTION=10h",
    ...(prefix
      ? [
          "EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true",
          // Before 3.5.10 it can raise a false alarm, which stops everything (etcd #15919).
          ...(isBelow("3.5.10") ? [] : ["EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED=true"]),
        ]
      : ["FEATURE_GATES=InitialCorruptCheck=true,CompactHashCheck=true"]),
    ...(isBelow("3.4.11") ? [] : [`${prefix}WATCH_PROGRESS_NOTIFY_INTERVAL=5s`]),
    ...(isBelow("3.5.0") || breaksDefrag(version)
      ? []
      : [`${prefix}BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=100`]),
  ];
  return flags.map((flag) => `Environment=ETCD_${flag}\n`).join("");
}
