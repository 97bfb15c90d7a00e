import { parseArgs } from "node:util";

/** What each benchmark measures. */
export const BENCHMARKS = {
  up: "a `pulumi up` without changes (the default)",
  path: "a first `pulumi up` with Google's latencies",
  change: "rolling restarts of a busy cluster, caused by a setting",
  scale: "a first `pulumi up` with seven members",
  restore: "backups under load, a restore after all disks are lost, and the outage of one onto running VMs",
  backup: "only the backup of 1 GB under load",
  read: "`etcdctl --backup` on 100 MB and 1 GB under load",
  outage: "only the outage of a restore onto running VMs",
  incident: "`status`, `verify` and `etcdctl` through IAP, with three and seven members",
  reports: "the reports to Cloud Monitoring under load",
} as const;

export type Benchmark = keyof typeof BENCHMARKS;

const MAX_RUNS = 20;

export const USAGE = [
  `Usage: npm run bench [-- [${Object.keys(BENCHMARKS).join("|")}] [--runs N]]`,
  "",
  "Runs a benchmark in a lab of its own and prints the figures. It needs root, and installs what is missing.",
  "",
  ...Object.entries(BENCHMARKS).map(([name, what]) => `  ${name.padEnd(10)} ${what}`),
  `  --runs N   repeat the benchmark, 1 to ${MAX_RUNS} times`,
].join("\n");

/** Reads the command line of `npm run bench`. @throws Error if it is not valid. */
export function parseOptions(args: string[]): "help" | { benchmark: Benchmark; runs: number } {
  const { values, positionals } = parseArgs({
    args,
    options: { runs: { type: "string", default: "1" }, help: { type: "boolean", short: "h" } },
    allowPositionals: true,
  });
  if (values.help) return "help";
  const [name = "up", ...more] = positionals;
  const runs = Number(values.runs);
  if (!Object.hasOwn(BENCHMARKS, name) || more.length > 0)
    throw new Error(`unknown benchmark: ${positionals.join(" ")}\n\n${USAGE}`);
  if (!(Number.isInteger(runs) && runs >= 1 && runs <= MAX_RUNS))
    throw new Error(`--runs: got ${values.runs}; use a whole number from 1 to ${MAX_RUNS}`);
  return { benchmark: name as Benchmark, runs };
}
