import { join } from "node:path";
import { execa } from "execa";
import type { Benchmark } from "./options.ts";

/** The parts of the lab that each benchmark needs, and that `npm start` does not build. */
const PARTS: Readonly<Record<Benchmark, readonly string[]>> = {
  up: [],
  path: [],
  change: ["workload"],
  scale: [],
  restore: ["workload", "storage"],
  backup: ["workload", "storage"],
  read: ["workload", "storage"],
  outage: ["workload", "storage"],
  incident: [],
  reports: ["workload", "storage"],
};

/** Installs and builds whatever a benchmark still lacks, and shows the progress on stderr. */
export async function prepare(benchmark: Benchmark): Promise<void> {
  const run = (script: string, ...args: string[]) =>
    execa(join(import.meta.dirname, "../../lab/bin", script), args, {
      stdio: ["ignore", process.stderr, process.stderr],
    });
  await run("setup", "--without-tests");
  for (const part of PARTS[benchmark]) await run("lab", "build", part);
}
