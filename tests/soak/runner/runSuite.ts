import {
  createWriteStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { execa, execaSync } from "execa";
import { signal } from "../../../lab/hosts/signal.ts";
import type { Result } from "./results.ts";
import { sourceTree } from "./sourceTree.ts";

export const JEST = "node_modules/.bin/jest";
export const JEST_FLAGS = ["--selectProjects", "soak", "--runInBand", "--verbose"] as const;

/**
 * Runs one suite in a Jest process of its own, and removes any lab that it leaves behind.
 *
 * @returns undefined if it was stopped.
 */
export async function runSuite(
  suite: string,
  plugins: string,
  logFile: string,
  stop: AbortSignal,
): Promise<Result | undefined> {
  const commit = execaSync("git", ["describe", "--always", "--dirty", "--exclude=*"]).stdout;
  const tree = sourceTree();
  const labsDir = mkdtempSync(join(tmpdir(), "soak-"));
  const report = join(labsDir, "jest.json");
  mkdirSync(dirname(logFile), { recursive: true });
  const log = createWriteStream("", { fd: openSync(logFile, "w") });
  const began = Date.now();
  const flags = ["--json", "--outputFile", report, "--runTestsByPath", `tests/soak/${suite}.test.ts`];
  const jest = execa(JEST, [...JEST_FLAGS, ...flags], {
    env: { ETCD_LAB_TESTS: labsDir, ...(plugins === "terraform" ? { ETCD_LAB_PLUGINS: plugins } : {}) },
    stdio: ["ignore", log, log],
    // With a process group of its own, one signal stops everything that the suite has started.
    detached: true,
    reject: false,
  });
  const kill = () => signal(-Number(jest.pid), "SIGTERM");
  stop.addEventListener("abort", kill);
  const { failed } = await jest;
  stop.removeEventListener("abort", kill);
  log.close();
  const wasStopped = failed && stop.aborted;
  const minutes = (Date.now() - began) / 60_000;
  // Jest writes no report if it crashes.
  const { numPassedTests: passedTests = 0, numTotalTests: totalTests = 0 }: Record<string, number> =
    existsSync(report) && !wasStopped ? JSON.parse(readFileSync(report, "utf8")) : {};
  rmSync(report, { force: true });
  await removeLabs(labsDir);
  if (wasStopped) return undefined;
  const outcome = failed ? "failed" : passedTests > 0 ? "passed" : "skipped";
  // The labs read the checkout while they run.
  return {
    outcome,
    commit,
    tree: sourceTree() === tree ? tree : undefined,
    plugins,
    minutes,
    passedTests,
    totalTests,
  };
}

async function removeLabs(labsDir: string): Promise<void> {
  try {
    for (const lab of readdirSync(labsDir).map((name) => join(labsDir, name))) {
      // `lab down` refuses the empty directory of a lab that never booted.
      if (readdirSync(lab).length === 0) rmdirSync(lab);
      else await execa("lab/bin/lab", ["down"], { env: { ETCD_LAB_DIR: lab }, detached: true });
    }
    rmdirSync(labsDir);
  } catch (error) {
    console.error(`warning: could not remove the labs in ${labsDir}: ${(error as Error).message}`);
  }
}
