import { z } from "zod";
import { jsonOf } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { pulumiCommand, type Target } from "../../core/toolCommand.ts";
import type { Finding } from "../health/finding.ts";
import { runPulumi } from "../pulumi.ts";
import { checksWhere } from "./checkTable.ts";
import type { CloudResult } from "./cloud.ts";
import { refreshedStateFix } from "./cloudFixes.ts";

// A refresh overwrites the inputs in the state with Google's values, and drops deleted resources. Until the next complete
// `up`, comparing the state with Google proves nothing. Only the stack's history shows that this has happened.

const Run = z.object({
  kind: z.string(),
  result: z.string(),
  startTime: z.string(),
  endTime: z.string().nullish(),
  /** Includes the command's flags. */
  environment: z.record(z.string(), z.string()).nullish(),
  /** The number of resources by operation, such as `same` or `update`. */
  resourceChanges: z.record(z.string(), z.number()).nullish(),
});
export type Run = z.infer<typeof Run>;

/** Returns one page of the stack's runs, newest first. The first page is 1. */
export type ReadHistory = (page: number) => Promise<readonly Run[]>;

/** Reads page by page, because each run is a file of its own in the state's bucket. */
export function stackHistory(target: Target): ReadHistory {
  return async (page) => {
    const words = ["stack", "history", "--json", "--page-size=20", `--page=${page}`];
    const { exitCode, stdout, stderr } = await runPulumi(target, words);
    const runs = z.array(Run).safeParse(jsonOf(stdout));
    if (exitCode === 0 && runs.success) return runs.data;
    throw new Error(
      `\`pulumi stack history\` failed: ${stderr.trim() || "its output is not a list of runs"}`,
    );
  };
}

/** Adds to the result of the comparison what a refresh may have hidden from it. */
export async function withRefreshes(
  cloud: CloudResult,
  history: ReadHistory,
  state: readonly StateResource[],
  target: Target,
): Promise<CloudResult> {
  const inDoubt = (reason: string, ...differences: Finding[]): CloudResult => {
    const why = `${reason}; run \`${pulumiCommand("preview", target)}\``;
    return {
      differences: [...cloud.differences, ...differences],
      unchecked: {
        ...Object.fromEntries(checksWhere(({ by }) => by === "cloud").map((check) => [check, why])),
        ...cloud.unchecked,
      },
    };
  };
  let runs: Run[];
  try {
    runs = await sinceCompleteUp(history);
  } catch (error) {
    return inDoubt((error as Error).message);
  }
  const refreshes = runs.filter(({ kind }) => kind === "refresh");
  const revert = refreshedStateFix(state, cloud.differences, pulumiCommand("up --refresh", target));
  const rewrite = refreshes.find((run) => foundDrift(run, state) === "yes");
  if (rewrite) return inDoubt("a refresh has rewritten the state", refreshFinding(rewrite, revert, target));
  const possible = refreshes.find((run) => foundDrift(run, state) === "maybe");
  if (possible)
    return inDoubt("a refresh may have rewritten the state", {
      ...refreshFinding(possible, revert, target),
      problem: `a refresh at ${possible.startTime} may have recorded changes that were made outside Pulumi`,
      severity: "reminder",
    });
  // The history does not say what these refreshes found.
  const isUnclear = (run: Run) =>
    run.kind === "refresh" ? run.result !== "succeeded" : hasFlag(run, "refresh");
  return runs.some(isUnclear) ? inDoubt("an incomplete run has refreshed the state") : cloud;
}

async function sinceCompleteUp(history: ReadHistory, page = 1): Promise<Run[]> {
  const runs = await history(page);
  const end = runs.findIndex(isCompleteUp);
  if (end >= 0) return runs.slice(0, end);
  return runs.length === 0 ? [] : [...runs, ...(await sinceCompleteUp(history, page + 1))];
}

function isCompleteUp(run: Run): boolean {
  const isPartial = ["target", "target-replace", "exclude"].some((flag) => hasFlag(run, flag));
  return run.kind === "update" && run.result === "succeeded" && !isPartial;
}

function hasFlag({ environment }: Run, flag: string): boolean {
  return environment?.[`pulumi.flag.${flag}`] !== undefined;
}

/**
 * The history only counts a refresh's updates, and includes those of resources that the program merely reads. One of
 * these is its reference to its own stack, which is out of date after every `up` that changes an output. The time at
 * which each was last modified shows how many of the updates they explain.
 */
function foundDrift(refresh: Run, state: readonly StateResource[]): "yes" | "no" | "maybe" {
  const { update = 0, delete: deleted = 0 } = refresh.resourceChanges ?? {};
  const readSince = state.filter(
    ({ isExternal, modified }) => isExternal && seconds(modified) >= seconds(refresh.startTime),
  );
  if (deleted > 0 || update > readSince.length) return "yes";
  // Other types can be modified without counting as an update, and so can anything that the program has read itself.
  const counted = readSince.filter(
    ({ type, modified }) =>
      type === "pulumi:pulumi:StackReference" &&
      seconds(modified) <= seconds(refresh.endTime) &&
      !hasFlag(refresh, "run-program"),
  );
  return update > counted.length ? "maybe" : "no";
}

/** The history has only whole seconds. A missing time is NaN, which is neither before nor after another. */
function seconds(time: string | null | undefined): number {
  return Math.floor(Date.parse(time ?? "") / 1000);
}

function refreshFinding({ startTime }: Run, revert: string, target: Target): Finding {
  return {
    id: "state-refreshed",
    problem: `a refresh at ${startTime} recorded changes that were made outside Pulumi`,
    deploys: true,
    advice: `\`${pulumiCommand("preview --diff", target)}\` shows them, and \`${revert}\` reverts them`,
  };
}
