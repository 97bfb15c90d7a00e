// Whether a source can be restored. Nothing here stops etcd or changes its data.

import { tmpdir } from "node:os";
import { ControllerError } from "../../client/errors.ts";
import type { BackupCheck } from "../../client/requests.ts";
import type { RestoreLimits } from "../../core/controller/phases.ts";
import { restoreRevision } from "../../core/etcd/backup.ts";
import { parseVersion } from "../../core/etcd/version.ts";
import { NEARLY_FULL_PERCENT } from "../../core/limits.ts";
import { withTemporaryFile } from "../backups/download.ts";
import { inspectSnapshotFile, lacksChecksum, type SnapshotFile } from "../backups/snapshotFile.ts";
import { formatSize } from "../format.ts";
import { namesOf, type Reached, reached } from "../members/survey.ts";
import { progress } from "../terminal.ts";
import type { RestoreContext } from "./context.ts";
import type { ReadAccess } from "./readAccess.ts";
import type { Source } from "./source.ts";
import { longStep, onEach } from "./steps.ts";

/** What the checks have found out about a source. */
export interface CheckedSource {
  /** The size of the database, if it is known. */
  readonly sizeBytes: number | undefined;
  /** What a controller found when it restored the source. Null if none could. */
  readonly found: BackupCheck["found"];
  /** A sentence for each check that could not be made. */
  readonly notChecked: readonly string[];
}

/**
 * Has every controller that answers download the backup and build its new data beside the old. The restore phase then
 * only swaps the two.
 *
 * @param beganMs decides the revision that the data is built for. The program reads it from the marker.
 */
export async function prepareControllers(
  source: Source,
  {
    limits,
    beganMs,
    access,
    run,
  }: { limits: RestoreLimits; beganMs: number; access: ReadAccess; run: string },
  context: RestoreContext,
): Promise<CheckedSource> {
  const members = reached(context.members);
  const request = {
    run,
    backup: source.address,
    sizeBytes: source.sizeBytes ?? 0,
    version: limits.etcdVersion,
    quotaBytes: limits.quotaBackendBytes,
    revision: restoreRevision(beganMs, []),
  };
  const full = { found: null, skipped: "its data disk has to grow first" };
  const prepare = () =>
    onEach(members, (controller) =>
      controller.ask("prepare-restore", request).catch(unlessDisksGrow(full, limits, context)),
    );
  const step = `Downloading and checking the backup on ${namesOf(members)}`;
  const checks =
    members.length === 0 ? [] : await access.grantIfDenied(() => longStep(step, prepare, context));
  const skipped = checks.flatMap(({ skipped }, index) =>
    skipped ? [`${members[index]?.controller.name} could not check the backup, because ${skipped}.`] : [],
  );
  const found = checks.find((check) => check.found)?.found;
  return found
    ? { sizeBytes: found.sizeBytes, found, notChecked: skipped }
    : checkHere(source, skipped, limits, context);
}

/** What this machine can check without etcd's tools. */
export async function checkHere(
  source: Source,
  skipped: readonly string[],
  limits: RestoreLimits,
  context: RestoreContext,
): Promise<CheckedSource> {
  const download = () =>
    withTemporaryFile(tmpdir(), async (path) => {
      await context.storage.copy(source.address, path);
      return inspectSnapshotFile(path, source.address);
    });
  const file = source.file ?? (await longStep("Checking the backup on this machine", download, context));
  requireFileFits(file, limits);
  const rest = `Its ${lacksChecksum(file.sizeBytes) ? "" : "checksum, "}length, version and size are in order, but whether etcd can restore it was not checked.`;
  return { sizeBytes: file.databaseBytes, found: null, notChecked: [...skipped, rest] };
}

/** A survivor's data can be copied only after the stop, so until then only its size is known. */
export async function checkSurvivor(
  { address, survivor }: Source & { survivor: Reached },
  limits: RestoreLimits,
  context: RestoreContext,
): Promise<CheckedSource> {
  const room = (members: readonly Reached[], sizeBytes: number) =>
    onEach(members, (controller) =>
      controller
        .ask("check-room", { backup: address, sizeBytes })
        .catch(unlessDisksGrow(undefined, limits, context)),
    );
  const [own] = await longStep("Checking the space on the data disks", () => room([survivor], 0), context);
  const sizeBytes = own?.sizeBytes ?? survivor.status.sizeBytes ?? undefined;
  const others = reached(context.members).filter((member) => member !== survivor);
  if (sizeBytes) {
    requireWithinQuota(sizeBytes, limits);
    // A stopped member reports no size, so the operator has not been warned yet.
    const warning = survivor.status.sizeBytes === null && quotaWarning(sizeBytes, limits);
    if (warning) progress(`warning: ${warning}`);
    await room(others, sizeBytes);
  }
  const rest = `The data of ${survivor.controller.name} can be checked only after etcd has stopped.`;
  return { sizeBytes, found: null, notChecked: [rest] };
}

/** A name or `--etcd-version` can be wrong, so this goes by what etcd has recorded in the file. */
export function requireFileFits(
  { clusterVersion, databaseBytes }: SnapshotFile,
  limits: RestoreLimits,
): void {
  const minor = parseVersion(clusterVersion ?? "")?.minor ?? 0;
  if (minor > (parseVersion(limits.etcdVersion)?.minor ?? minor))
    throw new Error(
      `etcdVersion: ${limits.etcdVersion} cannot start on this backup, which etcd 3.${minor} wrote. Set etcdVersion to a release of 3.${minor}`,
    );
  requireWithinQuota(databaseBytes, limits);
}

/** remote/backups/restored_data.py has the same rule, for a restore without this command. */
export function requireWithinQuota(sizeBytes: number, { quotaBackendBytes }: RestoreLimits): void {
  if (sizeBytes < quotaBackendBytes) return;
  throw new Error(
    `QUOTA_TOO_SMALL: the database is ${formatSize(sizeBytes)}, but quotaBackendBytes is only ${formatSize(quotaBackendBytes)}, ` +
      `so etcd would reject all writes; set quotaBackendBytes to at least ${quotaFor(sizeBytes)}`,
  );
}

/** Returns an empty string unless the restored database would be nearly full. */
export function quotaWarning(sizeBytes: number, { quotaBackendBytes }: RestoreLimits): string {
  if (quotaBackendBytes >= quotaFor(sizeBytes)) return "";
  return (
    `The data takes ${Math.round((100 * sizeBytes) / quotaBackendBytes)}% of the quota, and etcd rejects all writes at 100%. ` +
    `Set quotaBackendBytes to at least ${quotaFor(sizeBytes)}.`
  );
}

function quotaFor(sizeBytes: number): number {
  return Math.floor((100 * sizeBytes) / NEARLY_FULL_PERCENT);
}

/** A larger `dataDiskSizeGb` is the usual fix for a full disk, and it takes effect only in the restore's `pulumi up`. */
function unlessDisksGrow<T>(instead: T, limits: RestoreLimits, { facts }: RestoreContext) {
  const grows = limits.dataDiskSizeGb > (facts.limits?.dataDiskSizeGb ?? limits.dataDiskSizeGb);
  return (error: Error): T => {
    if (grows && error instanceof ControllerError && error.code === "DATA_DISK_FULL") return instead;
    throw error;
  };
}
