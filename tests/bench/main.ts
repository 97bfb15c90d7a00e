import { mkdtempSync } from "node:fs";
import { cpus, loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseOptions, USAGE } from "./options.ts";
import { prepare } from "./prepare.ts";

/** Runs a benchmark in a lab of its own and prints the figures. A slow result is never a failure. */
async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2));
  if (options === "help") return console.log(USAGE);
  const { benchmark, runs } = options;
  await prepare(benchmark);
  // Set this before importing the lab's modules, which read it when they load.
  process.env.ETCD_LAB_DIR = mkdtempSync(join(tmpdir(), "etcd-lab-bench-"));
  const { lab } = await import("./lab.ts");
  const benches = {
    up: async () => (await import("./up.ts")).benchUp(),
    path: async () => (await import("./path.ts")).benchPath(),
    change: async () => (await import("./change.ts")).benchChange(),
    scale: async () => (await import("./change.ts")).benchScale(),
    restore: async () => (await import("./restore.ts")).benchRestore(),
    backup: async () => (await import("./restore.ts")).benchBackup(),
    read: async () => (await import("./read.ts")).benchRead(),
    outage: async () => (await import("./restore.ts")).benchOutage(),
    incident: async () => (await import("./incident.ts")).benchIncident(),
    reports: async () => (await import("./reports.ts")).benchReports(),
  };
  const { describePlugins } = await import("../../lab/commands/plugins.ts");
  // The terminal signals the running lab command too. Stay alive until it has failed, so that the lab is removed.
  for (const name of ["SIGINT", "SIGTERM"] as const) process.on(name, () => undefined);
  const load = loadavg()[0]?.toFixed(1);
  console.log(
    `${cpus().length} CPUs, load ${load} before the start; plugins: ${describePlugins().join(", ")}`,
  );
  for (let run = 1; run <= runs; run++) {
    console.log(`\nrun ${run} of ${runs}`);
    try {
      await lab("boot", ...(benchmark === "path" ? ["--latency", "gce"] : []));
      console.log(await benches[benchmark]());
    } finally {
      await lab("down");
    }
  }
}

main().catch((error: Error) => {
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
});
