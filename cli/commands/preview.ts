import { parseArgs } from "node:util";
import { jsonOf } from "../../core/json.ts";
import { printableLines } from "../../core/printable.ts";
import { OLDER_CHECKOUT } from "../../core/programRelease.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Route, Target } from "../../core/toolCommand.ts";
import { defineCommand, localPath, withRouteOptions } from "../command.ts";
import { type GuardReport, judgePreview } from "../guard/judge.ts";
import { readPreview } from "../guard/preview.ts";
import { messagesIn } from "../guard/program.ts";
import { renderTerminal } from "../guard/terminal.ts";
import { type FindingId, NO_LOGIN, OUTAGES } from "../health/catalogue.ts";
import { configuredBackup } from "../health/configuredBackup.ts";
import { FROM_DEPLOYED_COMMIT, fixOf } from "../health/finding.ts";
import { type Google, gatherEvidence, googleFor } from "../health/gatherEvidence.ts";
import { assess } from "../health/health.ts";
import { controllersIn, type StackController } from "../members/stackController.ts";
import { reached } from "../members/survey.ts";
import { pulumiFlags, pulumiInTerminal } from "../pulumi.ts";
import { withStackEnvironment } from "../stack/environment.ts";
import { exportEncrypted, openStack } from "../stack/index.ts";
import { warnOfOlderCheckout } from "../stack/olderCheckout.ts";
import { describeMismatch, keyMismatch } from "../stack/secretsKey.ts";
import { err, hasColour, out, paint } from "../terminal.ts";
import { problemOf } from "./guard.ts";

/** The command's I/O, which tests replace. */
export interface PreviewIo {
  /** Runs Pulumi with its stderr shown, and returns its stdout; `undefined` if Pulumi is not installed. */
  readonly pulumi: (args: readonly string[]) => Promise<string | undefined>;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly isColoured: boolean;
}

export const preview = defineCommand({
  name: "preview",
  summary: "show what `pulumi up` would do, and whether it is safe",
  description: `Runs \`pulumi preview\` and checks it for changes that would endanger the cluster. A stack file whose key is not the state's is unsafe too. Changes nothing. Any other option, such as --replace, is passed to Pulumi. Leave out --refresh: changes that others have made in Google Cloud would count as this run's.

Exit code: 0 safe, 1 unsafe, 2 if the preview failed or is incomplete.`,
  flags: (line) =>
    withRouteOptions(line)
      .option("--allow <rule:subject>", "allow one finding; can be repeated", (one, all: string[] = []) => [
        ...all,
        one,
      ])
      .argument("[pulumi-options...]", "", addPulumiOption)
      .allowUnknownOption(),
  async run(options, [pulumiOptions]) {
    // This comes first, because `pulumi preview` writes a new key into a stack file that has none.
    const target = withStackEnvironment({ ...options, ...previewedTarget(options, pulumiOptions) });
    const mismatch = keyMismatch(exportEncrypted(target), target);
    if (mismatch) {
      out(`${paint("red", "✗ Unsafe:")} ${describeMismatch(mismatch)}\n`);
      return 1;
    }
    const exitCode = await runPreview(options, pulumiOptions, {
      pulumi: pulumiInTerminal,
      out,
      err,
      isColoured: hasColour(),
    });
    // The preview only queries Google Cloud, which knows neither whether etcd is running nor how full its database is.
    // The exit code stays as it is, because the change may be the repair.
    out(await healthWarnings(target));
    return exitCode;
  },
});

/** Pulumi does not expand `~` either, as in `--config-file=~/prod.yaml`. */
function addPulumiOption(word: string, earlier: string[] = []): string[] {
  const flag = /^--[\w-]+=/.exec(word)?.[0] ?? "";
  return [...earlier, flag + localPath(word.slice(flag.length))];
}

/** The options that are passed on to Pulumi can name another stack file or, after `--`, another stack. */
function previewedTarget(target: Target, pulumiOptions: string[]): Target {
  const { values } = parseArgs({
    args: pulumiOptions,
    strict: false,
    options: {
      stack: { type: "string", short: "s" },
      cwd: { type: "string", short: "C" },
      "config-file": { type: "string" },
      // These are listed so that an `s` or `C` in their values is not read as a flag, as in `-capp:size=3`.
      config: { type: "string", short: "c" },
      message: { type: "string", short: "m" },
      target: { type: "string", short: "t" },
    },
  });
  // Pulumi also accepts `-s=dev`.
  const text = (value: unknown) => (typeof value === "string" ? value.replace(/^=/, "") : undefined);
  return {
    stack: text(values.stack) ?? target.stack,
    cwd: text(values.cwd) ?? target.cwd,
    configFile: text(values["config-file"]),
  };
}

/** Runs `pulumi preview`, prints the guard's verdict and returns the exit code. */
export async function runPreview(
  options: Target & { readonly allow?: readonly string[] },
  pulumiOptions: readonly string[],
  io: PreviewIo,
): Promise<0 | 1 | 2> {
  const overrides = options.allow ?? [];
  const refuse = (problem: string) => {
    io.err(`etcd preview guard: ${problem}\n`);
    return 2 as const;
  };
  const text = await io.pulumi([
    "preview",
    "--json",
    "--non-interactive",
    ...pulumiFlags(options),
    ...pulumiOptions,
  ]);
  if (text === undefined) return refuse("there is no `pulumi` on the PATH; install it");
  const json = jsonOf(text);
  if (json === undefined) return refuse("Pulumi printed no preview; see its error above");
  try {
    const report = judgePreview(json, {
      overrides,
      stack: previewedTarget(options, [...pulumiOptions]).stack,
    });
    // Errors can be shown in full here, because Pulumi itself would print them in a terminal.
    for (const error of messagesIn(readPreview(json).diagnostics).errors)
      io.err(`${printableLines(error.trimEnd())}\n`);
    io.out(renderTerminal(withoutCheckoutWarning(report), io));
    return report.exitCode;
  } catch (error) {
    return refuse(problemOf(error));
  }
}

/** Moves the program's warning about an older checkout to stderr, where the tool may have printed its own already. */
function withoutCheckoutWarning(report: GuardReport): GuardReport {
  const { warnings } = report.program;
  const found = warnings.find((warning) => warning.startsWith(OLDER_CHECKOUT)) ?? "";
  warnOfOlderCheckout(found);
  return { ...report, program: { ...report.program, warnings: warnings.filter((one) => one !== found) } };
}

/** What it takes to ask about a cluster's health. */
interface OpenCluster {
  readonly state: readonly StateResource[];
  readonly controllers: readonly StackController[];
  readonly google: Google;
  /** Reads `restoreFrom`, which changes the advice during a restore. */
  readonly restoreFrom?: () => string;
}

function openCluster(target: Target & Route): OpenCluster {
  const state = openStack(target);
  return {
    state,
    controllers: controllersIn(state, target),
    google: googleFor(state),
    restoreFrom: () => configuredBackup(target),
  };
}

/** Returns a line for each outage that `status` would report. It returns none if the stack cannot be read. */
export async function healthWarnings(
  target: Target & Route,
  open: (target: Target & Route) => OpenCluster = openCluster,
): Promise<string> {
  try {
    const { state, controllers, google, restoreFrom } = open(target);
    // Before the first `up`, there is no cluster that could be down.
    if (controllers.length === 0) return "";
    // A missing backup is not an outage, so the bucket is not listed.
    const withoutBucket = { ...google, storage: { list: async () => [] } };
    const evidence = await gatherEvidence(target, state, controllers, withoutBucket, restoreFrom?.());
    // A preview also runs where there is no SSH access, which says nothing about the members.
    const ignored: readonly FindingId[] = reached(evidence.members).length === 0 ? NO_LOGIN : [];
    return assess(evidence)
      .findings.filter(({ id }) => OUTAGES.includes(id) && !ignored.includes(id))
      .filter(({ severity, isConsequence }) => severity !== "reminder" && !isConsequence)
      .map(
        (finding) =>
          `! ${finding.problem} ${fixOf(finding)}${finding.deploys ? ` ${FROM_DEPLOYED_COMMIT}` : ""}\n`,
      )
      .join("");
  } catch {
    return "";
  }
}
