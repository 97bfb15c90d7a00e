import { toolCommand } from "../toolCommand.ts";
import { isOlderThan, parseVersion, type Version } from "./version.ts";

/** How often a cluster is backed up, unless `backupIntervalMinutes` is set. Releases before that setting did the same. */
export const DEFAULT_BACKUP_INTERVAL_MINUTES = 60;

/** The role that the VMs' service account needs on the backup bucket. */
export const WRITER_ROLE = "roles/storage.objectCreator";

/** A bucket's name, from the name itself or from `gs://NAME/`. */
export function bucketName(text: string): string {
  return text.replace(/^gs:\/\/|\/$/g, "");
}

const ADDRESS = /^gs:\/\/[^/]+\/(?:.+\/)?(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)\d\dZ-[-\w]+-([\d.]+)\.db$/;

/** Parses a backup's URL, `gs://BUCKET/TIME-CONTROLLER-VERSION.db`, as remote/backups/backup.py writes it. */
export function parseBackup(address: string): { time: string; version: Version } | undefined {
  const [, year, month, day, hour, minute, release = ""] = ADDRESS.exec(address) ?? [];
  const version = parseVersion(release);
  return version && { time: `${year}-${month}-${day} ${hour}:${minute} UTC`, version };
}

/** When a backup was taken, to the second, according to its URL. */
export function backupTime(address: string): Date | undefined {
  return parseStamp(/\/(\d{8}T\d{6}Z)-[^/]+$/.exec(address)?.[1] ?? "");
}

/** Parses a time such as `20260131T120000Z`. */
function parseStamp(stamp: string): Date | undefined {
  const time = new Date(stamp.replace(/^(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:"));
  return Number.isNaN(time.getTime()) ? undefined : time;
}

/** The name of the controller that took a backup, according to its URL. */
export function backupSource(address: string): string {
  return address.replace(/^.*\//, "").replace(/^\d+T\d+Z-|-[\d.]+\.db$/g, "");
}

/** The file name of a backup, which the functions above read. */
export function backupName(time: Date, source: string, etcdVersion: string): string {
  return `${time.toISOString().replace(/[-:]|\.\d+/g, "")}-${source}-${etcdVersion}.db`;
}

/** The folder of a bucket in which the members put a marker for each backup. */
export const ORIGINS_FOLDER = "origins";

/** Where a cluster's data came from, and when. */
export interface Origin {
  readonly kind: "started-empty" | "restored";
  readonly time: Date;
}

export interface OriginMarker extends Origin {
  /** The file name of the backup that the marker was uploaded with. */
  readonly backup: string;
}

const MARKER = new RegExp(
  `^gs://[^/]+/${ORIGINS_FOLDER}/([^/]+)\\.(started-empty|restored)-(\\d{8}T\\d{6}Z)$`,
);

/** Parses a marker's URL, as remote/cluster/origin.py writes it. */
export function parseOriginMarker(address: string): OriginMarker | undefined {
  const [, name, kind, stamp = ""] = MARKER.exec(address) ?? [];
  const time = parseStamp(stamp);
  return time && { backup: `${name}.db`, kind: kind as Origin["kind"], time };
}

/** What a backup's name has instead of a controller, if `restore` has uploaded it from a local file. */
export const FILE_SOURCE = "file";

/** The folder of a bucket to which `restore` uploads the database of a surviving member. */
export const SURVIVORS_FOLDER = "survivors";

export function isSurvivorsData(address: string): boolean {
  const folders = address.split("/").slice(3, -1);
  return folders.at(-1) === SURVIVORS_FOLDER;
}

/**
 * Whether `restore` has uploaded this backup. Its data may then be older than the time in its URL. A survivor may have been
 * down for days when it was copied. A file without a time in its name is dated by its modification time, which copying resets.
 */
export function isUpload(address: string): boolean {
  return backupSource(address) === FILE_SOURCE || isSurvivorsData(address);
}

/** The folder of a bucket in which `restore --again` gives a backup a new address. */
export const COPIES_FOLDER = "restored-again";

/** Whether `address` is a copy that `restore --again` has made of `original`. */
export function isCopyOf(original: string, address: string): boolean {
  const [, bucket, file] = /^(gs:\/\/[^/]+)\/(?:.*\/)?([^/]+)$/.exec(original) ?? [];
  const isCopy = (each: string) => each.startsWith(`${bucket}/${COPIES_FOLDER}/`);
  return !isCopy(original) && isCopy(address) && address.endsWith(`/${file}`);
}

/** Whether a list of restored backups has this backup, or a copy of it. Each copy is a new request to restore it. */
export function includesBackup(restored: readonly string[], backup: string): boolean {
  return backup !== "" && restored.some((each) => each === backup || isCopyOf(backup, each));
}

/** Adds a value of `restoreFrom` to a list of restored backups, unless it is empty or has been restored before. */
export function withBackup(restored: readonly string[], backup: string): readonly string[] {
  return backup === "" || includesBackup(restored, backup) ? restored : [...restored, backup];
}

/** The first release of each minor version whose restore tool has `--bump-revision`. Later minors always have it. */
const BUMPS_FROM: Readonly<Record<number, string>> = { 4: "3.4.27", 5: "3.5.10" };

/** Returns the warning for a restore with a release that cannot bump revisions, or an empty string. */
export function revisionWarning(etcdVersion: string): string {
  const version = parseVersion(etcdVersion);
  const floor = version && BUMPS_FROM[version.minor];
  if (!version || !floor || !isOlderThan(version, floor)) return "";
  return (
    `etcdVersion: ${etcdVersion} cannot bump revisions, so this restore moves them backwards and open watches miss changes. ` +
    "Afterwards, restart every API server, controller manager, scheduler, kubelet and other client that watches. " +
    `To avoid this, restore with etcdVersion ${floor} or later`
  );
}

/**
 * Returns the revision at which a restore starts: its time in microseconds (remote/backups/revision.py explains why).
 *
 * @param beganMs when this backup's restore was first attempted. It stays fixed, so that a later run can finish the restore.
 * @param disksCreatedAt if every data disk is newer than that, the restored cluster was lost and this is another restore.
 */
export function restoreRevision(beganMs: number, disksCreatedAt: readonly string[]): string {
  const oldestDiskMs = disksCreatedAt.length > 0 ? Math.min(...disksCreatedAt.map(Date.parse)) : 0;
  return String(Math.max(beganMs, oldestDiskMs) * 1000);
}

/** Returns an error message unless all members' restore phases printed the same revision, or an empty string. */
export function revisionMismatch(backup: string, stdouts: Readonly<Record<string, string>>): string {
  const revisions = Object.entries(stdouts).map(([name, stdout]) => ({
    name,
    // The login may have printed text without a newline before this line.
    revision: /revision (\d+)$/m.exec(stdout)?.[1] ?? "unknown",
  }));
  if (new Set(revisions.map(({ revision }) => revision)).size <= 1) return "";
  return (
    `restoreFrom: the members restored ${JSON.stringify(backup)} to different revisions ` +
    `(${revisions.map(({ name, revision }) => `${name}: ${revision}`).join(", ")}), so this run started none of them. ` +
    `Run \`${toolCommand(`restore ${backup}`)}\`, which restores it on all of them again`
  );
}
