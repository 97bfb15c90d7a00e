import { writeFileSync } from "node:fs";
import { shellQuote } from "../../core/controller/shell.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { problemsIn, renderCheckResults } from "../preflight/checkResult.ts";
import { confirm, err, printReport, progress } from "../terminal.ts";
import { checkScenario } from "./checks.ts";
import { cleanUpSteps } from "./cleanUp.ts";
import { Interruption } from "./interruption.ts";
import { redacted, renderReport, resultOf, type SelftestReport } from "./report.ts";
import { StepRunner } from "./runSteps.ts";
import { describeScenario, type ScenarioFlags, scenarioOf } from "./scenario.ts";
import { privateNames, setupOf } from "./setup.ts";
import { ScenarioRun } from "./steps.ts";
import { Workspace } from "./workspace.ts";
import { Writer } from "./writer.ts";

export const EXIT = { passed: 0, failed: 1, notStarted: 2, leftBehind: 3, interrupted: 130 } as const;
const LOGS_LIMIT_MS = 90_000;

interface SelftestOptions {
  readonly cwd?: string;
  readonly yes?: boolean;
  readonly force?: boolean;
  readonly format: "text" | "json";
}

/** Checks, asks, runs the steps, cleans up and prints the report. Returns the exit code. */
export async function runSelftest(request: ScenarioFlags & SelftestOptions): Promise<number> {
  const draft = scenarioOf(request);
  progress(`Checking the tools and the project ${request.project}…`);
  const { results, scenario, projectNumber } = await checkScenario(draft);
  err(`${renderCheckResults(results)}\n`);
  if (!scenario || (problemsIn(results).length > 0 && !request.force)) {
    const force = scenario ? " If a check is wrong, add --force." : "";
    progress(`Nothing was created. Fix the problems, and run the selftest again.${force}`);
    return EXIT.notStarted;
  }
  err(`${describeScenario(scenario)}\n`);
  await confirm("Start?", request);

  const startedAt = `${new Date().toISOString().slice(0, 16).replace("T", " ")} UTC`;
  const setup = await setupOf(scenario);
  const workspace = Workspace.create(request.cwd ?? ".", scenario);
  const interruption = new Interruption();
  progress(`To watch the details: tail -f ${shellQuote(workspace.logFile)}`);
  progress(`If this process is killed, clean up with: ${cleanUpCommand(workspace)}\n`);

  const writer = new Writer((text) => workspace.log(text));
  const scenarioRun = new ScenarioRun(scenario, workspace, writer, interruption.test);
  const steps = scenarioRun.steps();
  const cleanUp = cleanUpSteps(workspace, interruption.cleanUp);
  const runner = new StepRunner(steps.length + cleanUp.length);
  await runner.test(steps, interruption.test, writer);
  interruption.beginCleanUp();
  await writer.stop();
  if (resultOf(runner.results) === "failed") await saveLogs(workspace);
  const isClean = await runner.cleanUp(cleanUp, interruption.cleanUp);
  if (isClean) workspace.removeState();
  interruption.end();

  const unchecked = [...new Set(results.filter(({ status }) => status !== "ok").map(({ check }) => check))];
  const full: SelftestReport = {
    result: resultOf(runner.results),
    startedAt,
    setup,
    unchecked,
    steps: runner.results,
    disks: scenarioRun.disks,
  };
  const report = redacted(full, privateNames(scenario, workspace.dir, projectNumber));
  writeFileSync(workspace.reportFile, renderReport(report));
  progress("");
  printReport(request.format, report, renderReport);
  progress(`\nThe report is in ${workspace.reportFile}, ready to paste into an issue.`);
  progress(`The log beside it names your project and account.`);
  return isClean ? EXIT[report.result] : leftBehind(workspace);
}

/** Finishes the clean-up of an earlier run. Returns the exit code. */
export async function runCleanUp(path: string, options: SelftestOptions): Promise<number> {
  const workspace = Workspace.open(path);
  const { project, prefix, bucket } = workspace.footprint;
  progress(
    `This destroys the selftest's cluster ${prefix} and the bucket gs://${bucket} in the project ${project}.`,
  );
  await confirm("Delete them?", options);
  const interruption = new Interruption();
  interruption.beginCleanUp();
  const steps = cleanUpSteps(workspace, interruption.cleanUp);
  const isClean = await new StepRunner(steps.length).cleanUp(steps, interruption.cleanUp);
  interruption.end();
  if (!isClean) return leftBehind(workspace);
  workspace.removeState();
  progress("Nothing is left.");
  return EXIT.passed;
}

/** The controllers' journals explain most failures, and are about to be deleted. */
async function saveLogs(workspace: Workspace): Promise<void> {
  progress("Saving the controllers' logs…");
  const signal = AbortSignal.timeout(LOGS_LIMIT_MS);
  await workspace
    .tool(["logs", "--since=1 day ago"], { signal })
    .catch(() => progress("  some could not be read"));
}

function leftBehind(workspace: Workspace): number {
  progress(`
The clean-up did not finish, so resources may still be running and billed. ${workspace.logFile} has the details.
The state was kept. To try again, run:
  ${cleanUpCommand(workspace)}`);
  return EXIT.leftBehind;
}

function cleanUpCommand({ dir }: Workspace): string {
  return `${toolCommand("selftest")} --clean-up ${shellQuote(dir)}`;
}
