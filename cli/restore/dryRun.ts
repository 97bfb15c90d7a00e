import type { RestoreLimits } from "../../core/controller/phases.ts";
import { backupTime, isUpload } from "../../core/etcd/backup.ts";
import { restoreProblem } from "../../core/plan/restore.ts";
import { formatRelative, formatSize, formatTable, formatTime } from "../format.ts";
import { reached } from "../members/survey.ts";
import { out } from "../terminal.ts";
import {
  type CheckedSource,
  checkHere,
  checkSurvivor,
  requireFileFits,
  requireWithinQuota,
} from "./checks.ts";
import type { RestoreContext } from "./context.ts";
import { describeLosses } from "./describe.ts";
import { requireBestSource, resolveSource, type Source, withLatestPinned } from "./source.ts";
import { hasStartedOn } from "./stage.ts";
import { onEach } from "./steps.ts";
import { controllerForCopy, makeCopy } from "./temporaryCopy.ts";

/** A restore makes the revision jump by at least this much, so a larger difference is not a number of writes. */
const SMALLEST_BUMP = 1_000_000_000;

/**
 * A restore drill that is safe on production. It does not run the program, and compares the backup with the settings that
 * are deployed, so that its result does not depend on the checkout.
 */
export async function dryRunRestore(argument: string, context: RestoreContext): Promise<void> {
  const { limits } = context.facts;
  if (!limits)
    throw new Error(
      "--dry-run needs a cluster to test the backup on, and no `pulumi up` has finished on this stack",
    );
  const resolved = await resolveSource(argument, context);
  await withLatestPinned(resolved, context, () => {
    requireBestSource(argument, resolved, context);
    return runDrill(resolved, limits, context);
  });
}

async function runDrill(resolved: Source, limits: RestoreLimits, context: RestoreContext): Promise<void> {
  // The copy that `--again` would make is not needed for a test.
  const source = resolved.copyFrom?.startsWith("gs://")
    ? { ...resolved, address: resolved.copyFrom }
    : resolved;
  const problem = restoreProblem(source.address, limits);
  if (problem) throw new Error(problem);
  const checked = await check(source, limits, context);
  out(describeDrill(source, checked, limits, context));
  if (hasStartedOn(resolved.address, context))
    out("It has been restored before, so a real restore needs --again.\n");
  out("\nThis was a dry run. The cluster, its settings and its state were not changed.\n");
}

async function check(source: Source, limits: RestoreLimits, context: RestoreContext): Promise<CheckedSource> {
  const { address, survivor, file, copyFrom, sizeBytes = 0 } = source;
  if (survivor) return checkSurvivor({ ...source, survivor }, limits, context);
  if (file && copyFrom) return checkHere(source, ["A dry run does not upload a file."], limits, context);
  if (file) requireFileFits(file, limits);
  const follower = controllerForCopy(context);
  if (!follower) return checkHere(source, ["No controller answered."], limits, context);

  const { name } = follower.controller;
  const request = { backup: address, sizeBytes };
  const test = () => onEach([follower], (controller) => controller.ask("test-restore", request));
  const [tested] = await makeCopy(address, follower, test, context);
  await onEach(reached(context.members), (controller) => controller.ask("check-room", request));
  if (!tested?.found)
    return checkHere(
      source,
      [`${name} could not test the backup, because ${tested?.skipped}.`],
      limits,
      context,
    );
  requireWithinQuota(tested.found.sizeBytes, limits);
  return { sizeBytes: tested.found.sizeBytes, found: tested.found, notChecked: [] };
}

function describeDrill(
  source: Source,
  { sizeBytes, found, notChecked }: CheckedSource,
  limits: RestoreLimits,
  context: RestoreContext,
): string {
  const { address, survivor, file, copyFrom } = source;
  const time = backupTime(address) ?? context.now;
  const rows = [
    ["Source:", survivor ? `the data of ${survivor.controller.name}` : (file && copyFrom) || address],
    [
      "Time:",
      `${formatTime(time)} (${formatRelative(time, context.now)})${isUpload(address) ? " or earlier" : ""}`,
    ],
    ["Size:", sizeBytes ? formatSize(sizeBytes) : "not checked"],
    ["Revision:", String(found?.revision ?? survivor?.status.revision ?? "not checked")],
    [
      "Keys:",
      found ? `${found.keys}, as etcd counts them: before 3.6 that includes old revisions` : "not checked",
    ],
    ["Test restore:", found ? "succeeded" : `not checked. ${notChecked.join(" ")}`],
    [
      "Settings:",
      `as deployed: etcdVersion ${limits.etcdVersion}, quotaBackendBytes ${formatSize(limits.quotaBackendBytes)}. A real restore uses this checkout's.`,
    ],
    ["Authentication:", "not checked. If it is on in this data, see docs/operate/repairs.md#authentication"],
  ];
  const current = Math.max(0, ...reached(context.members).map(({ status }) => status.revision ?? 0));
  const writes = found && current - found.revision;
  const lost =
    writes && writes > 0 && writes < SMALLEST_BUMP
      ? [
          `The cluster is at revision ${current}, which is ${writes} ${writes === 1 ? "write" : "writes"} later.`,
        ]
      : [];
  return `${formatTable(rows)}\nIn a real restore:\n${[...describeLosses(source, limits, context), ...lost].join("\n")}\n`;
}
