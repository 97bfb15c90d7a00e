import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { stacksNamedFor, WORKFLOW_OF } from "../../cli/init/github/jobs";
import { readText } from "../../cli/stack/textFile";
import { shellQuote } from "../../core/controller/shell";
import { PROGRAM_RELEASE } from "../../core/programRelease";
import { type Files, ourFiles, ROOT, usersFiles } from "./files";
import { inspectFolder, RECORD_FILE, type RunRecord } from "./folder";
import { stepsAddedTo, stepsSince } from "./manual";
import { packageFiles, type Tarball } from "./packages";

type Content = string | Buffer;

const UPGRADING = "UPGRADING.md";
/** The one line of our workflows that a team edits. */
const STACK_LIST = /^( +stack: )\[.*?\]/m;

/**
 * Writes a team's repository into a folder, or upgrades the one that is there.
 *
 * @param pack builds the package's tarball. That is slow, so it is called only once the folder has been accepted.
 * @returns what to tell the user.
 * @throws Error before anything is written.
 */
export function writeRepository(dir: string, pack: () => Buffer): string {
  const last = inspectFolder(dir);
  const texts = withTheirStacks(ourFiles(), dir);
  const tarball = tarballFor(dir, pack());
  const ours: Readonly<Record<string, Content>> = { ...texts, [tarball.path]: tarball.content };
  const users = usersFiles();
  const isNew = (path: string) => !last?.usersFiles.includes(path) && !existsSync(join(dir, path));
  const record: RunRecord = {
    version: PROGRAM_RELEASE,
    commit: ownCommit(),
    ourFiles: Object.fromEntries(
      Object.entries(ours).map(([path, content]) => [path, fingerprint(path, content)]),
    ),
    usersFiles: [...new Set([...(last?.usersFiles ?? []), ...Object.keys(users)])],
  };
  const files = {
    ...ours,
    ...Object.fromEntries(Object.entries(users).filter(([path]) => isNew(path))),
    ...packageFiles(dir, tarball),
    [RECORD_FILE]: `${JSON.stringify(record, undefined, 2)}\n`,
  };
  const report = last ? upgradeReport(dir, last, record, String(texts[UPGRADING])) : firstReport(dir);

  for (const path of Object.keys(last?.ourFiles ?? {}))
    if (!(path in users)) rmSync(join(dir, path), { force: true });
  writeFiles(dir, files);
  if (!last && !existsSync(join(dir, ".git")))
    execFileSync("git", ["init", "--quiet", "--initial-branch=main", dir]);
  return report;
}

export function writeFiles(dir: string, files: Readonly<Record<string, Content>>): void {
  for (const [path, content] of Object.entries(files)) {
    const file = join(dir, path);
    mkdirSync(dirname(file), { recursive: true });
    // Only a new file gets the mode.
    rmSync(file, { force: true });
    writeFileSync(file, content, { mode: path.endsWith(".sh") ? 0o777 : 0o666 });
  }
}

function withTheirStacks(files: Files, dir: string): Files {
  const kept = { ...files };
  for (const job of ["preview", "verify"] as const) {
    const path = `.github/workflows/${WORKFLOW_OF[job]}`;
    if (!existsSync(join(dir, path))) continue;
    kept[path] = String(files[path]).replace(STACK_LIST, `$1[${stacksNamedFor(job, dir).join(", ")}]`);
  }
  return kept;
}

/**
 * The name changes with the contents, because npm leaves the old code installed if it does not. The compressed bytes
 * differ between versions of Node.js, so a tarball that already has these contents is kept.
 */
function tarballFor(dir: string, content: Buffer): Tarball {
  const hash = fingerprint(".tgz", content);
  const path = `vendor/etcd-on-gce-${PROGRAM_RELEASE}-${hash.slice(0, 12)}.tgz`;
  return { path, content: fingerprintIn(dir, path) === hash ? readFileSync(join(dir, path)) : content };
}

/** Leaves out what is no edit: a tarball's compression, line endings, and the list of stacks. */
function fingerprint(path: string, content: Content): string {
  const essence = path.endsWith(".tgz")
    ? gunzipSync(content)
    : String(content).replaceAll("\r\n", "\n").replace(STACK_LIST, "$1");
  return createHash("sha256").update(essence).digest("hex");
}

function fingerprintIn(dir: string, path: string): string | undefined {
  if (!existsSync(join(dir, path))) return undefined;
  try {
    return fingerprint(path, readFileSync(join(dir, path)));
  } catch {
    return "a damaged tarball";
  }
}

/** Undefined in an unpacked archive. */
function ownCommit(): string | undefined {
  if (!existsSync(join(ROOT, ".git"))) return undefined;
  const describe = ["describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"];
  return spawnSync("git", describe, { cwd: ROOT, encoding: "utf8" }).stdout?.trim() || undefined;
}

function firstReport(dir: string): string {
  return `Wrote a repository with etcd-on-gce ${PROGRAM_RELEASE}. Next:
  cd ${shellQuote(dir)}
  npm ci
Then go on with docs/operate/first-cluster.md.`;
}

/** Call this before the files are overwritten. */
function upgradeReport(dir: string, last: RunRecord, now: RunRecord, upgrading: string): string {
  const edits = Object.keys({ ...last.ourFiles, ...now.ourFiles }).flatMap((path) => {
    const found = fingerprintIn(dir, path);
    if (now.usersFiles.includes(path) || found === last.ourFiles[path] || found === now.ourFiles[path])
      return [];
    return `  ${path} (${found === undefined ? "restored" : path in now.ourFiles ? "overwritten" : "removed"})`;
  });
  const theirs = existsSync(join(dir, UPGRADING)) ? readText(join(dir, UPGRADING)) : upgrading;
  const steps = [...stepsAddedTo(last.version, upgrading, theirs), ...stepsSince(last.version, upgrading)];
  return [
    `Upgraded ${dir} from etcd-on-gce ${last.version} to ${now.version}.`,
    ...(edits.length > 0
      ? [`These files had been changed. Git still has your versions:\n${edits.join("\n")}`]
      : []),
    ...(steps.length > 0 ? ["Follow these upgrade steps:", ...steps] : ["There are no upgrade steps."]),
    "Then run `npm ci` there, commit all changes, and open a pull request: docs/operate/upgrade-program.md",
  ].join("\n\n");
}
