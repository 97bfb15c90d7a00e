// `npm run test:soak`. npm starts it in the root of the checkout.

import { readdirSync } from "node:fs";
import { Command } from "@commander-js/extra-typings";
import { execa, execaSync } from "execa";
import { choosePlugins, ON_PROVIDERS } from "./plugins.ts";
import { Results } from "./results.ts";
import { JEST, JEST_FLAGS, runSuite } from "./runSuite.ts";
import { schedule } from "./schedule.ts";
import { sourceTree } from "./sourceTree.ts";

const MAX_LABS = 2;
const SUITES = readdirSync("tests/soak").flatMap((file) => /^(.+)\.test\.ts$/.exec(file)?.[1] ?? []);

const command = new Command("npm run test:soak --")
  .description(
    `Runs the soak suites that have not passed on this source tree yet, two at a time. Stop it with Ctrl-C, and run it again to continue. The results and logs are in .soak/.

These suites run on the Terraform providers: ${ON_PROVIDERS.join(", ")}. The others run on the lab's installed plugins. ETCD_LAB_PLUGINS chooses the plugins for all suites instead. A result counts only for the plugins that it ran on.

With any of Jest's own options, such as -t, it runs Jest directly and records nothing. Only ETCD_LAB_PLUGINS then chooses the plugins.`,
  )
  .argument("[suites...]", "names of suites, or patterns for their paths (default: all)")
  .option("--rerun", "run these suites even if they have passed")
  .option(
    "--accept-other-trees",
    "also count what has passed on other commits, or with other uncommitted changes",
  )
  .option("--start-over", "forget all results first")
  .option("--sample <seed>", "repeat the cases that killed, faultsDuring or restoreFrom chose with this seed")
  .option("--whole-matrix", "let those suites run all their cases, which takes hours")
  .allowUnknownOption();

/** A suite's exact name selects only that suite, so that `restore` does not also run `restoreFrom`. */
function suitesMatching(pattern: string): string[] {
  if (SUITES.includes(pattern)) return [pattern];
  const found = SUITES.filter((suite) => new RegExp(pattern, "i").test(`./tests/soak/${suite}.test.ts`));
  if (found.length === 0) throw new Error(`no suite matches "${pattern}"; use one of ${SUITES.join(", ")}`);
  return found;
}

async function runPending(
  pending: readonly string[],
  cases: string,
  pluginsOf: (suite: string) => string,
  results: Results,
  stop: AbortSignal,
): Promise<void> {
  const labs = Math.min(MAX_LABS, Number(execaSync("lab/toolchain/machine.sh", ["labs"]).stdout));
  await schedule(pending, labs, async (suite) => {
    if (stop.aborted) return;
    console.log(`${suite}: started, logging to ${results.logOf(suite)}`);
    const result = await runSuite(suite, pluginsOf(suite), results.logOf(suite), stop);
    if (!result) return;
    results.set(suite, { ...result, cases });
    console.log(`${suite}: ${result.outcome} after ${result.minutes.toFixed(1)} min`);
  });
}

async function main(): Promise<number> {
  const { args } = command.parse();
  const { rerun, acceptOtherTrees, startOver, sample, wholeMatrix } = command.opts();
  // The suites read these in tests/e2e/harness/sample.ts.
  if (sample) process.env.SOAK_SEED = sample;
  if (wholeMatrix) process.env.SOAK_WHOLE_MATRIX = "1";
  if (args.some((arg) => arg.startsWith("-")))
    return (await execa(JEST, [...JEST_FLAGS, ...args], { stdio: "inherit", reject: false })).exitCode ?? 1;

  const suites = args.length > 0 ? [...new Set(args.flatMap(suitesMatching))] : SUITES;
  const pluginsOf = choosePlugins();
  // A result counts only for the plugins that it ran on.
  const results = new Results((suite) => `.soak/${pluginsOf(suite)}`);
  if (startOver) results.forget(SUITES);
  if (rerun) results.forget(suites);

  const cases = wholeMatrix ? "all" : (sample ?? "");
  const notPassed = (tree: string): string[] =>
    suites.filter((suite) => {
      const result = results.get(suite);
      if (result?.outcome !== "passed" || (cases && result.cases !== cases)) return true;
      return result.tree !== tree && !acceptOtherTrees;
    });

  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => stop.abort());
  const pending = notPassed(sourceTree());
  const passed = suites.length - pending.length;
  if (passed > 0) console.log(`Already passed: ${passed} of ${suites.length}. To repeat them, add --rerun.`);
  await runPending(pending, cases, pluginsOf, results, stop.signal);

  const tree = sourceTree();
  const counted = acceptOtherTrees ? "accepted" : "does not count";
  console.log(
    `\n${results.table(suites, (result) => (result.tree === tree ? "" : `(another source tree: ${counted})`))}`,
  );
  if (stop.signal.aborted) {
    console.log("\nStopped. To continue, repeat the command, without --rerun or --start-over.");
    return 130;
  }
  const missing = notPassed(tree);
  if (missing.length > 0) console.error(`\nNot passed: ${missing.join(", ")}`);
  for (const suite of missing.filter((each) => results.get(each)?.outcome === "skipped"))
    console.error(`${suite} was skipped. To see what it needs, read ${results.logOf(suite)}`);
  return missing.length > 0 ? 1 : 0;
}

main().then(
  (exitCode) => {
    process.exitCode = exitCode;
  },
  (error: Error) => {
    console.error(`error: ${error.message}`);
    process.exitCode = 1;
  },
);
