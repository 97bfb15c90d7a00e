import { z } from "zod";
import type { RunOptions } from "../../client/runProgram.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { backupTime, type OriginMarker, parseBackup, parseOriginMarker } from "../../core/etcd/backup.ts";
import { formatVersion } from "../../core/etcd/version.ts";
import { jsonOf } from "../../core/json.ts";
import { type GcloudError, gcloudWith } from "../gcloud.ts";
import { bindingsIn, Policy } from "../iamPolicy.ts";
import { UNDELETE_DOCS } from "./undelete.ts";

const READER_ROLE = "roles/storage.objectViewer";
/** While a region is down, gcloud may retry a listing for many minutes. */
export const LOOKUP_LIMIT_MS = 60_000;
const REVOKE_LIMIT_MS = 120_000;

/** What `gcloud storage ls --json` prints for each generation of a deleted bucket. `metadata` is the API's `Bucket`. */
const DeletedBuckets = z.array(z.object({ metadata: z.object({ hardDeleteTime: z.coerce.date() }) }));

/** A backup in a bucket. */
export interface StoredBackup {
  readonly address: string;
  /** When the data was saved, as the backup's name says. */
  readonly time: Date;
  readonly etcdVersion: string;
  readonly sizeBytes: number;
}

/** Cloud Storage says that there is no such bucket, as opposed to refusing access to it. */
export class BucketNotFound extends Error {}

/** What the commands do in Cloud Storage. Each method throws an Error with gcloud's reason. Tests use a fake. */
export interface Storage {
  /** Every backup in the bucket and its folders, oldest first. @throws BucketNotFound */
  list(bucket: string, limitMs?: number): Promise<StoredBackup[]>;
  /** The markers that say when a cluster started empty or was restored. */
  markers(bucket: string): Promise<OriginMarker[]>;
  bucketsOf(project: string): Promise<string[]>;
  /** Each side is a local file or a gs:// address. */
  copy(from: string, to: string): Promise<void>;
  /** The service accounts that have the binding which {@link grantRead} adds. */
  readersOf(bucket: string): Promise<string[]>;
  grantRead(bucket: string, account: string): Promise<void>;
  /** Does nothing if the account has no such access. */
  revokeRead(bucket: string, account: string): Promise<void>;
}

/** Uses the operator's own gcloud login, because the controllers may add backups but not read them. */
export const gcloudStorage: Storage = {
  async list(bucket, limitMs) {
    return backupsIn(await listObjects(bucket, limitMs));
  },
  async markers(bucket) {
    return objectsIn(await listObjects(bucket)).flatMap(({ address }) => parseOriginMarker(address) ?? []);
  },
  async bucketsOf(project) {
    const listing = await storage(["ls", `--project=${project}`], /matched no objects/);
    return listing.split("\n").map(bucketOf);
  },
  async copy(from, to) {
    await storage(["cp", from, to]);
  },
  async readersOf(bucket) {
    return readersIn(await storage(["buckets", "get-iam-policy", `gs://${bucket}`, "--format=json"]));
  },
  async grantRead(bucket, account) {
    await storage(["buckets", "add-iam-policy-binding", ...readBinding(bucket, account)]);
  },
  async revokeRead(bucket, account) {
    await storage(
      ["buckets", "remove-iam-policy-binding", ...readBinding(bucket, account)],
      /Policy binding .* not found/,
      // With a signal of its own, gcloud does not get the terminal's Ctrl-C, which would leave the access in place.
      { signal: AbortSignal.timeout(REVOKE_LIMIT_MS) },
    );
  },
};

/** When Google will remove the project's deleted bucket of this name for good. Undefined if it has none. */
export async function recoverableUntil(bucket: string, project: string): Promise<Date | undefined> {
  // `gcloud storage buckets list` has `--soft-deleted` only in its alpha version.
  const words = ["ls", "--buckets", "--soft-deleted", "--json", `gs://${bucket}`, `--project=${project}`];
  const listing = await storage(words, /matched no objects/, { limitMs: LOOKUP_LIMIT_MS });
  const deleted = DeletedBuckets.safeParse(jsonOf(listing || "[]"));
  if (!deleted.success) throw new Error("gcloud did not print a list of deleted buckets");
  const times = deleted.data.map(({ metadata }) => metadata.hardDeleteTime.getTime());
  return times.length > 0 ? new Date(Math.max(...times)) : undefined;
}

export function bucketOf(address: string): string {
  return address.split("/")[2] ?? "";
}

function listObjects(bucket: string, limitMs?: number): Promise<string> {
  return storage(["ls", "--long", `gs://${bucket}/**`], /matched no objects/, { limitMs });
}

function objectsIn(listing: string): { address: string; sizeBytes: number }[] {
  const rows = [...listing.matchAll(/^ *(\d+) +\S+ +(gs:\/\/[\x20-\x7e]+)$/gm)];
  return rows.map(([, size, address = ""]) => ({ address, sizeBytes: Number(size) }));
}

/** Reads the output of `gcloud storage ls --long`, and skips objects that are not named like a backup. */
export function backupsIn(listing: string): StoredBackup[] {
  return objectsIn(listing)
    .flatMap(({ address, sizeBytes }) => {
      const [time, version] = [backupTime(address), parseBackup(address)?.version];
      if (!time || !version) return [];
      const etcdVersion = formatVersion(version);
      return [{ address, time, etcdVersion, sizeBytes }];
    })
    .sort((a, b) => a.time.getTime() - b.time.getTime());
}

/** Reads the output of `gcloud storage buckets get-iam-policy`. */
export function readersIn(policy: string): string[] {
  // A restore only adds and removes the binding without a condition. Any other binding is the user's own.
  return bindingsIn(Policy.parse(JSON.parse(policy)), { countConditional: false })
    .filter(({ role }) => role === READER_ROLE)
    .flatMap(({ member }) => /^serviceAccount:(.*)/.exec(member)?.[1] ?? []);
}

export function revokeCommand(bucket: string, account: string): string {
  return `gcloud storage buckets remove-iam-policy-binding ${readBinding(bucket, account).map(shellQuote).join(" ")}`;
}

/** Without `--condition`, gcloud refuses to change a policy that has a conditional binding. */
function readBinding(bucket: string, account: string): string[] {
  return [
    `gs://${bucket}`,
    `--role=${READER_ROLE}`,
    `--member=serviceAccount:${account}`,
    "--condition=None",
  ];
}

/** @param harmless an error that only means that there was nothing to list or remove. */
async function storage(
  words: readonly string[],
  harmless?: RegExp,
  options: RunOptions = {},
): Promise<string> {
  // There is no time limit by default, because copying a large backup can take long.
  return gcloudWith(options, "storage", ...words, "--quiet").catch(
    ({ message, stderr, isMissing }: GcloudError) => {
      if (harmless?.test(stderr)) return "";
      if (isMissing) throw new Error(`${message}; install it: https://cloud.google.com/sdk/docs/install`);
      const [, missing] = /(gs:\/\/[^/\s]+) not found: 404/.exec(stderr) ?? [];
      if (missing)
        throw new BucketNotFound(
          `the bucket ${missing} does not exist. Check its name. If it was deleted, recover it before you create another of that name: ${UNDELETE_DOCS}`,
        );
      throw new Error(`\`gcloud storage ${words.join(" ")}\` failed: ${message}`);
    },
  );
}
