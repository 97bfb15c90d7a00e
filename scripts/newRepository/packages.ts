// The package.json and the lock file of a team's repository. Both are merged, because the team may add to them.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import OUR_MANIFEST from "../../package.json" with { type: "json" };
import { type Files, ROOT } from "./files.ts";
import { readJson } from "./folder.ts";
import { isNewer } from "./versions.ts";

const NAME = "etcd-on-gce";
const [MANIFEST, LOCK] = ["package.json", "package-lock.json"];

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

interface LockEntry {
  readonly version?: string;
  readonly link?: boolean;
  readonly [field: string]: unknown;
}

type LockedPackages = Readonly<Record<string, LockEntry>>;

export interface Tarball {
  /** Its path in the team's repository. */
  readonly path: string;
  readonly content: Buffer;
}

/** Returns the new package.json and lock file of the folder, and changes nothing in it. @throws Error if npm fails. */
export function packageFiles(dir: string, tarball: Tarball): Files {
  const theirs = lockedIn(dir);
  const packages: Record<string, LockEntry> = { ...theirs, [`node_modules/${NAME}`]: lockEntryOf(tarball) };
  for (const [path, ours] of Object.entries(lockedIn(ROOT))) {
    const isDownloaded = path.startsWith("node_modules/") && !ours.link;
    const [ourVersion = "", theirVersion = ""] = [ours.version, theirs[path]?.version];
    if (isDownloaded && isNewer(ourVersion, theirVersion) && !isLeftToTeam(path, ourVersion, theirVersion))
      packages[path] = ours;
  }
  const manifest = manifestFor(dir, tarball, (name) => packages[`node_modules/${name}`]?.version ?? "");

  // npm works on a copy, so that a failure leaves the folder as it was. The team's .npmrc and local packages come along.
  using copy = mkdtempDisposableSync(join(tmpdir(), "etcd-lock-"));
  const filter = (path: string) => ![".git", "node_modules"].includes(basename(path));
  if (existsSync(dir)) cpSync(dir, copy.path, { recursive: true, filter });
  mkdirSync(dirname(join(copy.path, tarball.path)), { recursive: true });
  writeFileSync(join(copy.path, tarball.path), tarball.content);
  writeFileSync(join(copy.path, MANIFEST), manifest);
  writeFileSync(join(copy.path, LOCK), JSON.stringify({ lockfileVersion: 3, packages }, undefined, 2));
  updateLock(copy.path);
  return { [MANIFEST]: manifest, [LOCK]: readFileSync(join(copy.path, LOCK), "utf8") };
}

function lockedIn(dir: string): LockedPackages {
  return readJson<{ packages?: LockedPackages }>(join(dir, LOCK))?.packages ?? {};
}

/** Without this entry, npm would ask the registry about each of the package's peers. */
function lockEntryOf({ path, content }: Tarball): LockEntry {
  const { version, license, dependencies, bin, engines, peerDependencies } = OUR_MANIFEST;
  const integrity = `sha512-${createHash("sha512").update(content).digest("base64")}`;
  return {
    version,
    resolved: `file:${path}`,
    integrity,
    license,
    dependencies,
    bin,
    engines,
    peerDependencies,
  };
}

/** A provider's next major version may replace resources, so the team takes it as a change of its own. */
function isLeftToTeam(path: string, ours: string, theirs: string): boolean {
  const isPeer = path.replace("node_modules/", "") in OUR_MANIFEST.peerDependencies;
  return isPeer && Number.parseInt(theirs, 10) < Number.parseInt(ours, 10);
}

/** The versions are exact, because npm would otherwise choose providers that we have not tested. */
function manifestFor(dir: string, tarball: Tarball, lockedVersion: (name: string) => string): string {
  const { peerDependencies, engines } = OUR_MANIFEST;
  const theirs = readJson<Manifest>(join(dir, MANIFEST));
  const dependencies: Record<string, string> = { ...theirs?.dependencies, [NAME]: `file:${tarball.path}` };
  for (const name of [...Object.keys(peerDependencies), "@pulumi/policy"]) {
    const declared = /\d+\.\d+\.\d+/.exec(dependencies[name] ?? "")?.[0] ?? "";
    if (isNewer(lockedVersion(name), declared)) dependencies[name] = lockedVersion(name);
  }
  const sorted = Object.fromEntries(
    Object.entries(dependencies).sort(([a], [b]) => a.localeCompare(b, "en")),
  );
  // Adding `type` to an existing repository would stop its CommonJS index.js from running.
  const type = theirs ? undefined : "module";
  return `${JSON.stringify({ name: "etcd", private: true, type, engines, ...theirs, dependencies: sorted }, undefined, 2)}\n`;
}

/** npm drops what only this repository needs, and keeps every other locked version that fits. */
function updateLock(dir: string): void {
  const args = ["install", "--package-lock-only", "--ignore-scripts", "--no-audit", "--no-fund"];
  const { status, stderr, error } = spawnSync("npm", args, { cwd: dir, env: process.env, encoding: "utf8" });
  if (status !== 0)
    throw new Error(`npm could not write the lock file. Nothing was changed.\n${error?.message ?? stderr}`);
}
