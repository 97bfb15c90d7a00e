import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checksumIn, downloadChecksums } from "../client/http/releaseChecksums.ts";
import { OFFICIAL_DOWNLOAD_BASE_URL } from "../core/etcd/releases.ts";
import { refuseVersion } from "../core/etcd/upgrades.ts";
import { compareVersions, parseVersion, type Version } from "../core/etcd/version.ts";
import { updateFiles } from "./generatedParts.ts";
import { versionsTable } from "./versionsTable.ts";

const FILE = join(import.meta.dirname, "../core/etcd/checksums.json");
const USAGE = "usage: npm run releases -- add VERSION [BASE-URL], such as: npm run releases -- add 3.6.18";

type Sums = Record<string, { readonly amd64: string; readonly arm64: string }>;

/**
 * Adds the checksums of a release to the table in `file`, from the release's own SHA256SUMS.
 *
 * @returns a message that says what was done.
 * @throws Error if the arguments, the version or the download is invalid. The table is then left unchanged.
 */
export async function run(
  [command, version = "", baseUrl = OFFICIAL_DOWNLOAD_BASE_URL, ...more]: readonly string[],
  file = FILE,
): Promise<string> {
  if (command !== "add" || version === "" || more.length > 0) throw new Error(USAGE);
  const fix = refuseVersion(version);
  if (fix) throw new Error(`VERSION: got ${version}; ${fix}`);
  const checksums = await downloadChecksums(version, baseUrl);
  const sums = { amd64: checksumIn(checksums, "amd64").sha256, arm64: checksumIn(checksums, "arm64").sha256 };
  const known = readSums(file);
  const before = known[version];
  if (before && (before.amd64 !== sums.amd64 || before.arm64 !== sums.arm64)) {
    throw new Error(
      `${checksums.url} and core/etcd/checksums.json differ: a release never changes, so do not use it until you know why`,
    );
  }
  writeFileSync(file, `${JSON.stringify(sorted({ ...known, [version]: sums }), undefined, 2)}\n`);
  return `etcd ${version}: ${before ? "already known" : "added to core/etcd/checksums.json"}`;
}

function readSums(file: string): Sums {
  return JSON.parse(readFileSync(file, "utf8")) as Sums;
}

function sorted(sums: Sums): Sums {
  const version = (text: string) => parseVersion(text) as Version;
  return Object.fromEntries(Object.entries(sums).sort(([a], [b]) => compareVersions(version(a), version(b))));
}

async function main(args: readonly string[]): Promise<void> {
  console.log(await run(args));
  // Read the file again, because KNOWN_VERSIONS was loaded before the release was added.
  const table = versionsTable(Object.keys(readSums(FILE)));
  await updateFiles([table]);
  console.log(`The table in ${table.file} is up to date. Set etcdVersion, and commit all changed files.`);
}

if (import.meta.main) {
  main(process.argv.slice(2)).catch((error: Error) => {
    console.error(`etcd releases: ${error.message}`);
    process.exitCode = 1;
  });
}
