// What the last run has written into a folder, and whether this run may write there.

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { readText } from "../../cli/stack/textFile.ts";
import { PROGRAM_RELEASE } from "../../core/programRelease.ts";
import { ROOT } from "./files.ts";
import { PROJECT_URL } from "./origin.ts";
import { isNewer } from "./versions.ts";

export const RECORD_FILE = ".etcd-on-gce.json";

/** A run deletes the paths that the last one has listed, so none may lead out of the folder. */
const PATH = z.string().refine((path) => path.split("/").every((part) => !["", "..", ".git"].includes(part)));

const RECORD = z.object({
  version: z.string().regex(/^\d+\.\d+\.\d+$/),
  /** The commit that the files were generated from, so that a reviewer can generate them again. */
  commit: z.string().optional(),
  /** The project's web address, which is empty if the first run could not tell. 0.14.0 recorded none. */
  url: z.literal("").or(z.string().regex(PROJECT_URL)).optional(),
  /** The files that an upgrade rewrites, with the fingerprints by which it finds edits. */
  ourFiles: z.record(PATH, z.string()),
  /** The team's files that have been written once. If one is missing, the team has deleted it. */
  usersFiles: z.array(z.string()),
});

export type RunRecord = z.infer<typeof RECORD>;

/** Returns the record of the last run, or `undefined` for a new folder. @throws Error if the folder must be left alone. */
export function inspectFolder(dir: string): RunRecord | undefined {
  const refusal = (reason: string, fix: string) =>
    new Error(`${dir} ${reason}. Nothing was changed. ${fix}.`);
  if (`${dir}/`.startsWith(`${ROOT}/`))
    throw refusal("is inside this clone", "Give a folder beside it, such as ../etcd");
  if (!existsSync(dir)) return undefined;
  if (!statSync(dir).isDirectory()) throw refusal("is not a folder", "Give a new or empty folder");

  const found = readJson<unknown>(join(dir, RECORD_FILE));
  if (found === undefined) {
    // The clone of an empty repository counts as empty.
    if (readdirSync(dir).every((name) => [".git", ".DS_Store"].includes(name))) return undefined;
    throw refusal(
      `is not empty, and has no ${RECORD_FILE}, so this command did not write it`,
      "Give a new or empty folder. To leave a fork, see docs/operate/upgrade.md#leave-a-fork",
    );
  }
  const record = RECORD.safeParse(found).data;
  if (!record) throw refusal(`has a ${RECORD_FILE} that is not valid`, "Restore that file from Git");
  if (isNewer(record.version, PROGRAM_RELEASE))
    throw refusal(
      `has etcd-on-gce ${record.version}, which is newer than this clone's ${PROGRAM_RELEASE}`,
      "Update this clone. To roll an upgrade back, revert its commit",
    );
  const status = spawnSync("git", ["status", "--porcelain", "--untracked-files=normal", "."], {
    cwd: dir,
    encoding: "utf8",
  });
  if (status.status !== 0)
    throw refusal(
      `has no Git history that can be read (${(status.error?.message ?? status.stderr).trim()})`,
      "Commit its files first, because an upgrade overwrites some",
    );
  if (status.stdout !== "")
    throw refusal(
      "has uncommitted changes",
      "Commit or stash them first, because an upgrade overwrites some files",
    );
  return record;
}

/** Returns `undefined` if the file does not exist. */
export function readJson<T>(path: string): T | undefined {
  try {
    return existsSync(path) ? JSON.parse(readText(path)) : undefined;
  } catch (error) {
    throw new Error(`cannot read ${path}: ${(error as Error).message}. Nothing was changed.`);
  }
}
