import { renderAdvisedFlags } from "../../../../core/controller/advisedFlags.ts";

const OLD_CHECK = "EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true";
const OLD_HASHES = "EXPERIMENTAL_COMPACT_HASH_CHECK_ENABLED=true";
const OLD_PROGRESS = "EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s";
const CHECKS = "FEATURE_GATES=InitialCorruptCheck=true,CompactHashCheck=true";
const PROGRESS = "WATCH_PROGRESS_NOTIFY_INTERVAL=5s";
const DEFRAG = "BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=100";

test.each([
  ["3.4.10", [OLD_CHECK]],
  ["3.4.45", [OLD_CHECK, OLD_PROGRESS]],
  ["3.5.9", [OLD_CHECK, OLD_PROGRESS]],
  ["3.5.22", [OLD_CHECK, OLD_HASHES, OLD_PROGRESS]],
  ["3.5.33", [OLD_CHECK, OLD_HASHES, OLD_PROGRESS]],
  ["3.5.37", [OLD_CHECK, OLD_HASHES, OLD_PROGRESS, `EXPERIMENTAL_${DEFRAG}`]],
  ["3.6.4", [CHECKS, PROGRESS]],
  ["3.6.17", [CHECKS, PROGRESS]],
  ["3.6.18", [CHECKS, PROGRESS, DEFRAG]],
  ["3.7.3", [CHECKS, PROGRESS]],
  ["3.7.5", [CHECKS, PROGRESS, DEFRAG]],
])("etcd %s gets the flags that it supports safely, under its own names for them", (version, flags) => {
  const lines = ["AUTO_COMPACTION_RETENTION=10h", ...flags].map((flag) => `Environment=ETCD_${flag}\n`);
  expect(renderAdvisedFlags(version)).toBe(lines.join(""));
});

test("an invalid version is an error", () => {
  expect(() => renderAdvisedFlags("3.4")).toThrow('etcdVersion: got "3.4"; write MAJOR.MINOR.PATCH');
});
